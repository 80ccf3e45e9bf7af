// The sizes of a segment in the past.

import { RequestError, numberOf, quoteName, records, textOf, type Client } from '../api';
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
 * Says whether sizes by a clock that was set back tell anything. A condition on attributes without a history has one size at every
 * clock, and its line would claim that nothing has changed.
 */
export const showsChange = (members: Count[]): boolean => new Set(members).size > 1;

/** Returns undefined if the server refuses a time that no history reaches. The same question must have an answer for the present. */
export async function ifRecorded<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof RequestError && (error.code === 'INVALID' || error.code === 'LIMIT')) return undefined;
    throw error;
  }
}

/** Moves the clock back, as far as the past is known. Attributes without a history keep today's values. */
export async function sizesAsOf(client: Client, where: string, signal: AbortSignal): Promise<Sizes> {
  const sizes: Sizes = { when: ['now'], members: [await countOf(client, where, signal)] };
  for (let weeks = 1; weeks <= weeksOfTrend; weeks++) {
    const members = await ifRecorded(countOf(client, where, signal, clockOf(weeks)));
    if (members === undefined) break;
    sizes.when.unshift(`${weeks} wk ago`);
    sizes.members.unshift(members);
  }
  return sizes;
}

export const historyStatement = (segment: string): string => `SHOW HISTORY OF SEGMENT ${quoteName(segment)} LIMIT ${7 * weeksOfTrend}`;

/** Returns what a live segment has recorded, or undefined while that is less than two days. */
export async function recordedSizes(client: Client, segment: string, signal: AbortSignal): Promise<Sizes | undefined> {
  const days = records(await client.query(historyStatement(segment), { signal }));
  days.sort((a, b) => textOf(a.day).localeCompare(textOf(b.day)));
  return days.length < 2 ? undefined : { when: days.map(({ day }) => textOf(day)), members: days.map(({ members }) => numberOf(members)) };
}
