// The sizes of a segment in the past.

import { numberOf, quoteName, records, textOf, type Client } from '../api';
import { countOf, type Count } from './counting';

export interface Sizes {
  when: string[];
  members: Count[];
}

export const weeksOfTrend = 12;

/** From the oldest to 0, which is now. */
export const weeksAgo = Array.from({ length: weeksOfTrend + 1 }, (_, i) => weeksOfTrend - i);

export const clockOf = (weeks: number): string => `now() - ${weeks}w`;

/**
 * Says whether sizes by a clock that was set back tell anything. Attributes have no past, so a condition on them alone has one size at
 * every clock, and its line would claim that nothing has changed.
 */
export const showsChange = (members: Count[]): boolean => new Set(members).size > 1;

/** Moves the clock back. Attributes keep today's values, so this is not what the segment was. */
export async function sizesAsOf(client: Client, where: string, signal: AbortSignal): Promise<Sizes> {
  const members: Count[] = [];
  for (const weeks of weeksAgo) members.push(await countOf(client, where, signal, weeks > 0 ? clockOf(weeks) : ''));
  return { when: weeksAgo.map((weeks) => (weeks === 0 ? 'now' : `${weeks} wk ago`)), members };
}

export const historyStatement = (segment: string): string => `SHOW HISTORY OF SEGMENT ${quoteName(segment)} LIMIT ${7 * weeksOfTrend}`;

/** Returns what a live segment has recorded, or undefined while that is less than two days. */
export async function recordedSizes(client: Client, segment: string, signal: AbortSignal): Promise<Sizes | undefined> {
  const days = records(await client.query(historyStatement(segment), { signal }));
  days.sort((a, b) => textOf(a.day).localeCompare(textOf(b.day)));
  return days.length < 2 ? undefined : { when: days.map(({ day }) => textOf(day)), members: days.map(({ members }) => numberOf(members)) };
}
