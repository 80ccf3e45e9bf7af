import type { ReactNode } from 'react';

export interface Series {
  name: string;
  /** One for each x; null leaves a gap. A text is a number with all its digits. */
  values: (string | number | null)[];
  /** Its value over the whole time, for the legend. Without totals the legend has the last values. */
  total?: ReactNode;
  /** If its values count contacts: those of one x. */
  contactsAt?: (index: number) => { condition: string; title?: string };
}

/** The number of colours that can be told apart. */
export const maxSeries = 8;

export const colourOf = (index: number): string => `var(--series-${index % maxSeries})`;

export interface Point {
  x: string;
  /** Of its series. */
  name: string;
  value: string | null;
}

/** Sorts points into series, those with the greatest sum first. An x without a point gets `missing`. */
export function seriesOf(points: Point[], x: string[], missing: '0' | null): { series: Series[]; leftOut: number } {
  const byName = new Map<string, { sum: number; values: Map<string, string | null> }>();
  for (const point of points) {
    const found = byName.get(point.name) ?? { sum: 0, values: new Map<string, string | null>() };
    found.sum += Math.abs(Number(point.value));
    found.values.set(point.x, point.value);
    byName.set(point.name, found);
  }
  const largest = [...byName].sort(([, a], [, b]) => b.sum - a.sum).slice(0, maxSeries);
  const series = largest.map(([name, { values }]) => ({
    name,
    values: x.map((at) => (values.has(at) ? (values.get(at) ?? null) : missing)),
  }));
  return { series, leftOut: byName.size - series.length };
}
