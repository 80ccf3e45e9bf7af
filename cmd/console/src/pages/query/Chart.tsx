import { useState } from 'react';
import { isNumeric, numberOf, textOf, useZone, type Answer, type Cell } from '../../api';
import { Empty, Select, areYears, formatCell, formatCount, formatNumber } from '../../ui';
import { Bars, Trend, maxSeries, seriesOf } from '../../ui/charts';
import { axisOf } from './axis';

const maxBars = 50;

/** Draws one column of numbers: as lines if the answer has one row for each time, or for each time and name, and else as bars. */
export function Chart({ answer }: { answer: Answer }) {
  const columns = answer.columns.map((column, index) => ({ ...column, index, isYear: areYears(answer, index) }));
  const numbers = columns.filter(({ type, index, isYear }) => isNumeric(type) && (index === columns.length - 1 || (index > 0 && !isYear)));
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

type Column = Answer['columns'][number] & { index: number; isYear: boolean };

function Picture({ rows, labels, drawn }: { rows: Cell[][]; labels: Column[]; drawn: Column }) {
  const zone = useZone();
  const wordsOf = (cell: Cell | undefined, { type, isYear }: Column) =>
    cell === null ? 'No value' : isYear ? textOf(cell) : formatCell(cell, type, zone) || '(empty)';
  const nameOf = (row: Cell[], of: Column[]) => of.map((column) => wordsOf(row[column.index], column)).join(' · ') || drawn.name;
  const time = labels.find(({ type }) => type === 'DATE' || type === 'TIMESTAMP') ?? labels.find(({ isYear }) => isYear);
  const timed = time ? rows.filter((row) => row[time.index] !== null) : [];
  const axis =
    time &&
    axisOf(
      timed.map((row) => textOf(row[time.index])),
      time.type,
      zone,
    );
  if (time && axis) {
    const others = labels.filter((column) => column !== time);
    const points = timed.map((row) => ({
      x: axis.labelOf(textOf(row[time.index])),
      name: nameOf(row, others),
      value: row[drawn.index] as string | null,
    }));
    if (new Set(points.map((point) => `${point.x} ${point.name}`)).size === points.length) {
      const { series, leftOut } = seriesOf(points, axis.labels, null);
      const hasGaps = series.some(({ values }) => values.includes(null));
      const remarks = [
        hasGaps && 'A gap is a time for which the answer has no value.',
        timed.length < rows.length &&
          `${formatCount(rows.length - timed.length, 'row has no time, and is', 'rows have no time, and are')} not drawn.`,
        leftOut > 0 && `The ${maxSeries} largest lines are drawn, and ${formatNumber(leftOut)} more are not.`,
      ].filter(Boolean);
      return (
        <>
          <Trend label={drawn.name} x={axis.labels} series={series} view={hasGaps && series.length === 1 ? 'bars' : 'lines'} />
          {remarks.length > 0 && <p className="muted small">{remarks.join(' ')}</p>}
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
