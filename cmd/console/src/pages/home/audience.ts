// What the first page asks: who was active, who is new, and in which days.

import { RequestError, quoteName, textOf, type Client, type Schema } from '../../api';
import { countOf } from '../../builder/counting';
import type { EventRole } from '../../mail/roles';
import { formatShare, formatTime } from '../../ui';

/** So many days, up to now. In a base whose events ended before that, they end with its `lastDay`. */
export interface Period {
  days: number;
  lastDay: string | undefined;
}

const dayMs = 86_400_000;

export const daysBefore = (day: string, days: number): string => new Date(Date.parse(day) - days * dayMs).toISOString().slice(0, 10);

/** Returns the window of a period, or of the one that lies `back` periods before it. */
export function windowOf({ days, lastDay }: Period, back = 0): string {
  if (lastDay) return `DURING '${daysBefore(lastDay, (back + 1) * days - 1)}' TO '${daysBefore(lastDay, back * days)}'`;
  return back === 0 ? `WITHIN ${days}d` : `BETWEEN ${(back + 1) * days}d AND ${back * days}d AGO`;
}

export const wordsOf = ({ days, lastDay }: Period): string =>
  lastDay ? `in the ${days} days up to ${lastDay}` : `in the last ${days} days`;

/** Returns the condition of those who did something themselves in a window. */
export function activeIn(doings: EventRole[], window: string): string {
  const plain = doings.flatMap(({ filter, selector }) => (filter ? [] : selector));
  const filtered = doings.flatMap(({ filter, selector }) => (filter ? selector : []));
  const selectors = [...(plain.length > 1 ? [`(${plain.join(', ')})`] : plain), ...filtered];
  const terms = selectors.map((selector) => `DID ${selector} ${window}`);
  return terms.length > 1 ? `(${terms.join(' OR ')})` : (terms[0] ?? 'FALSE');
}

export async function periodWithData(client: Client, schema: Schema, days: number, signal: AbortSignal): Promise<Period> {
  const recent = { days, lastDay: undefined };
  if (schema.event_types.length === 0 || (await countOf(client, `DID ANY EVENT ${windowOf(recent)}`, signal)) !== 0) return recent;
  const lastDays: string[] = [];
  for (const { name } of schema.event_types) {
    try {
      const { rows } = await client.query(`SELECT max(time) FROM ${quoteName(name)} WHERE time <= now()`, { signal });
      if (rows[0]?.[0]) lastDays.push(formatTime(textOf(rows[0][0]), schema.timezone || 'UTC').slice(0, 10));
    } catch (error) {
      // A login with a minimum is not told a single time.
      if (!(error instanceof RequestError && error.code === 'FORBIDDEN')) throw error;
    }
  }
  return { days, lastDay: lastDays.sort().at(-1) };
}

/** Says how a number has changed, such as "12 % more". There is nothing to say if the earlier one is 0 or withheld. */
export function changeOf(now: number | null, before: number | null): string | undefined {
  if (now === null || !before) return undefined;
  if (now === before) return 'as many';
  const share = Math.abs(now - before) / before;
  return `${share > 1 ? `${Math.round(share * 100)} %` : formatShare(share)} ${now > before ? 'more' : 'fewer'}`;
}
