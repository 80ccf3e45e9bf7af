import { formatNumber } from '../format';
import './charts.css';

/** The shape of a series, as small as a word. It spans the least to the greatest value; null is left out. */
export function Sparkline({ label, values }: { label: string; values: (number | null)[] }) {
  const points = values.flatMap((value, i) => (value === null ? [] : [{ i, value }]));
  const [first, last] = [points[0], points.at(-1)];
  if (!first || !last) return null;
  const low = Math.min(...points.map(({ value }) => value));
  const high = Math.max(...points.map(({ value }) => value));
  const y = (value: number) => (high === low ? 0.5 : (high - value) / (high - low));
  const path = points.map(({ i, value }) => `${i / Math.max(1, values.length - 1)},${y(value)}`).join(' L');
  const summary = `${label}: from ${formatNumber(first.value)} to ${formatNumber(last.value)}`;
  return (
    <svg className="sparkline" viewBox="0 0 1 1" preserveAspectRatio="none" role="img" aria-label={summary}>
      <path d={`M${path} h0`} />
    </svg>
  );
}
