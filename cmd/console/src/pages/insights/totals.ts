// The numbers of a trend: over the whole time, for each group of a split, and for each period.
import { textOf, type Answer, type Cell } from '../../api';
import { inRange, type Range } from './calendar';
import type { Among } from './among';
import { selectorOf, type Picked } from './events';
import { aggregateOf, startsAtZero, type Measure } from './measure';
import { whole, type Part, type Split } from './split';
import { allOf, countContacts, during, missingValue, overEvents, type Ask } from './statement';

/** Some events, and what is computed of them. */
export interface Metric {
  events: Picked;
  measure: Measure;
  label: string;
}

/** The days and the contacts that are looked at. */
export interface Frame {
  range: Range;
  among: Among;
}

export interface Total {
  value: string | null;
  contacts: string | null;
}

export const maxGroups = 1000;

/** Zeros behind the second decimal are dropped, since 1.040 can be read as a thousand and forty. */
export function numberIn(cell: Cell | undefined): string | null {
  return cell === null || cell === undefined ? null : textOf(cell).replace(/(\.\d{2,}?)0+$/, '$1');
}

/** The value where an answer has no row. */
export const absent = (measure: Measure, answer: Answer) => (startsAtZero(measure) ? missingValue(answer) : null);

/** Answers the groups, then the value, then the number of contacts. */
export function statementOf({ events, measure }: Metric, { range, among }: Frame, part: Part, groups: string[] = [], order = ''): string {
  return overEvents({
    events,
    conditions: [`time ${during(range)}`, ...among.ofEvent, ...part.ofEvent],
    groups,
    aggregates: (column) => [`${aggregateOf(measure, column)} AS measured`, `${countContacts(column)} AS counted`],
    order,
  });
}

/** The contacts behind a number, and words for them. */
export function contactsOf(events: Picked, { range, among }: Frame, part: Part = whole) {
  const seen = `${selectorOf(events, ...part.inBrackets)} ${during(range)}`;
  return {
    condition: allOf([`DID ${seen}`, ...(part.amongEvents ? [part.amongEvents(seen)] : []), ...part.ofContact, ...among.ofContact]),
    title: `${events.label} ${inRange(range)}${part.label && `: ${part.label}`}`,
  };
}

export async function totalOf(ask: Ask, metric: Metric, frame: Frame, part: Part = whole): Promise<Total> {
  const [value, contacts] = (await ask(statementOf(metric, frame, part))).rows[0] ?? [];
  // A sum of no events is null.
  return { value: numberIn(value) ?? (contacts === '0' && startsAtZero(metric.measure) ? '0' : null), contacts: numberIn(contacts) };
}

export interface Breakdown {
  /** By the value of the split, the greatest first. */
  totals: Map<Cell, Total>;
  /** What holds for a value that it lacks. */
  otherwise: Total;
  /** It has only the greatest. */
  isCut: boolean;
}

export async function breakdownOf(ask: Ask, metric: Metric, frame: Frame, split: Split): Promise<Breakdown> {
  const answer = await ask(statementOf(metric, frame, whole, [split.ofEvent], `ORDER BY 2 DESC, 1 LIMIT ${maxGroups + 1}`));
  const isCut = answer.rows.length > maxGroups;
  const rows = answer.rows.slice(0, maxGroups);
  return {
    totals: new Map(rows.map(([group = null, value, contacts]) => [group, { value: numberIn(value), contacts: numberIn(contacts) }])),
    otherwise: isCut ? { value: null, contacts: null } : { value: absent(metric.measure, answer), contacts: missingValue(answer) },
    isCut,
  };
}
