// The steps of a funnel as a statement has them.
import { quoteName } from '../../api';
import { selectorOf, type Picked } from './events';
import type { Some } from './form';
import type { Part } from './split';
import { during } from './statement';
import type { Frame } from './totals';

export interface Sequence extends Frame {
  steps: Some<Picked>;
  /** The time for each step, or for all of them together. */
  limit: { length: string; isOverall: boolean } | undefined;
  /** The event type that must not come between two steps. It is not that of a step. */
  without: string | undefined;
}

const minutesOfUnit: Record<string, number> = { m: 1, h: 60, d: 1440 };

export const minutesOf = (length: string): number => parseInt(length) * (minutesOfUnit[length.slice(-1)] ?? NaN);

/** Writes the first steps with their limits. A split by a property narrows the first. `span` is a shorter time for all of them. */
export function sequenceOf({ steps, limit, range, without }: Sequence, part: Part, count: number, span?: string): string {
  const overall = span ?? (limit?.isOverall ? limit.length : undefined);
  const gap = limit && (!overall || minutesOf(limit.length) < minutesOf(overall)) ? ` WITHIN ${limit.length}` : '';
  const written = steps.slice(0, count).map((step, i) => (i === 0 ? selectorOf(step, ...part.inBrackets) : selectorOf(step) + gap));
  if (count === 1) return `${written[0]} ${during(range)}`;
  const then = without === undefined ? ' THEN ' : ` THEN NOT ${quoteName(without)} THEN `;
  return `(${written.join(then)})${overall ? ` SPANNING ${overall}` : ''} ${during(range)}`;
}
