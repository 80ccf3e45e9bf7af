// The time axis of an answer: evenly spaced points, also where it has no row.
import { formatTime } from '../../ui';
import { periodOf, periodsIn } from '../insights/calendar';

export interface Axis {
  labels: string[];
  /** The label of one of the values that the axis was made of. */
  labelOf: (value: string) => string;
}

const maxPoints = 5000;

const divisorOf = (a: number, b: number): number => (b === 0 ? a : divisorOf(b, a % b));

/** All numbers from the least to the greatest, at the longest step that meets each given one. */
function evenly(numbers: number[]): number[] | undefined {
  const first = Math.min(...numbers);
  const step = numbers.reduce((divisor, n) => divisorOf(n - first, divisor), 0) || 1;
  const length = (Math.max(...numbers) - first) / step + 1;
  return length <= maxPoints ? Array.from({ length }, (_, i) => first + i * step) : undefined;
}

/** The longest periods that all of the days begin. */
function periodsOf(days: string[]): string[] | undefined {
  const range = { from: days.toSorted()[0] ?? '', to: days.toSorted().at(-1) ?? '' };
  const grain = (['year', 'quarter', 'month', 'week'] as const).find((long) => days.every((day) => periodOf(day, long) === day));
  const periods = periodsIn(range, grain ?? 'day', maxPoints + 1);
  return periods.length <= maxPoints ? periods : undefined;
}

/** `type` is DATE, TIMESTAMP, or INT for years. There is no axis for one value, or if it would need too many points. */
export function axisOf(all: string[], type: string, zone: string): Axis | undefined {
  const values = [...new Set(all)];
  if (values.length < 2 || values.length > maxPoints) return undefined;
  const axis = (labels: string[] | undefined, labelOf = (value: string) => value) => labels && { labels, labelOf };
  if (type === 'INT') {
    const [first, last] = [Math.min(...values.map(Number)), Math.max(...values.map(Number))];
    return axis(Array.from({ length: last - first + 1 }, (_, i) => String(first + i)));
  }
  if (type === 'DATE') return axis(values.every((day) => /^\d{4}-/.test(day)) ? periodsOf(values) : undefined);

  // Days of a zone are not equally long, so midnights are taken as days.
  const dayOf = (instant: string) => formatTime(instant, zone).slice(0, 10);
  const areMidnights = values.every((instant) => Date.parse(instant) % 1000 === 0 && formatTime(instant, zone).endsWith(' 00:00:00'));
  if (areMidnights) return axis(periodsOf(values.map(dayOf)), dayOf);
  const instants = evenly(values.map((instant) => Date.parse(instant)));
  if (!instants) return undefined;
  // When the clocks are put back, two instants read alike.
  const seen = new Set<string>();
  const labels = instants.map((instant) => {
    const time = formatTime(new Date(instant).toISOString(), zone);
    const label = seen.has(time) ? `${time} (${new Date(instant).toISOString().slice(11)})` : time;
    seen.add(time);
    return [instant, label] as const;
  });
  const byInstant = new Map(labels);
  return axis([...byInstant.values()], (value) => byInstant.get(Date.parse(value)) ?? value);
}
