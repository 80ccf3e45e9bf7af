import { memo, useCallback, useContext, useLayoutEffect, useRef, type ReactNode } from 'react';
import type { Schema } from '../../api';
import { MenuButton, type MenuEntry } from '../../ui';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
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

/** The rows of a group, and the links that add one. */
export function Rows({ scope, value: group, onChange, lead, aside }: RowsProps) {
  const { schema } = useForm();
  const unfinished = useContext(UnfinishedContext);
  const adders = useRef<HTMLDivElement>(null);
  const setRows = (rows: draft.Row[]) => onChange({ ...group, rows });
  const remove = (i: number) => {
    adders.current?.querySelector('button')?.focus(); // the focus would else fall back to the top of the page
    setRows(group.rows.toSpliced(i, 1));
  };
  const { common, rare } = kindsOfRows(schema, scope, group);
  const add = (make: () => draft.Row) => () => setRows([...group.rows, make()]);
  return (
    <>
      {group.rows.map((row, i) => {
        const editing = { scope, value: row, onChange: (changed: draft.Row) => setRows(group.rows.with(i, changed)) };
        const move = (to: number) => setRows(group.rows.toSpliced(i, 1).toSpliced(to, 0, row));
        const menu: MenuEntry[] = [
          ...formsOf(schema, editing),
          { label: 'Move up', isDisabled: i === 0, onAction: () => move(i - 1) },
          { label: 'Move down', isDisabled: i === group.rows.length - 1, onAction: () => move(i + 1) },
        ];
        return (
          <div key={row.id} className="condition" role="group" aria-label={`Condition ${i + 1}`}>
            <span className="joint">{i === 0 ? lead : group.not && group.join === 'or' ? 'nor' : group.join}</span>
            <div className="sentence">
              <SteadyRow {...editing} />
            </div>
            {unfinished.has(row.id) ? <span className="badge warning">unfinished</span> : aside?.(row)}
            <span className="row-actions">
              <MenuButton variant="quiet" label={<span className="unseen">More for this condition</span>} items={menu} />
              <Remove label="Remove this condition" onPress={() => remove(i)} />
            </span>
          </div>
        );
      })}
      <div className="adders" ref={adders}>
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
      </div>
    </>
  );
}

const RememberedRow = memo(Row);

/** A row that is drawn anew only when it has changed. Drawing the controls of all rows would delay the count after each edit. */
function SteadyRow({ scope, value, onChange }: Editing<draft.Row> & { scope: Scope }) {
  const newest = useRef(onChange);
  useLayoutEffect(() => {
    newest.current = onChange;
  });
  const change = useCallback((row: draft.Row) => newest.current(row), []);
  return <RememberedRow scope={scope} value={value} onChange={change} />;
}

type Kind = [label: string, make: () => draft.Row, description?: string];

function kindsOfRows(schema: Schema, scope: Scope, group: draft.Group): { common: Kind[]; rare: Kind[] } {
  const nested: Kind = ['group', () => blank.group(group.join === 'and' ? 'or' : 'and')];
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
