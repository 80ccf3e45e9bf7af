// A trend with periods.
import { textOf } from '../../api';
import { formatCount, formatShare } from '../../ui';
import { maxSeries, type Series } from '../../ui/charts';
import { daysOf, inPeriod, inRange, lengthOf, overlap, periodLabel, periodsIn, rangeBefore, shift, type Grain } from './calendar';
import { Chart } from './Chart';
import { nothingFits, type Drawn } from './InsightView';
import { isAdditive, startsAtZero } from './measure';
import type { Extent } from './period';
import { partWithout, whole, type Part } from './split';
import type { Ask } from './statement';
import { Others, groupsOf, leaderInWords, percentage, shareLabel, totalCell, totalsInWords, valueText } from './summary';
import type { GroupRow, Summary } from './summary';
import { runningSums } from './sums';
import { absent, breakdownOf, contactsOf, numberIn, statementOf, totalOf, type Metric, type Total } from './totals';

interface Course extends Summary {
  grain: Grain;
  extent: Extent;
  /** The earlier time that is drawn too. */
  past: 'none' | 'before' | 'year';
  /** Each period has the sum of itself and all before it. */
  isRunning: boolean;
}

/** One metric of one part. */
interface Line {
  metric: Metric;
  part: Part;
  total: Total;
  values: (string | null)[];
}

/** The groups with the greatest first metric, as many as there are colours for. The last part stands for the `others`. */
async function partsOf(question: Course, ask: Ask): Promise<{ parts: Part[]; others: GroupRow[]; isCut: boolean }> {
  const { metrics, split, isShare } = question;
  if (!split) return { parts: [whole], others: [], isCut: false };
  const breakdowns = await Promise.all(metrics.map((metric) => breakdownOf(ask, metric, question, split)));
  const groups = groupsOf(split, breakdowns);
  const room = Math.floor(maxSeries / (isShare ? 1 : metrics.length));
  const drawn = groups.slice(0, groups.length > room ? room - 1 : room);
  const others = groups.slice(drawn.length);
  const rest =
    others.length > 0
      ? [
          partWithout(
            split,
            drawn.map(({ value }) => value),
          ),
        ]
      : [];
  return { parts: [...drawn.map(({ part }) => part), ...rest], others, isCut: breakdowns.some(({ isCut }) => isCut) };
}

async function lineOf(question: Course, ask: Ask, metric: Metric, part: Part, periods: string[]): Promise<Line> {
  const [total, answer] = await Promise.all([
    totalOf(ask, metric, question, part),
    ask(statementOf(metric, question, part, [`date_trunc('${question.grain}', time)`])),
  ]);
  const values = new Map(answer.rows.map(([period, value]) => [textOf(period), numberIn(value)]));
  return { metric, part, total, values: periods.map((period) => values.get(period) ?? absent(metric.measure, answer)) };
}

/** Compares with the earlier time or as many days just before, if the events reach back so far. A few days with an unfinished one would always look worse. */
async function changeInWords(question: Course, ask: Ask, [total]: Total[]): Promise<string> {
  const { range, extent, metrics } = question;
  const days = lengthOf(range);
  const before = pastOf(question)?.range ?? { from: shift(range.from, 'day', -days), to: shift(range.from, 'day', -1) };
  const isComparable = before.from >= extent.from && before.from >= extent.kept && (days >= 28 || range.to < extent.today);
  if (metrics.length > 1 || !isComparable) return '';
  const earlier = Number((await totalOf(ask, metrics[0], { ...question, range: before })).value);
  if (!(earlier > 0) || typeof total?.value !== 'string') return '';
  const change = Number(total.value) / earlier - 1;
  const words = change === 0 ? 'the same as' : `${formatShare(Math.abs(change))} ${change > 0 ? 'more' : 'less'} than`;
  return `, ${words} ${question.past === 'none' ? `in the ${formatCount(days, 'day')} before` : inRange(before)}`;
}

function peakInWords({ values }: Series, periods: string[], grain: Grain, unit: string): string {
  const highest = Math.max(...values.map((value) => (value === null ? -Infinity : Number(value))));
  const at = values.findIndex((value) => value !== null && Number(value) === highest);
  const period = periods[at];
  if (period === undefined || periods.length < 2) return '';
  return ` It was highest ${inPeriod(period, grain)}, with ${valueText(String(values[at]))}${unit}.`;
}

