// The parts that the statements of insights share.
import { RequestError, quoteName, quoteText, textOf, type Answer } from '../../api';
import type { Range } from './calendar';
import type { Picked } from './events';
import type { EventType } from './form';

/** Runs a statement that reads. */
export type Ask = (statement: string) => Promise<Answer>;

export const allOf = (conditions: string[]) => conditions.join(' AND ');
export const where = (conditions: string[]) => (conditions.length === 0 ? '' : `\nWHERE ${allOf(conditions)}`);
export const among = (conditions: string[]) => (conditions.length === 0 ? '' : `\nAMONG ${allOf(conditions)}`);
export const during = ({ from, to }: Range) => `DURING ${quoteText(from)} TO ${quoteText(to)}`;

/** Counts the contacts of each condition, among some. A number that the caller's minimum hides is null. */
export async function countEach(ask: Ask, conditions: string[], ofContact: string[]): Promise<(string | null)[]> {
  const columns = conditions.map((condition, i) => `count(*) FILTER (WHERE ${condition}) AS count_${i + 1}`);
  const countAt = ({ rows }: Answer, i: number) => textOf(rows[0]?.[i]) || null;
  try {
    const answer = await ask(`SELECT\n  ${columns.join(',\n  ')}\nFROM contacts${where(ofContact)}`);
    return conditions.map((_, i) => countAt(answer, i));
  } catch (error) {
    if (!(error instanceof RequestError && error.code === 'FORBIDDEN')) throw error;
  }
  // A caller with a minimum is refused FILTER.
  const counts: (string | null)[] = [];
  for (const condition of conditions) counts.push(countAt(await ask(`COUNT ${allOf([`(${condition})`, ...ofContact])}`), 0));
  return counts;
}

/** Writes a value of an event for an aggregate. */
export type Column = (expression: string) => string;

interface OverEvents {
  events: Pick<Picked, 'types' | 'conditions' | 'draft'>;
  conditions: string[];
  /** The terms of the groups, which are the first columns. */
  groups?: string[];
  aggregates: (column: Column) => string[];
  /** Stands behind the groups. */
  order?: string;
}

/** Writes a statement that aggregates events. A table has one type, so the rows of several are put together first. */
export function overEvents({ events, conditions, groups = [], aggregates, order = '' }: OverEvents): string {
  // With an alias for the row, the name of a type means all such events of the row's contact.
  const from = ({ name, own = ['FALSE'] }: EventType) =>
    `FROM ${quoteName(name)} AS this_event${where([...(events.draft.any ? own : []), ...events.conditions, ...conditions])}`;
  const end = `${groups.length > 0 ? `\nGROUP BY ${groups.map((_, i) => i + 1).join(', ')}` : ''}${order && ` ${order}`}`;
  const columns = (column: Column) => [...groups.map(column), ...aggregates(column)].join(', ');
  if (events.types.length === 1) return `SELECT ${columns((expression) => expression)}\n${from(events.types[0])}${end}`;

  const needed = ['time'];
  const outer = columns((expression) => {
    if (!needed.includes(expression)) needed.push(expression);
    return `value_${needed.indexOf(expression)}`;
  });
  const inner = needed.map((expression, i) => `${expression} AS value_${i}`).join(', ');
  const parts = events.types.map((type) => `SELECT ${inner} ${from(type)}`);
  return `SELECT ${outer}\nFROM (\n${parts.join('\nUNION ALL\n')}\n) AS all_events${end}`;
}

export const countContacts = (column: Column) => `count(DISTINCT ${column('contact')})`;

/** What a group without a row stands for: none, unless the caller has a minimum and the server says that it left small groups out. */
export function missingValue(answer: Answer): '0' | null {
  return answer.warnings.some(({ reason }) => reason === 'BELOW_MINIMUM') ? null : '0';
}
