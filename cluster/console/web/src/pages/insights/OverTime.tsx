import { isNumeric, quoteName, textOf, useZone, type Answer } from '../../api';
import { Notice, formatCell, formatNumber } from '../../ui';
import { Trend, maxSeries, seriesOf } from '../../ui/charts';
import { dayAt, periodLabel, periodOf, periodsBetween, shift } from './calendar';
import { InsightView, NoEvents, eventOptions, inSentence, missingValue, named, nothing, purchaseNames, splitting } from './form';
import { useAmong, useChoice, usePeriod, where, type InsightProps } from './form';

const maxPoints = 1000;
// The most rows that the role read gets in an answer.
const maxRows = 10_000;

const grains = [
  { id: 'day', label: 'Day' },
  { id: 'week', label: 'Week' },
  { id: 'month', label: 'Month' },
] as const;

function measures(numbers: string[]) {
  return [
    { id: 'events', label: 'Events', value: 'count(*)', isSum: true },
    { id: 'contacts', label: 'Contacts', value: 'count(DISTINCT contact)', isSum: true },
    ...numbers.flatMap((name) => [
      { id: `sum ${name}`, label: `Sum of ${name}`, value: `sum(${quoteName(name)})`, isSum: true },
      { id: `avg ${name}`, label: `Average of ${name}`, value: `round(avg(${quoteName(name)}), 2)`, isSum: false },
    ]),
  ] as const;
}

export function OverTime({ events, attributes, segments }: InsightProps) {
  const zone = useZone();
  const [event, eventField] = useChoice('event', 'Event', eventOptions(events), named(events, ...purchaseNames)?.name);
  const numbers = event.properties.filter(({ type }) => isNumeric(type)).map(({ name }) => name);
  const [measure, measureField] = useChoice('measure', 'Show', measures(numbers));
  const [{ days }, periodField] = usePeriod();
  const [{ id: grain }, grainField] = useChoice('grain', 'By', grains, days === null ? 'month' : days <= 30 ? 'day' : 'week');
  const [split, splitField] = useChoice('split', 'Split by', [
    nothing,
    ...splitting(event.properties).map(({ name }) => ({ id: quoteName(name), label: name })),
    ...splitting(attributes).map(({ name }) => ({ id: `contact.${quoteName(name)}`, label: `${name} of the contact` })),
  ]);
  const [segment, segmentField] = useAmong(segments);

  const isSplit = split !== nothing;
  const period = days === null ? 'time <= now()' : `time BETWEEN date_trunc('${grain}', today() - ${days}d) AND now()`;
  const columns = [`date_trunc('${grain}', time)`, ...(isSplit ? [split.id] : []), measure.value];
  const groups = isSplit ? '1, 2' : '1';
  const statement = `SELECT ${columns.join(', ')}\nFROM ${event.quoted}${where([period, ...segment])}\nGROUP BY ${groups} ORDER BY ${groups} LIMIT ${maxRows}`;
  const title = `${event.label}: ${inSentence(measure.label)} by ${grain}`;

  const draw = (answer: Answer) => {
    if (answer.rows.length === maxRows) return <Notice>These are too many points to draw. Choose a shorter period or fewer lines.</Notice>;
    const points = answer.rows.map((row) => ({
      x: textOf(row[0]),
      name: !isSplit ? measure.label : row[1] === null ? 'no value' : formatCell(row[1], 'TEXT', zone),
      value: row.at(-1) as string | null,
    }));
    if (!points[0]) return <NoEvents />;
    const today = dayAt(answer.clock, zone);
    const first = days === null ? points[0].x : periodOf(shift(today, 'day', -days), grain);
    const x = periodsBetween(first, periodOf(today, grain), grain, maxPoints);
    const { series, leftOut } = seriesOf(points, x, measure.isSum ? missingValue(answer) : null);
    return (
      <>
        {x[0] !== first && <Notice>{`Only the last ${formatNumber(maxPoints)} ${grain}s are drawn.`}</Notice>}
        <Trend label={title} x={x.map((at) => periodLabel(at, grain))} series={series} height={340} />
        {leftOut > 0 && (
          <p className="muted small">{`The ${maxSeries} largest lines are drawn, and ${formatNumber(leftOut)} more are not.`}</p>
        )}
      </>
    );
  };
  return (
    <InsightView
      title={title}
      fields={[eventField, measureField, periodField, grainField, splitField, segmentField]}
      statements={[statement]}
      draw={([answer]) => answer && draw(answer)}
      note={`The last ${grain} is not over yet. Days are those of ${zone}.`}
    />
  );
}
