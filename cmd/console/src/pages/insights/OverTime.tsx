import { Add, Remove } from '../../builder/rows/chips';
import { useZone } from '../../api';
import { useAmong } from './among';
import { lengthOf, type Range } from './calendar';
import { drawCourse } from './course';
import { EventsRow, changesOf, usePicking } from './events';
import { Kept, Line, inSentence, useChoice, useParams, usualEvent, type Changes, type InsightProps, type Some } from './form';
import { InsightView } from './InsightView';
import { isAdditive, measureChanges, useMeasuring } from './measure';
import { grains, usePeriod } from './period';
import { splitByFirst, useSplit } from './split';
import { drawSummary } from './summary';
import type { Metric } from './totals';

const letters = ['A', 'B', 'C', 'D'];
const maxPoints = 1000;

const overall = { id: 'all', label: 'in total', days: Infinity } as const;

const pasts = [
  { id: 'none', label: 'with no earlier time' },
  { id: 'before', label: 'with the time just before' },
  { id: 'year', label: 'with a year before' },
] as const;

const accumulations = [
  { id: 'each', label: 'each on its own' },
  { id: 'running', label: 'as a running total' },
] as const;

const combinations = [
  { id: 'each', label: 'each by itself' },
  { id: 'share', label: 'B as a percentage of A' },
] as const;

/** The first metric has the parameters event and measure, the second event2 and measure2. */
const keysOf = (index: number) => ({ events: `event${index ? index + 1 : ''}`, measure: `measure${index ? index + 1 : ''}` });

function changesFor(metrics: Metric[]): Changes {
  const changes = letters.flatMap((_, i) => {
    const [keys, metric] = [keysOf(i), metrics[i]];
    return Object.entries({ ...changesOf(keys.events, metric?.events.linked), ...measureChanges(keys.measure, metric?.measure) });
  });
  return Object.fromEntries(changes);
}

function useGrain(range: Range | undefined) {
  const days = range ? lengthOf(range) : 1;
  const [first = overall, ...others] = grains.filter((grain) => days / grain.days <= maxPoints);
  return useChoice('grain', 'By', [first, ...others, overall], days <= 62 ? 'day' : days <= 200 ? 'week' : 'month');
}

export function OverTime(props: InsightProps) {
  const zone = useZone();
  const { params, set } = useParams();
  const pick = usePicking(props.events);
  const measureOf = useMeasuring();
  const rowOf = (index: number) => {
    const events = pick(keysOf(index).events, usualEvent(props.events));
    const [measure, field] = measureOf(keysOf(index).measure, events);
    return { field, metric: { events, measure, label: `${events.label}: ${inSentence(measure.label)}` } };
  };
  const further = letters.flatMap((_, i) => (i > 0 && params.has(keysOf(i).events) ? [rowOf(i)] : []));
  const first = rowOf(0);
  const rows = [first, ...further];
  const metrics: Some<Metric> = [first.metric, ...further.map(({ metric }) => metric)];
  const types = metrics.flatMap(({ events }) => events.types);
  const [{ days, moving, instead }, periodField] = usePeriod(types);
  const [grain, grainField] = useGrain(days?.range);
  const byFirst = splitByFirst(first.metric.events);
  const haveOneFirst = metrics.every(({ events }) => splitByFirst(events).firstTime === byFirst.firstTime);
  const [split, splitField] = useSplit(types, props, haveOneFirst ? [byFirst] : []);
  const [among, amongField] = useAmong(props.segments);
  const [combination, combinationField] = useChoice('combine', 'Draw', combinations);
  const isShare = metrics.length === 2 && combination.id === 'share';
  const [past, pastField] = useChoice('past', 'Earlier time', pasts);
  const [accumulation, accumulationField] = useChoice('sums', 'Add up', accumulations);
  const mayLookBack = grain !== overall && !split && !isShare;
  const mayRun = grain !== overall && !isShare && metrics.every(({ measure }) => isAdditive(measure));
  const course = { past: mayLookBack ? past.id : 'none', isRunning: mayRun && accumulation.id === 'running' } as const;

  const subject = metrics.length === 1 ? first.metric.label : metrics.map(({ events }) => events.label).join(', ');
  const title = `${subject} ${grain.label}${course.isRunning ? ', added up' : ''}${split ? `, split by ${inSentence(split.label)}` : ''}`;
  const chart = params.get('chart') ?? undefined;
  return (
    <InsightView
      title={title}
      question={days && { ...days, ...course, title, metrics, among, split, isShare, grain: grain.id }}
      draw={(question, ask) =>
        question.grain === 'all' ? drawSummary(question, ask) : drawCourse({ ...question, grain: question.grain }, ask)
      }
      measured={days && { range: days.range, among, metrics }}
      moving={moving}
      instead={instead}
      filters={[among, ...metrics.map(({ events }) => events)]}
      note={`Days are those of ${zone}. A contact counts once in each number, so numbers of contacts do not add up.`}
    >
      {rows.map(({ metric, field }, i) => (
        <Line key={i} label={rows.length === 1 ? 'Event' : `Event ${letters[i]}`}>
          <EventsRow picked={metric.events}>
            {field}
            {rows.length > 1 && <Remove label="Remove this event" onPress={() => set(changesFor(metrics.toSpliced(i, 1)))} />}
          </EventsRow>
        </Line>
      ))}
      <Line label="Compare">
        {mayLookBack && pastField}
        {metrics.length === 2 && combinationField}
        {metrics.length < letters.length && <Add onPress={() => set(changesFor([...metrics, first.metric]))}>another event</Add>}
      </Line>
      {amongField}
      <Line label="Split by">{splitField}</Line>
      <Line label="When">
        {periodField} {grainField} {mayRun && accumulationField}
        <Kept choices={{ chart }} />
      </Line>
    </InsightView>
  );
}
