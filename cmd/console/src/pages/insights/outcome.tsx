// The numbers of an experiment.
import { numberOf, quoteName, quoteText, records, textOf } from '../../api';
import { Bar, Notice, Plain, Table, formatCount, formatNumber, type TableColumn } from '../../ui';
import type { Among } from './among';
import { selectorOf, type Picked } from './events';
import type { Group } from './groups';
import { Contacts, type Drawn } from './InsightView';
import { amountOf, type Measure } from './measure';
import { allOf, where, type Ask } from './statement';
import { judge } from './verdict';

/** So many days before the start show whether the groups were alike. */
const daysBefore = 30;
/** Mails of one campaign go out within hours of each other. */
const maxSecondsApart = 86_400;

/** What is compared. */
interface Design {
  pair: [Group, Group];
  instants: [string, string] | undefined;
  /** The goal counts for so many days after a contact's instant. Without instants it counts in the period's window. */
  days: number;
  window: string;
  goal: Picked;
  measure: Measure;
  among: Among;
}

/** Writes the value of a contact within a window. */
function valueOf({ goal, measure: { kind, amount } }: Design, window: string): string {
  if (kind === 'contacts') return `DID ${selectorOf(goal)} ${window}`;
  if (!amount) return `count(${selectorOf(goal)} ${window})`;
  // The brackets stand once, and choose the events of the whole calculation.
  const mentions = [selectorOf(goal), selectorOf({ ...goal, conditions: [] })];
  return `coalesce(sum(${amountOf(amount, (property) => `${mentions.shift()}.${quoteName(property)}`)} ${window}), 0)`;
}

/** The conditions of the control and the variant at a clock. */
function sidesOf({ pair, instants, days, window, goal }: Design, clock: string) {
  const sideOf = (role: string, own: 0 | 1, other: 0 | 1) => {
    const member = `${pair[own].condition} AND NOT ${pair[other].condition}`;
    const start = instants?.[own];
    // A contact counts only once all of its days are over. Otherwise the group that started later would have had less time.
    const counted = start ? `${member} AND ${start} <= ${clock} - ${days}d` : member;
    const after = start ? `WITHIN ${days}d AFTER ${start}` : window;
    const groups = {
      contacts: counted,
      converted: `${counted} AND DID ${selectorOf(goal)} ${after}`,
      ...(start && {
        earlier: `${counted} AND DID ${selectorOf(goal)} WITHIN ${daysBefore}d BEFORE ${start}`,
        waiting: `${member} AND ${start} > ${clock} - ${days}d`,
        unstarted: `${member} AND ${start} IS NULL`,
      }),
    };
    return { role, label: pair[own].label, start, counted, after, groups };
  };
  return [sideOf('control', 0, 1), sideOf('variant', 1, 0)] as const;
}

type Side = ReturnType<typeof sidesOf>[number];

function statementOf(design: Design): string {
  const [control, variant] = sidesOf(design, 'now()');
  const columns = [control, variant].flatMap(({ role, counted, after, groups }) => [
    ...Object.entries(groups).map(([name, condition]) => `count(*) FILTER (WHERE ${condition}) AS ${role}_${name}`),
    `avg(${valueOf(design, after)}) FILTER (WHERE ${counted}) AS ${role}_mean`,
    `1.96 * stderr(${valueOf(design, after)}) FILTER (WHERE ${counted}) AS ${role}_margin`,
  ]);
  if (design.instants) {
    const ofStarts = (fn: string) => [control, variant].map(({ start, counted }) => `${fn}(epoch(${start})) FILTER (WHERE ${counted})`);
    // Where contacts start all through the year, the means differ by days by chance alone.
    const apart = `abs(${ofStarts('avg').join(' - ')})`;
    columns.push(`(${apart} > ${maxSecondsApart} AND ${apart} > 2 * (${ofStarts('stderr').join(' + ')})) AS started_apart`);
  }
  return `SELECT\n  ${columns.join(',\n  ')}\nFROM contacts${where(design.among.ofContact)}`;
}

export async function drawOutcome(design: Design, ask: Ask): Promise<Drawn> {
  const answer = await ask(statementOf(design));
  const row = records(answer)[0] ?? {};
  // The links have the answer's clock, since more contacts have had their days with each minute.
  const sides = sidesOf(design, `CAST(${quoteText(new Date(answer.clock).toISOString())} AS TIMESTAMP)`);
  const armOf = (side: Side, title: string) => {
    const name = `${title}: ${side.label}`;
    const linked = (group: keyof Side['groups'], words: string) => (
      <Contacts
        count={textOf(row[`${side.role}_${group}`])}
        condition={allOf([side.groups[group] ?? 'FALSE', ...design.among.ofContact])}
        title={`${name}${words}`}
      />
    );
    return {
      name,
      linked,
      contacts: textOf(row[`${side.role}_contacts`]),
      converted: textOf(row[`${side.role}_converted`]),
      mean: numberOf(row[`${side.role}_mean`]),
      margin: numberOf(row[`${side.role}_margin`]),
    };
  };
  const [control, variant] = [armOf(sides[0], 'Control'), armOf(sides[1], 'Variant')];
  const isRate = design.measure.kind === 'contacts';
  const [tone, words] = await judge(row, design.instants !== undefined, ask);

  const rounded = (value: number | null) => (value === null ? null : (isRate ? value * 100 : value).toFixed(2));
  const shown = (value: number | null) => (value === null ? '–' : `${formatNumber(rounded(value) ?? '')}${isRate ? ' %' : ''}`);
  const full = Math.max(control.mean ?? 0, variant.mean ?? 0);
  const columns: TableColumn<typeof control>[] = [
    { title: 'Group', cell: ({ name }) => <Plain>{name}</Plain> },
    { title: 'Picture', hideTitle: true, cell: ({ mean }) => <Bar share={(mean ?? 0) / full} /> },
    { title: isRate ? 'Rate' : 'Per contact', numeric: true, cell: ({ mean }) => <strong>{shown(mean)}</strong> },
    { title: 'Give or take', numeric: true, cell: ({ margin }) => shown(margin) },
    { title: 'Contacts', numeric: true, cell: ({ linked }) => linked('contacts', '') },
    { title: 'Reached the goal', numeric: true, cell: ({ linked }) => linked('converted', `, who did ${design.goal.label}`) },
  ];
  const leftOut = (group: 'waiting' | 'unstarted', lead: string, why: string) =>
    sides.some(({ role }) => Number(row[`${role}_${group}`]) > 0) && (
      <p className="muted">
        {lead}: {control.linked(group, `, ${why}`)} of the control and {variant.linked(group, `, ${why}`)} of the variant, {why}.
      </p>
    );
  return {
    picture: (
      <>
        <Notice tone={tone}>
          {words}
          {!isRate && ' This is about how many reach the goal. The values per contact are estimates without a test.'}
        </Notice>
        <Table label="Groups" columns={columns} rows={[control, variant]} />
        {leftOut('waiting', 'Not counted yet', `who started less than ${formatCount(design.days, 'day')} ago`)}
        {leftOut('unstarted', 'Not counted', 'who lack what “Count after” names')}
      </>
    ),
    sheet: {
      head: ['Group', isRate ? 'Rate in %' : 'Per contact', 'Give or take', 'Contacts', 'Reached the goal'],
      texts: 1,
      rows: [control, variant].map((arm) => [arm.name, rounded(arm.mean), rounded(arm.margin), arm.contacts, arm.converted]),
    },
  };
}
