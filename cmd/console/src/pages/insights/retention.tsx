// The numbers and the triangle of cohorts.
import { quoteText, textOf } from '../../api';
import { ContactsLink, formatCount, formatNumber, formatShare } from '../../ui';
import { Heatmap, type HeatCell } from '../../ui/charts';
import { daysOf, inPeriod, later, overlap, periodLabel, periodsIn, shift, type Grain, type Range } from './calendar';
import { selectorOf, type Picked } from './events';
import { inSentence } from './form';
import { Contacts, nothingFits, type Drawn } from './InsightView';
import { aggregateOf, type Measure } from './measure';
import type { Extent } from './period';
import { allOf, countContacts, countEach, during, missingValue, overEvents, where, type Ask } from './statement';
import { runningSums } from './sums';
import { numberIn, type Frame } from './totals';

interface Question extends Frame {
  extent: Extent;
  /** The instant at which a contact starts. It is the time of the first of some events, if there is a selector. */
  start: { ofContact: string; ofEvent: string; label: string; selector?: string };
  then: Picked;
  grain: Grain;
  showsCounts: boolean;
  /** With it, a cell has its sum since the start, for each contact of the cohort. */
  measure: Measure | undefined;
}

const maxCohorts = 60;
const maxAges = 37;

interface Return {
  period: string;
  count: string | null;
  /** The sum of the measure from the start to the end of the period. */
  sum: string | null;
  /** The events reach to the end of the period. */
  isOver: boolean;
}

interface Cohort {
  period: string;
  size: string;
  returns: Return[];
}

interface Cohorts {
  cohorts: Cohort[];
  /** The caller's minimum hides whole cohorts. */
  lacksSome: boolean;
}

async function cohortsOf({ start, then, grain, among, extent, measure }: Question, ask: Ask, range: Range): Promise<Cohorts> {
  const periodOf = (time: string) => `date_trunc('${grain}', ${time})`;
  const began = (time: string) => `${time} >= ${quoteText(range.from)} AND ${time} < ${quoteText(shift(range.to, 'day', 1))}`;
  const [sizes, active] = await Promise.all([
    ask(
      `SELECT ${periodOf(start.ofContact)}, count(*)\nFROM contacts${where([began(start.ofContact), ...among.ofContact])}\nGROUP BY 1 ORDER BY 1`,
    ),
    ask(
      overEvents({
        events: then,
        conditions: [
          began(start.ofEvent),
          `time >= ${start.ofEvent}`,
          `time < ${quoteText(shift(periodsIn(range, grain).at(-1) ?? range.to, grain, maxAges))}`,
          ...among.ofEvent,
        ],
        groups: [periodOf(start.ofEvent), periodOf('time')],
        aggregates: (column) => [countContacts(column), ...(measure ? [aggregateOf(measure, column)] : [])],
      }),
    ),
  ]);
  const cells = new Map(
    active.rows.map(([cohort, period, count, value]) => [
      `${textOf(cohort)} ${textOf(period)}`,
      { count: numberIn(count), value: numberIn(value) ?? '0' },
    ]),
  );
  const missing = { count: missingValue(active), value: missingValue(active) };
  const cohorts = sizes.rows.map((row) => {
    const cohort = textOf(row[0]);
    const periods = periodsIn({ from: cohort, to: later(extent.to, cohort) }, grain).slice(0, maxAges);
    const found = periods.map((period) => cells.get(`${cohort} ${period}`) ?? missing);
    const sums = runningSums(found.map(({ value }) => value));
    const returns = periods.map((period, age) => ({
      period,
      count: found[age]?.count ?? null,
      sum: sums[age] ?? null,
      isOver: daysOf(period, grain).to <= extent.to && daysOf(period, grain).to < extent.today,
    }));
    return { period: cohort, size: textOf(row[1]), returns };
  });
  // The server warns of the minimum also where it has left nothing out, so the total decides.
  const [total] = missingValue(sizes) === null ? await countEach(ask, [began(start.ofContact)], among.ofContact) : [];
  return { cohorts, lacksSome: total !== undefined && Number(total) !== cohorts.reduce((sum, { size }) => sum + Number(size), 0) };
}

const amountText = (amount: number) => (Number.isNaN(amount) ? '–' : formatNumber(amount.toFixed(2)));

/**
 * The share that came back at an age, or the sum for each contact, of all cohorts for which that period is over. It is NaN without such
 * cohorts. It is null if a part of it is hidden: the hidden numbers are the smallest, so the average of the rest would be too high.
 */
function averageAt({ measure }: Question, { cohorts, lacksSome }: Cohorts, age: number): number | null {
  const field = measure ? 'sum' : 'count';
  const known = cohorts.filter(({ returns }) => returns[age]?.isOver);
  if (lacksSome || known.some(({ returns }) => returns[age]?.[field] === null)) return null;
  const sum = (of: (cohort: Cohort) => unknown) => known.reduce((total, cohort) => total + Number(of(cohort)), 0);
  return sum(({ returns }) => returns[age]?.[field]) / sum(({ size }) => size);
}

