import { Suspense, lazy, useState } from 'react';
import { formatNumber, visible } from '../format';
import type { Series } from './series';
import './charts.css';

const Lines = lazy(() => import('./Lines'));

interface TrendProps {
  label: string;
  /** The names of evenly spaced points. */
  x: string[];
  /** Up to maxSeries. */
  series: Series[];
  height?: number;
  /** Without axes and grid. */
  bare?: boolean;
}

const valueText = (value: string | number | null | undefined) => (value === null || value === undefined ? '–' : formatNumber(value));

/** Lines over time. The legend has the values under the pointer, or else the last. Screen readers get a table. */
export function Trend({ label, x, series, height = 280, bare = false }: TrendProps) {
  const [pointed, setPointed] = useState<number | null>(null);
  const at = Math.min(pointed ?? Infinity, x.length - 1);
  return (
    <figure className="trend" aria-label={label}>
      <div className="plot" style={{ height }} aria-hidden>
        <Suspense fallback={<div aria-busy />}>
          <Lines {...{ x, series, height, bare }} onPoint={setPointed} />
        </Suspense>
      </div>
      <div className="legend" aria-hidden>
        <bdi className="muted">{visible(x[at] ?? '')}</bdi>
        {series.map(({ name, values }, i) => (
          <span key={i}>
            <i className="swatch" style={{ background: `var(--series-${i})` }} />
            <bdi>{visible(name)}</bdi> <strong>{valueText(values[at])}</strong>
          </span>
        ))}
      </div>
      <div className="unseen">
        <table aria-label={label}>
          <thead>
            <tr>
              <th scope="col">When</th>
              {series.map(({ name }, i) => (
                <th key={i} scope="col">
                  {visible(name)}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {x.map((name, row) => (
              <tr key={row}>
                <th scope="row">{visible(name)}</th>
                {series.map(({ values }, i) => (
                  <td key={i}>{valueText(values[row])}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </figure>
  );
}
