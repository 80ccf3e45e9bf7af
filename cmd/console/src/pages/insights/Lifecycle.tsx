// Who is new in each period, who stayed, who came back, and who stayed away.
import { formatNumber } from '../../ui';
import type { Series } from '../../ui/charts';
import { useAmong } from './among';
import { daysOf, inPeriod, lengthOf, periodLabel, periodsIn, shift, type Grain } from './calendar';
import { Chart } from './Chart';
import { EventsRow, selectorOf, usePicking, type Picked } from './events';
import { Kept, Line, useChoice, useParams, usualEvent, type InsightProps } from './form';
import { InsightView, nothingFits, type Drawn } from './InsightView';
import { grains, usePeriod, type Extent } from './period';
import { allOf, countEach, during, type Ask } from './statement';
import type { Frame } from './totals';

const maxPeriods = 36;

/** The conditions that a contact did it in a period, did it in the one before, and did it there for the first time. */
type Facts = Record<'now' | 'before' | 'first', string>;

const stages = [
  { name: 'New', of: ({ first }: Facts) => first },
  { name: 'Stayed', of: ({ now, before }: Facts) => `${now} AND ${before}` },
  { name: 'Came back', of: ({ now, before, first }: Facts) => `${now} AND NOT ${before} AND NOT ${first}` },
  { name: 'Stayed away', of: ({ now, before }: Facts) => `${before} AND NOT ${now}` },
];

interface Question extends Frame {
  title: string;
  events: Picked;
  extent: Extent;
  grain: Grain;
}

function conclusionOf({ grain }: Question, series: Series[], period: string, at: number): string | undefined {
  const counts = series.flatMap(({ values }) => values[at] ?? []);
  if (counts.length < stages.length) return undefined;
  const [fresh = 0, stayed = 0, back = 0, away = 0] = counts.map(Number);
  const change = fresh + back - away;
  const outcome = change === 0 ? 'as many as' : `${formatNumber(Math.abs(change))} ${change > 0 ? 'more' : 'fewer'} than`;
  const active = `The number of active contacts ${inPeriod(period, grain)} was ${formatNumber(fresh + stayed + back)}`;
  const reasons = `${formatNumber(fresh)} new, ${formatNumber(back)} came back and ${formatNumber(away)} stayed away`;
  return `${active}, ${outcome} the ${grain} before: ${reasons}.`;
}

async function drawStages(question: Question, ask: Ask): Promise<Drawn> {
  const { title, events, range, extent, grain, among } = question;
  const periods = periodsIn(range, grain, maxPeriods);
  const selector = selectorOf(events);
  const factsOf = (period: string): Facts => ({
    now: `DID ${selector} ${during(daysOf(period, grain))}`,
    before: `DID ${selector} ${during(daysOf(shift(period, grain, -1), grain))}`,
    first: `FIRST ${selector} ${during(daysOf(period, grain))}`,
  });
  const series = await Promise.all(
    stages.map(async ({ name, of }): Promise<Series> => {
      const conditions = periods.map(factsOf).map(of);
      const contactsAt = (i: number) => ({
        condition: allOf([conditions[i] ?? 'FALSE', ...among.ofContact]),
        title: `${events.label} ${inPeriod(periods[i] ?? range.from, grain)}: ${name}`,
      });
      return { name, values: await countEach(ask, conditions, among.ofContact), contactsAt };
    }),
  );
  if (series.every(({ values }) => values.every((value) => value === '0'))) return nothingFits;

  const isOver = (period: string) => daysOf(period, grain).to <= extent.to && daysOf(period, grain).to < extent.today;
  const lastOver = periods.findLast(isOver);
  const remarks = [
    lastOver !== periods.at(-1) && `The events do not reach to the end of the last ${grain}, so too many seem to stay away in it.`,
    range.from < (periods[0] ?? '') && `These are the latest ${maxPeriods} ${grain}s.`,
  ].filter(Boolean);
  return {
    conclusion: lastOver && conclusionOf(question, series, lastOver, periods.indexOf(lastOver)),
    picture: (
      <>
        <Chart label={title} x={periods.map((period) => periodLabel(period, grain))} series={series} view="bars" />
        {remarks.length > 0 && <p className="muted small">{remarks.join(' ')}</p>}
      </>
    ),
    sheet: {
      head: [grain === 'day' ? 'Day' : `First day of the ${grain}`, ...stages.map(({ name }) => name)],
      texts: 1,
      rows: periods.map((period, i) => [period, ...series.map(({ values }) => values[i] ?? null)]),
    },
  };
}

export function Lifecycle({ events: all, segments }: InsightProps) {
  const { params } = useParams();
  const events = usePicking(all)('event', usualEvent(all));
  const [{ days, instead }, periodField] = usePeriod(events.types, '12 months');
  const length = days ? lengthOf(days.range) : 0;
  const [grain, grainField] = useChoice('grain', 'By', grains, length <= 31 ? 'day' : length <= 120 ? 'week' : 'month');
  const [among, amongField] = useAmong(segments);
  const title = `New and returning contacts of ${events.label} ${grain.label}`;
  return (
    <InsightView
      title={title}
      question={days && { ...days, title, events, among, grain: grain.id }}
      draw={drawStages}
      instead={instead}
      filters={[among, events]}
      note={`New: their first such event that is kept. Stayed: they did it in the ${grain.id} before too. Came back: after a pause. Stayed away: they did it in the ${grain.id} before, and not in this one. Each ${grain.id} counts with all its days.`}
    >
      <Line label="Event">
        <EventsRow picked={events} />
      </Line>
      {amongField}
      <Line label="When">
        {periodField} {grainField}
        <Kept choices={{ chart: params.get('chart') ?? undefined }} />
      </Line>
    </InsightView>
  );
}
