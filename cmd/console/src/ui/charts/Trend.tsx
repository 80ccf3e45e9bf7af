import { ChartColumn, ChartLine, Table2 } from 'lucide-react';
import { Suspense, lazy, useState, type ReactNode } from 'react';
import { ToggleButton, ToggleButtonGroup } from 'react-aria-components';
import { ContactsLink } from '../ContactsLink';
import { formatNumber, visible } from '../format';
import { Plain } from '../layout';
import type { Pointed } from './Plot';
import { colourOf, type Series } from './series';
import './charts.css';

const Plot = lazy(() => import('./Plot'));

const views = [
  { id: 'lines', label: 'Lines', Icon: ChartLine },
  { id: 'bars', label: 'Bars', Icon: ChartColumn },
  { id: 'table', label: 'Table', Icon: Table2 },
] as const;

export type TrendView = (typeof views)[number]['id'];

/** A lower chart is a glance beside something else, and has no room for a choice of views. */
const minHeightForViews = 200;

interface TrendProps {
  label: string;
  /** The names of evenly spaced points. */
  x: string[];
  /** Up to maxSeries. */
  series: Series[];
  height?: number;
  /** Without axes and grid. */
  bare?: boolean;
  /** The series are parts of one sum, so their bars stand on each other. */
  stacked?: boolean;
  /** The first view, or with `onView` the present one. */
  view?: TrendView;
  onView?: (view: TrendView) => void;
}

const valueText = (value: string | number | null | undefined) => (value === null || value === undefined ? '–' : formatNumber(value));

function valueAt({ values, contactsAt }: Series, index: number): ReactNode {
  const text = valueText(values[index]);
  return contactsAt && Number(values[index]) > 0 ? <ContactsLink {...contactsAt(index)}>{text}</ContactsLink> : text;
}

const Swatch = ({ index }: { index: number }) => <i className="swatch" style={{ background: colourOf(index) }} />;

/** Values over time, as lines, bars or a table. Screen readers always get the table. */
export function Trend({ label, x, series, height = 280, bare = false, stacked = false, view: given = 'lines', onView }: TrendProps) {
  const [chosen, setChosen] = useState(given);
  const view = onView ? given : chosen;
  const stacks = stacked && series.every(({ values }) => values.every((value) => Number(value) >= 0));
  return (
    <figure className="trend" aria-label={label}>
      <div className="trend-head">
        <Legend x={x} series={series} />
        {height >= minHeightForViews && <Views value={view} onChange={onView ?? setChosen} />}
      </div>
      {view === 'table' ? (
        <div className="table-scroll trend-table" tabIndex={0} role="group" aria-label={`${label}, scrollable`}>
          <Values {...{ label, x, series }} cell={valueAt} />
        </div>
      ) : (
        <>
          <Picture {...{ x, series, height, bare }} shape={view === 'bars' && stacks ? 'stacks' : view} />
          <div className="unseen">
            <Values {...{ label, x, series }} cell={({ values }, index) => valueText(values[index])} />
          </div>
        </>
      )}
    </figure>
  );
}

function Legend({ x, series }: Pick<TrendProps, 'x' | 'series'>) {
  const hasTotals = series.some(({ total }) => total !== undefined);
  return (
    <ul className="legend" aria-label="Legend">
      {series.map((one, i) => (
        <li key={i}>
          <Swatch index={i} />
          <Plain>{one.name}</Plain> <strong>{hasTotals ? one.total : valueAt(one, x.length - 1)}</strong>
        </li>
      ))}
      <li className="muted">{hasTotals ? 'over the whole time' : <Plain>{x.at(-1) ?? ''}</Plain>}</li>
    </ul>
  );
}

function Views({ value, onChange }: { value: TrendView; onChange: (view: TrendView) => void }) {
  return (
    <ToggleButtonGroup
      className="views"
      aria-label="View"
      disallowEmptySelection
      selectedKeys={[value]}
      onSelectionChange={([id]) => onChange(id as TrendView)}
    >
      {views.map(({ id, label, Icon }) => (
        <ToggleButton key={id} id={id}>
          <Icon size={14} aria-hidden />
          {label}
        </ToggleButton>
      ))}
    </ToggleButtonGroup>
  );
}

type PictureProps = Required<Pick<TrendProps, 'x' | 'series' | 'height' | 'bare'>> & { shape: 'lines' | 'bars' | 'stacks' };

/** The plot, and the values under the pointer. A click holds them in place, so that their links can be reached. */
function Picture(props: PictureProps) {
  const { x, series, height } = props;
  const [pointed, setPointed] = useState<Pointed | null>(null);
  const [held, setHeld] = useState<Pointed | null>(null);
  const shown = held ?? pointed;
  const hasLinks = series.some(({ contactsAt }) => contactsAt);
  const beside = (across: number) => (across < 0.5 ? { left: `${across * 100}%` } : { right: `${(1 - across) * 100}%` });
  return (
    <div className="picture" onPointerLeave={() => setHeld(null)}>
      <div className="plot" style={{ height }} aria-hidden onClickCapture={() => setHeld(hasLinks && !held ? pointed : null)}>
        <Suspense fallback={<div aria-busy />}>
          <Plot {...props} onPoint={setPointed} />
        </Suspense>
      </div>
      {shown && shown.index < x.length && (
        <div className={held ? 'pointed held' : 'pointed'} style={beside(shown.across)}>
          <strong>{visible(x[shown.index] ?? '')}</strong>
          {series.map((one, i) => (
            <div key={i}>
              <Swatch index={i} />
              <Plain>{one.name}</Plain>
              <span className="number">{held ? valueAt(one, shown.index) : valueText(one.values[shown.index])}</span>
            </div>
          ))}
          {hasLinks && <span className="muted">{held ? 'A number leads to its contacts' : 'Click to see the contacts'}</span>}
        </div>
      )}
    </div>
  );
}

function Values({ label, x, series, cell }: Pick<TrendProps, 'label' | 'x' | 'series'> & { cell: typeof valueAt }) {
  return (
    <table className="table" aria-label={visible(label)}>
      <thead>
        <tr>
          <th scope="col">When</th>
          {series.map(({ name }, i) => (
            <th key={i} scope="col" className="number">
              {visible(name)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {x.map((name, row) => (
          <tr key={row}>
            <th scope="row">{visible(name)}</th>
            {series.map((one, i) => (
              <td key={i} className="number">
                {cell(one, row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
