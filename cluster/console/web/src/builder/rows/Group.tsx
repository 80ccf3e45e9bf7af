import { memo, useContext, useRef, type ReactNode } from 'react';
import type { Schema } from '../../api';
import { MenuButton, type MenuEntry } from '../../ui';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
import { useSteady } from '../useSteady';
import { Add, Choice, Remove, type Choices } from './chips';
import { UnfinishedContext, useForm, type Editing } from './context';
import { Row } from './Row';
import { testForms } from './Test';

type Props = Editing<draft.Group> & { scope: Scope };

const matches: Choices<string> = [
  ['and', 'all'],
  ['or', 'any'],
  ['not or', 'none'],
  ['not and', 'not all'],
];

/** Chooses how many rows of a group must hold. */
export function Match({ value, onChange }: Editing<draft.Group>) {
  const choose = (id: string) => onChange({ ...value, not: id.startsWith('not'), join: id.endsWith('or') ? 'or' : 'and' });
  return <Choice label="How many must match" choices={matches} value={value.not ? `not ${value.join}` : value.join} onChange={choose} />;
}

/** A group within a row. With `lead` it is a filter, which needs no heading as long as it has one plain row. */
export function NestedGroup({ label, lead, ...props }: Props & { label: string; lead?: string }) {
  const headed = !lead || props.value.not || props.value.rows.length > 1;
  return (
    <div className="nested" role="group" aria-label={label}>
      {headed && (
        <div className="sentence">
          {lead} <Match {...props} /> of these
        </div>
      )}
      <Rows {...props} lead={headed ? undefined : lead} />
    </div>
  );
}

interface RowsProps extends Props {
  /** The word before the first row. */
  lead?: string;
  /** What stands at the end of a row. */
  aside?: (row: draft.Row) => ReactNode;
}

/** Changes the rows of a group. */
type ChangeRows = (change: (rows: draft.Row[]) => draft.Row[]) => void;

/** The rows of a group, and the links that add one. Only the row that was edited is drawn anew. */
export function Rows({ scope, value: group, onChange, lead, aside }: RowsProps) {
  const unfinished = useContext(UnfinishedContext);
  const adders = useRef<HTMLDivElement>(null);
  const changeRows: ChangeRows = useSteady((change) => onChange({ ...group, rows: change(group.rows) }));
  const remove = useSteady((index: number) => {
    adders.current?.querySelector('button')?.focus(); // the focus would else fall back to the top of the page
    changeRows((rows) => rows.toSpliced(index, 1));
  });
  return (
    <>
      {group.rows.map((row, index) => (
        <div key={row.id} className="condition" role="group" aria-label={`Condition ${index + 1}`}>
          <span className="joint">{index === 0 ? lead : group.not && group.join === 'or' ? 'nor' : group.join}</span>
          <Sentence {...{ scope, row, index, changeRows }} />
          {unfinished.has(row.id) ? <span className="badge warning">unfinished</span> : aside?.(row)}
          <Actions {...{ scope, row, index, changeRows, remove }} isLast={index === group.rows.length - 1} />
        </div>
      ))}
      <div className="adders" ref={adders}>
        <Adders scope={scope} join={group.join} changeRows={changeRows} />
      </div>
    </>
  );
}

interface PlacedRow {
  scope: Scope;
  row: draft.Row;
  index: number;
  changeRows: ChangeRows;
}

function editingOf({ scope, row, index, changeRows }: PlacedRow): Editing<draft.Row> & { scope: Scope } {
  return { scope, value: row, onChange: (changed) => changeRows((rows) => rows.with(index, changed)) };
}

const Sentence = memo(function Sentence(placed: PlacedRow) {
  return (
    <div className="sentence">
      <Row {...editingOf(placed)} />
    </div>
  );
});

const Actions = memo(function Actions({ isLast, remove, ...placed }: PlacedRow & { isLast: boolean; remove: (index: number) => void }) {
  const { schema } = useForm();
  const { row, index, changeRows } = placed;
  const move = (to: number) => changeRows((rows) => rows.toSpliced(index, 1).toSpliced(to, 0, row));
  const menu: MenuEntry[] = [
    ...formsOf(schema, editingOf(placed)),
    { label: 'Move up', isDisabled: index === 0, onAction: () => move(index - 1) },
    { label: 'Move down', isDisabled: isLast, onAction: () => move(index + 1) },
  ];
  return (
    <span className="row-actions">
      <MenuButton variant="quiet" label={<span className="unseen">More for this condition</span>} items={menu} />
      <Remove label="Remove this condition" onPress={() => remove(index)} />
    </span>
  );
});

const Adders = memo(function Adders({ scope, join, changeRows }: { scope: Scope; join: draft.Group['join']; changeRows: ChangeRows }) {
  const { common, rare } = kindsOfRows(useForm().schema, scope, join);
  const add = (make: () => draft.Row) => () => changeRows((rows) => [...rows, make()]);
  return (
    <>
      {common.map(([label, make]) => (
        <Add key={label} onPress={add(make)}>
          {label}
        </Add>
      ))}
      {rare.length > 0 && (
        <MenuButton
          variant="link"
          label="more"
          items={rare.map(([label, make, description]) => ({ label, description, onAction: add(make) }))}
        />
      )}
    </>
  );
});

type Kind = [label: string, make: () => draft.Row, description?: string];

function kindsOfRows(schema: Schema, scope: Scope, join: draft.Group['join']): { common: Kind[]; rare: Kind[] } {
  const nested: Kind = ['group', () => blank.group(join === 'and' ? 'or' : 'and')];
  if (scope.events) return { common: [['property', blank.test], nested], rare: [] };
  const common: Kind[] = [
    ['attribute', blank.test],
    ['behaviour', blank.behaviour],
    ['aggregate', () => blank.test(blank.aggregate(), '>=')],
    ['sequence', blank.sequence],
    ['segment', blank.membership],
    nested,
  ];
  const rare: Kind[] = [
    ['Rank', blank.rank, 'The top 10 % by what they spent'],
    ['Random share', blank.split, 'A control group that stays the same'],
    ['Response', blank.response, 'Opened none of their last five mails'],
  ];
  if (schema.object_types?.length) rare.push(['Object', blank.possession, 'Has a subscription, an address, a pet']);
  return { common, rare };
}

/** The other forms that a row can take. */
function formsOf(schema: Schema, { scope, value: row, onChange }: Editing<draft.Row> & { scope: Scope }): MenuEntry[] {
  const entry = (label: string, changed: () => draft.Row) => ({ label, onAction: () => onChange(changed()) });
  const forms = row.kind === 'test' ? testForms(schema, { scope, value: row, onChange }) : [];
  if (row.kind === 'behaviour' && !row.without && row.verb !== 'first' && row.verb !== 'last') {
    forms.push(entry('Without another event', () => ({ ...row, without: { events: blank.events(), timeframe: blank.timeframe() } })));
  }
  if (row.kind === 'group') return forms;
  return [
    ...forms,
    entry('Put into a group', () => blank.group('or', [row])),
    entry('Turn into its opposite', () => ({ ...blank.group('or', [row]), not: true })),
  ];
}
