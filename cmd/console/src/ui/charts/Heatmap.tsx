import type { ReactNode } from 'react';
import { Plain } from '../layout';
import './charts.css';

export interface HeatCell {
  /** Decides the shade; null has none. */
  value: number | null;
  text: ReactNode;
  /** Shown under the pointer. */
  title?: string;
  /** A total is bold. A marked cell, such as the best one, has a frame. */
  look?: 'total' | 'marked';
}

interface HeatmapProps {
  label: string;
  /** The title of the rows' labels. */
  corner: string;
  columns: string[];
  /** A row may have fewer cells than there are columns. */
  rows: { label: string; cells: HeatCell[] }[];
  /** The value of the deepest shade; the greatest unless given. */
  max?: number;
}

// The share of the chart's colour in the deepest shade. Text on it still has a contrast of 4.5 to 1, light and dark.
const deepestPercent = 48;

/** A table whose cells are shaded by their values. */
export function Heatmap({ label, corner, columns, rows, max }: HeatmapProps) {
  const full = max ?? Math.max(...rows.flatMap(({ cells }) => cells.map(({ value }) => value ?? 0)));
  const shade = (value: number) => `color-mix(in srgb, var(--chart) ${deepestPercent * Math.min(1, value / full || 0)}%, var(--sunken))`;
  return (
    <div className="table-scroll" tabIndex={0} role="group" aria-label={`${label}, scrollable`}>
      <table className="heatmap" aria-label={label}>
        <thead>
          <tr>
            {[corner, ...columns].map((title, i) => (
              <th key={i} scope="col" style={i > 0 ? { width: `${100 / columns.length}%` } : undefined}>
                <Plain>{title}</Plain>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, i) => (
            <tr key={i}>
              <th scope="row">
                <Plain>{row.label}</Plain>
              </th>
              {row.cells.map(({ value, text, title, look }, j) => (
                <td key={j} className={look} title={title} style={value === null ? undefined : { background: shade(value) }}>
                  {text}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
