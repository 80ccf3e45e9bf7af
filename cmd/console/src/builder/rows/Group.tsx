import { memo, useContext, useEffect, useRef, type ReactNode } from 'react';
import type { Schema } from '../../api';
import { MenuButton, Words, useText, type MenuEntry } from '../../ui';
import { useAllowed, type Allowed } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
import { useSteady } from '../useSteady';
import { AddCondition } from './AddCondition';
import { Choice, Remove, type Choices } from './chips';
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
  const t = useText();
  const headed = !lead || props.value.not || props.value.rows.length > 1;
  return (
    <div className="nested" role="group" aria-label={t(label)}>
      {headed && (
        <div className="sentence">
          {lead && t(lead)} <Words values={{ all: <Match {...props} /> }}>{'{all} of these'}</Words>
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
  /** What stands under a row. */
  below?: (row: draft.Row, onChange: (row: draft.Row) => void) => ReactNode;
}

/** Changes the rows of a group. */
type ChangeRows = (change: (rows: draft.Row[]) => draft.Row[]) => void;

/** The rows of a group, and the button that adds one. Only the row that was edited is drawn anew. */
export function Rows({ scope, value: group, onChange, lead, aside, below }: RowsProps) {
  const t = useText();
  const unfinished = useContext(UnfinishedContext);
  const adders = useRef<HTMLDivElement>(null);
  const changeRows: ChangeRows = useSteady((change) => onChange({ ...group, rows: change(group.rows) }));
  const remove = useSteady((index: number) => {
    adders.current?.querySelector('button')?.focus(); // the focus would else fall back to the top of the page
    changeRows((rows) => rows.toSpliced(index, 1));
  });
  const added = useRef<number>(undefined);
  const add = useSteady((row: draft.Row) => {
    added.current = row.id;
    changeRows((rows) => [...rows, row]);
  });
  const lastId = group.rows.at(-1)?.id;
  useEffect(() => {
    if (lastId !== undefined && lastId === added.current) focusNextToFill(adders.current?.previousElementSibling);
    added.current = undefined;
  }, [lastId]);
  const joint = group.not && group.join === 'or' ? 'nor' : group.join;
  return (
    <>
      {group.rows.map((row, index) => (
        <div key={row.id} className="condition" role="group" aria-label={t('Condition {number}', { number: String(index + 1) })}>
          <span className="joint">{t(index === 0 ? (lead ?? '') : joint)}</span>
          <Sentence {...{ scope, row, index, changeRows }} />
          {unfinished.has(row.id) ? <span className="badge warning">{t('unfinished')}</span> : aside?.(row)}
          <Actions {...{ scope, row, index, changeRows, remove }} isLast={index === group.rows.length - 1} />
          {below?.(row, editingOf({ scope, row, index, changeRows }).onChange)}
        </div>
      ))}
      <div className="adders" ref={adders}>
        <SteadyAddCondition scope={scope} join={group.join} onAdd={add} />
      </div>
    </>
  );
}

function focusNextToFill(row: Element | null | undefined): void {
  const first = (selector: string) => row?.querySelector<HTMLElement>(selector);
  (first('.hole, :placeholder-shown') ?? first('button, select, input'))?.focus();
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
  const [t, allowed] = [useText(), useAllowed()];
  const { row, index, changeRows } = placed;
  const move = (to: number) => changeRows((rows) => rows.toSpliced(index, 1).toSpliced(to, 0, row));
  const menu: MenuEntry[] = [
    ...formsOf(schema, allowed, editingOf(placed)),
    { label: 'Move up', isDisabled: index === 0, onAction: () => move(index - 1) },
    { label: 'Move down', isDisabled: isLast, onAction: () => move(index + 1) },
  ];
  return (
    <span className="row-actions">
      <MenuButton
        variant="quiet"
        label={<span className="unseen">{t('More for this condition')}</span>}
        items={menu.map((entry) => ({ ...entry, label: t(entry.label) }))}
      />
      <Remove label="Remove this condition" onPress={() => remove(index)} />
    </span>
  );
});

const SteadyAddCondition = memo(AddCondition);

/** The other forms that a row can take. */
function formsOf(schema: Schema, allowed: Allowed, { scope, value: row, onChange }: Editing<draft.Row> & { scope: Scope }): MenuEntry[] {
  const entry = (label: string, changed: () => draft.Row) => ({ label, onAction: () => onChange(changed()) });
  const forms = row.kind === 'test' ? testForms(schema, allowed, { scope, value: row, onChange }) : [];
  if (row.kind === 'behaviour' && !row.without && row.verb !== 'first' && row.verb !== 'last') {
    forms.push(entry('Without another event', () => ({ ...row, without: { events: blank.events(), timeframe: blank.timeframe() } })));
  }
  if (row.kind === 'group' || !allowed.part('group')) return forms;
  return [
    ...forms,
    entry('Put into a group', () => blank.group('or', [row])),
    entry('Turn into its opposite', () => ({ ...blank.group('or', [row]), not: true })),
  ];
}