function conclusionOf(question: Question, cohorts: Cohorts): string | undefined {
  const { then, grain, measure } = question;
  const [next, third] = [averageAt(question, cohorts, 1), averageAt(question, cohorts, 3) ?? NaN];
  if (next === null) return undefined;
  if (Number.isNaN(next)) return `No cohort has had a whole ${grain} after its first yet.`;
  const afterwards = Number.isNaN(third) ? '' : `, and ${(measure ? amountText : formatShare)(third)} three ${grain}s later`;
  if (measure) return `On average, the ${inSentence(measure.label)} per contact is ${amountText(next)} one ${grain} later${afterwards}.`;
  return `On average, ${formatShare(next)} of a cohort did ${then.label} in the next ${grain}${afterwards}.`;
}

export async function drawRetention(question: Question, ask: Ask): Promise<Drawn> {
  const { start, then, grain, among, showsCounts, measure } = question;
  const range = { ...question.range, from: later(question.range.from, periodsIn(question.range, grain, maxCohorts)[0] ?? '') };
  const found = await cohortsOf(question, ask, range);
  const { cohorts } = found;
  if (cohorts.length === 0) return nothingFits;

  const rows = cohorts.map(({ period: cohort, size, returns }) => {
    const began = `${start.selector ? `FIRST ${start.selector}` : start.ofContact} ${during(overlap(range, daysOf(cohort, grain)))}`;
    const title = `${start.label} ${inPeriod(cohort, grain)}`;
    const cells = returns.map(({ period, count, sum, isOver }, age): HeatCell => {
      if (measure && sum !== null) {
        const each = Number(sum) / Number(size);
        return { value: Math.max(0, each), text: `${amountText(each)}${isOver ? '' : '*'}`, title: `${formatNumber(sum)} in all` };
      }
      if (measure || count === null) return { value: null, text: '–' };
      const share = Number(count) / Number(size);
      const text = `${showsCounts ? formatNumber(count) : formatShare(share)}${isOver ? '' : '*'}`;
      // In the first period, what came before the start does not count.
      const window =
        age === 0 ? `DURING ${start.ofContact} TO ${quoteText(`${shift(period, grain, 1)} 00:00`)}` : during(daysOf(period, grain));
      const condition = allOf([began, `DID ${selectorOf(then)} ${window}`, ...among.ofContact]);
      const link = { condition, title: `${title}, then ${then.label} ${inPeriod(period, grain)}` };
      return {
        value: share,
        text: count === '0' ? text : <ContactsLink {...link}>{text}</ContactsLink>,
        title: `${formatCount(count, 'contact')} ${inPeriod(period, grain)}`,
      };
    });
    const members = <Contacts count={size} condition={allOf([began, ...among.ofContact])} title={title} />;
    return { label: periodLabel(cohort, grain), cells: [{ value: null, text: members, look: 'total' } as const, ...cells] };
  });
  const ages = cohorts[0]?.returns.map((_, age) => (age === 0 ? `Same ${grain}` : `+${age}`)) ?? [];
  const averages = ages.map((_, age): HeatCell => ({
    value: null,
    text: (measure ? amountText : formatShare)(averageAt(question, found, age) ?? NaN),
    look: 'total',
  }));
  // The first period is often everybody, and would leave all others pale.
  const max = Math.max(0, ...rows.flatMap(({ cells }) => cells.slice(2).map(({ value }) => value ?? 0))) || 1;
  const remarks = [
    cohorts.some(({ returns }) => returns.some(({ isOver }) => !isOver)) &&
      `* The events end within this ${grain}, so it is left out of the average.`,
    ages.some((_, age) => averageAt(question, found, age) === null) &&
      'There is no average where small numbers are hidden, since that of the rest would be too high.',
    range.from > question.range.from && `These are the latest ${maxCohorts} cohorts.`,
  ];
  const inSheet = (cell: Return | undefined, size: string) => {
    const value = (measure ? cell?.sum : cell?.count) ?? null;
    return showsCounts || value === null ? value : (((measure ? 1 : 100) * Number(value)) / Number(size)).toFixed(2);
  };
  const unit = measure ? 'Per contact up to' : showsCounts ? 'Contacts in' : '% in';
  return {
    conclusion: conclusionOf(question, found),
    picture: (
      <>
        <Heatmap
          label="Cohorts"
          corner="Cohort"
          columns={['Contacts', ...ages]}
          rows={[...rows, { label: 'Average', cells: [{ value: null, text: '' }, ...averages] }]}
          max={max}
        />
        {remarks.some(Boolean) && <p className="muted small">{remarks.filter(Boolean).join(' ')}</p>}
      </>
    ),
    sheet: {
      head: ['Cohort', 'Contacts', ...ages.map((_, age) => `${unit} ${grain} ${age}`)],
      texts: 1,
      rows: cohorts.map(({ period, size, returns }) => [period, size, ...ages.map((_, age) => inSheet(returns[age], size))]),
    },
  };
}
