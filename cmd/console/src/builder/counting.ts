// The order in which the builder asks. The count goes first and alone; all else waits for it, and is cancelled by the next edit.

import { RequestError, numberOf, quoteTree, useRemote, type Client, type Remote } from '../api';
import type { Condition } from './useCondition';

/** Null is a number that the caller's minimum hides. */
export type Count = number | null;

export async function countOf(client: Client, where: string, signal: AbortSignal, asOf = ''): Promise<Count> {
  const { rows } = await client.query(`COUNT (${where})${asOf && ` AS OF ${asOf}`}`, { signal });
  return numberOf(rows[0]?.[0]);
}

export function countEachStatement(conditions: string[]): string {
  return `SELECT ${conditions.map((where, i) => `count(*) FILTER (WHERE ${where}) AS n${i + 1}`).join(',\n  ')}\nFROM contacts`;
}

/** Counts several conditions in one pass, or one by one for a caller with a minimum, to whom FILTER is refused. */
export async function countEach(client: Client, conditions: string[], signal: AbortSignal): Promise<Count[]> {
  if (conditions.length === 0) return [];
  try {
    return (await client.query(countEachStatement(conditions), { signal })).rows[0]?.map(numberOf) ?? [];
  } catch (error) {
    if (!(error instanceof RequestError && error.code === 'FORBIDDEN')) throw error;
  }
  const counts: Count[] = [];
  for (const where of conditions) counts.push(await countOf(client, where, signal));
  return counts;
}

export interface Counted {
  count: Remote<Count>;
  /** The count is that of the condition on the screen. */
  current: boolean;
  /** All contacts. */
  total: Count | undefined;
  /** The text of what was counted, as soon as count and text are both current. */
  where: string | undefined;
  /** No count is coming until the user mends something. */
  blocked: boolean;
  everyMs: number | undefined;
}

/** With `everyMs` the numbers are renewed while the condition stays. */
export function useCount({ tree, opened, behind, reading, error }: Condition, everyMs?: number): Counted {
  const asked = tree === undefined ? 'TRUE' : quoteTree(tree);
  const count = useRemote(opened ? asked : null, (client, signal) => countOf(client, asked, signal), { everyMs });
  const total = useRemote('total', (client, signal) => countOf(client, 'TRUE', signal), { everyMs });
  const current = opened && !behind && !count.pending && !count.error;
  const where = current && reading && !error ? reading.text || 'TRUE' : undefined;
  return { count, current, total: total.data, where, blocked: (error ?? count.error) !== undefined, everyMs };
}

/** So long the costlier panels wait for the next edit. */
const quietMs = 300;

export interface Later<T> extends Remote<T> {
  /** The data is of another condition, and nothing is being asked. */
  stale: boolean;
}

/** Asks about the counted condition once the count has come. Until then the earlier answer stays, as one that is being renewed. */
export function useLater<T>(
  { where, blocked }: Counted,
  key: unknown,
  load: (client: Client, where: string, signal: AbortSignal) => Promise<T>,
  { afterMs = quietMs, everyMs }: { afterMs?: number; everyMs?: number } = {},
): Later<T> {
  const wait = (signal: AbortSignal) =>
    new Promise<string>((resolve, reject) => {
      const timer = where === undefined ? undefined : setTimeout(resolve, afterMs, where);
      signal.onabort = () => {
        clearTimeout(timer);
        reject(new Error('a newer request has taken its place'));
      };
    });
  const remote = useRemote(JSON.stringify([where, key]), async (client, signal) => load(client, await wait(signal), signal), { everyMs });
  return { ...remote, pending: remote.pending && !blocked, stale: blocked };
}