/** Says which periods at the ends lack some of their days, since these look like a rise or a fall. */
function cutInWords({ range, extent, grain }: Course, periods: string[]): string {
  const [first = range.from, last = range.to] = [periods[0], periods.at(-1)];
  const begins = first < range.from && `The first ${grain} counts only from ${periodLabel(range.from, 'day')}.`;
  const isOpen = range.to === extent.today && `The last ${grain} is not over yet.`;
  const ends = isOpen || (daysOf(last, grain).to > range.to && `The last ${grain} counts only up to ${periodLabel(range.to, 'day')}.`);
  return [begins, ends].filter(Boolean).join(' ');
}

/** A year of days is 52 weeks, so that a Monday meets a Monday. */
const periodsOfYear: Record<Grain, number> = { day: 364, week: 52, month: 12, quarter: 4, year: 1 };

/** The same question about the earlier time that it is compared with. */
function pastOf(question: Course): Course | undefined {
  const { past, range, grain } = question;
  if (past === 'none') return undefined;
  return { ...question, range: rangeBefore(range, grain, past === 'year' ? periodsOfYear[grain] : periodsIn(range, grain).length) };
}

function seriesOf(question: Course, { metric, part, total, values }: Line): Series {
  const { metrics, split, range, grain, isRunning } = question;
  const periods = periodsIn(range, grain);
  const contactsAt = (i: number) =>
    contactsOf(metric.events, { ...question, range: overlap(range, daysOf(periods[i] ?? '', grain)) }, part);
  return {
    name: !split ? metric.label : metrics.length > 1 ? `${metric.label}, ${part.label}` : part.label,
    values: isRunning ? runningSums(values) : values,
    total: totalCell(metric, question, part, total),
    contactsAt: metric.measure.kind === 'contacts' ? contactsAt : undefined,
  };
}

/** A period from before the first event that is kept is unknown, and not 0. */
async function pastSeriesOf(past: Course, ask: Ask, metric: Metric): Promise<Series> {
  const { range, grain, extent } = past;
  const periods = periodsIn(range, grain);
  const series = seriesOf(past, await lineOf(past, ask, metric, whole, periods));
  const values = periods.map((period, i) => (daysOf(period, grain).to < extent.from ? null : (series.values[i] ?? null)));
  return { ...series, name: `${metric.label} ${inRange(range)}`, values };
}

export async function drawCourse(question: Course, ask: Ask): Promise<Drawn> {
  const { metrics, range, grain, split, isShare, title } = question;
  const periods = periodsIn(range, grain);
  const [totals, { parts, others, isCut }] = await Promise.all([
    Promise.all(metrics.map((metric) => totalOf(ask, metric, question))),
    partsOf(question, ask),
  ]);
  if (totals.every(({ contacts }) => contacts === '0') || parts.length === 0) return nothingFits;
  const past = pastOf(question);
  const [linesOfParts, pastSeries, change] = await Promise.all([
    Promise.all(parts.map((part) => Promise.all(metrics.map((metric) => lineOf(question, ask, metric, part, periods))))),
    Promise.all(past ? metrics.map((metric) => pastSeriesOf(past, ask, metric)) : []),
    changeInWords(question, ask, totals),
  ]);

  const shareOf = ([a, b]: Line[]): Series => {
    const total = percentage(b?.total.value, a?.total.value);
    const values = periods.map((_, i) => percentage(b?.values[i], a?.values[i]));
    return { name: a?.part.label || shareLabel, values, total: total === null ? '–' : `${total} %` };
  };
  const series = isShare ? linesOfParts.map(shareOf) : [...linesOfParts.flat().map((line) => seriesOf(question, line)), ...pastSeries];
  const [{ measure }] = metrics;
  const leader = linesOfParts[0]?.[0];
  const only = series.length === 1 ? series[0] : undefined;
  const peak = only && !question.isRunning ? peakInWords(only, periods, grain, isShare ? ' %' : '') : '';
  const lead = !only && split && leader && metrics.length === 1 ? ` ${leaderInWords(question, leader.part, leader.total, totals[0])}` : '';
  const remark = cutInWords(question, periods);
  return {
    conclusion: `${totalsInWords(question, totals)}${change}.${peak}${lead}`,
    picture: (
      <>
        <Chart
          label={title}
          x={periods.map((period) => periodLabel(period, grain))}
          series={series}
          stacked={metrics.length === 1 && !past && isAdditive(measure)}
          view={only && !isShare && startsAtZero(measure) && periods.length <= 36 ? 'bars' : 'lines'}
        />
        {remark && <p className="muted small">{remark}</p>}
        {others.length > 0 && <Others question={question} groups={others} isCut={isCut} />}
      </>
    ),
    sheet: {
      head: [grain === 'day' ? 'Day' : `First day of the ${grain}`, ...series.map(({ name }) => name)],
      texts: 1,
      rows: periods.map((period, i) => [period, ...series.map(({ values }) => values[i] ?? null)]),
    },
  };
}
