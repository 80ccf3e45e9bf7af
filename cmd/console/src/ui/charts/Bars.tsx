import type { ReactNode } from 'react';
import { Button } from '../Button';
import { Bar, Plain, barScale } from '../layout';
import './charts.css';

export interface BarEntry {
  label: string;
  /** The bar's length; null has none. */
  value: number | null;
  /** The value as people read it. */
  text: ReactNode;
  /** A value to compare with, in the unit of `value`. */
  mark?: number;
  /** Tells screen readers what the mark shows. */
  markText?: string;
  /** Makes the label a button. */
  onPress?: () => void;
}

/** A table of bars that begin at 0, and go left for a negative value. They fill the width, unless `max` is given. */
export function Bars({ label, bars, max }: { label: string; bars: BarEntry[]; max?: number }) {
  const scaled = barScale(max === undefined ? bars.flatMap(({ value, mark }) => [value ?? 0, mark ?? 0]) : [max]);
  return (
    <table className="bars" aria-label={label}>
      <tbody>
        {bars.map((bar, i) => (
          <tr key={i}>
            <th scope="row">
              {bar.onPress ? (
                <Button variant="quiet" onPress={bar.onPress}>
                  <Plain>{bar.label}</Plain>
                </Button>
              ) : (
                <Plain>{bar.label}</Plain>
              )}
            </th>
            <td className="length" aria-hidden>
              <Bar {...scaled(bar.value ?? 0)} mark={bar.mark === undefined ? undefined : scaled(bar.mark).share} />
            </td>
            <td className="number">
              {bar.text}
              {bar.markText && <span className="unseen">, {bar.markText}</span>}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
