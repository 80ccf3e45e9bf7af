import { useState } from 'react';
import { isNumeric, numberOf, textOf, useZone, type Answer, type Cell } from '../../api';
import { Empty, Select, formatCell, formatCount, formatNumber } from '../../ui';
import { Bars, Trend, maxSeries, seriesOf } from '../../ui/charts';

const maxBars = 50;
const maxPoints = 1000;

/** Draws one column of numbers: as lines if the answer has one row for each time, or for each time and name, and else as bars. */
export function Chart({ answer }: { answer: Answer }) {
  const columns = answer.columns.map((column, index) => ({ ...column, index }));
  const numbers = columns.filter(({ type, index }) => isNumeric(type) && (index > 0 || columns.length === 1));
  const [chosen, setChosen] = useState<string>();
  const drawn = numbers.find(({ index }) => String(index) === chosen) ?? numbers.at(-1);
  if (!drawn || answer.rows.length === 0) {
    return <Empty title="There is nothing to draw">A chart needs rows with a name or a time, and a number after it.</Empty>;
  }
  const options = numbers.map(({ name, index }) => ({ id: String(index), label: name }));
  const labels = columns.filter((column) => !numbers.includes(column));
  return (
    <>
      {options.length > 1 && (
        <div className="row">
          <Select label="Number" options={options} value={String(drawn.index)} onChange={setChosen} />
        </div>
      )}
      <Picture rows={answer.rows} labels={labels} drawn={drawn} />
    </>
  );
}

type Column = Answer['columns'][number] & { index: number };

function Picture({ rows, labels, drawn }: { rows: Cell[][]; labels: Column[]; drawn: Column }) {
  const zone = useZone();
  const nameOf = (row: Cell[], of: Column[]) => of.map(({ index, type }) => formatCell(row[index], type, zone)).join(' · ') || drawn.name;
  const time = labels.find(({ type }) => type === 'DATE' || type === 'TIMESTAMP');
  if (time) {
    const others = labels.filter((column) => column !== time);
    const points = rows.map((row) => ({ x: textOf(row[time.index]), name: nameOf(row, others), value: row[drawn.index] as string | null }));
    const x = [...new Set(points.map((point) => point.x))].sort((a, b) => Date.parse(a) - Date.parse(b));
    const isOneEach = new Set(points.map((point) => `${point.x} ${point.name}`)).size === points.length;
    if (isOneEach && x.length > 1 && x.length <= maxPoints && !x.includes('')) {
      const { series, leftOut } = seriesOf(points, x, null);
      return (
        <>
          <Trend label={drawn.name} x={x.map((at) => formatCell(at, time.type, zone))} series={series} />
          {leftOut > 0 && (
            <p className="muted small">{`The ${maxSeries} largest lines are drawn, and ${formatNumber(leftOut)} more are not.`}</p>
          )}
        </>
      );
    }
  }
  const bars = rows.slice(0, maxBars).map((row) => ({
    label: nameOf(row, labels),
    value: numberOf(row[drawn.index]),
    text: formatCell(row[drawn.index], drawn.type, zone),
  }));
  return (
    <>
      <Bars label={drawn.name} bars={bars} />
      {rows.length > maxBars && <p className="muted small">{`The first ${maxBars} of ${formatCount(rows.length, 'row')} are drawn.`}</p>}
    </>
  );
}
