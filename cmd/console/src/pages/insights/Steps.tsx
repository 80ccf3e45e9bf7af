import { quoteName } from '../../api';
import type * as draft from '../../builder/model/draft';
import { Add, Remove } from '../../builder/rows/chips';
import { useNames } from '../../ui';
import { useAmong } from './among';
import { EventsRow, changesOf, usePicking, type Picked } from './events';
import { Kept, Line, named, purchaseNames, useChoice, useParams, type EventType, type InsightProps, type Some } from './form';
import { drawFunnels } from './funnels';
import { InsightView } from './InsightView';
import { usePeriod } from './period';
import { useSplit, type Split } from './split';

const keys = Array.from({ length: 8 }, (_, i) => `step${i + 1}`);

const gaps = [
  { id: '10m', label: 'within 10 minutes' },
  { id: '30m', label: 'within 30 minutes' },
  { id: '1h', label: 'within 1 hour' },
  { id: '4h', label: 'within 4 hours' },
  { id: '1d', label: 'within 1 day' },
  ...[2, 3, 5, 7, 14, 30, 60, 90].map((days) => ({ id: `${days}d`, label: `within ${days} days` })),
  { id: 'any', label: 'at any later time' },
] as const;

const origins = [
  { id: 'before', label: 'of the step before' },
  { id: 'first', label: 'of the first step' },
] as const;

const views = [
  { id: 'steps', label: 'the steps' },
  { id: 'times', label: 'the steps and the time to convert' },
] as const;

const byTime = (['day', 'week', 'month'] as const).map((grain): Split => {
  const label = { day: 'Day', week: 'Week', month: 'Month' }[grain];
  return { id: `by ${grain}`, label: `${label} of the first step`, type: 'DATE', grain, ofEvent: `date_trunc('${grain}', time)` };
});

/** From looking to buying, if the names tell these steps, and else the first two types of events. */
function usualSteps(events: Some<EventType>): string[] {
  const journey = [
    named(events, /visit|view|page/i),
    named(events, /cart|basket/i),
    named(events, /checkout/i),
    named(events, ...purchaseNames),
  ];
  const found = [...new Set(journey.flatMap((event) => event?.name ?? []))];
  return found.length >= 2 ? found : [events[0].name, (events[1] ?? events[0]).name];
}

function useSteps(events: Some<EventType>): Some<Picked> {
  const { params } = useParams();
  const pick = usePicking(events);
  // A link may also have the types of all steps in one parameter, with line breaks between them.
  const usual = params.get('steps')?.split('\n') ?? usualSteps(events);
  const count = Number(params.get('length')) || usual.length;
  const stepAt = (i: number) => pick(`step${i + 1}`, usual[i] ?? events[0].name);
  return [stepAt(0), ...keys.slice(1, Math.max(2, count)).map((_, i) => stepAt(i + 1))];
}

export function Steps(props: InsightProps) {
  const [{ set }, names] = [useParams(), useNames()];
  const steps = useSteps(props.events);
  const [gap, gapField] = useChoice('gap', 'Each step', gaps, '7d');
  const [origin, originField] = useChoice('origin', 'Counted from', origins);
  const [{ days, moving, instead }, periodField] = usePeriod(steps.flatMap(({ types }) => types));
  const [split, splitField] = useSplit(steps[0].types, props, byTime);
  const [among, amongField] = useAmong(props.segments);

  const [view, viewField] = useChoice('show', 'Show', views);
  // With the type of a step, the funnel's numbers would not be those of the contacts that they lead to.
  const excludable = props.events.filter((event) => !steps.some(({ types }) => types.includes(event)));
  const [{ without }, withoutField] = useChoice('without', 'In between', [
    { id: '*', label: 'whatever came between', without: undefined },
    ...excludable.map(({ name }) => ({ id: quoteName(name), label: `with no ${names.event(name)} between`, without: name })),
  ]);

  const drafts = steps.map((step) => step.linked);
  const change = (to: draft.Events[]) =>
    set({ length: String(to.length), ...Object.fromEntries(keys.flatMap((key, i) => Object.entries(changesOf(key, to[i])))) });
  const limit = gap.id === 'any' ? undefined : { length: gap.id, isOverall: origin.id === 'first' };
  const overlaps = split && split.ofContact === undefined ? ' A contact whose first steps have several values counts in each of them.' : '';
  return (
    <InsightView
      title={`From ${steps[0].label} to ${steps.at(-1)?.label}${without === undefined ? '' : `, without ${names.event(without)}`}`}
      question={days && { range: days.range, steps, limit, without, split, among, showsTimes: view.id === 'times' }}
      draw={drawFunnels}
      moving={moving}
      instead={instead}
      filters={[among, ...steps]}
      note={`A contact counts once in a step, with their attempt that came furthest. All steps lie in the period.${overlaps}`}
    >
      {steps.map((step, i) => (
        <Line key={i} label={`Step ${i + 1}`}>
          <EventsRow
            picked={step}
            earlier={drafts.slice(0, i).filter(({ names }) => !names.some((name) => step.draft.names.includes(name)))}
          >
            {steps.length > 2 && <Remove label="Remove this step" onPress={() => change(drafts.toSpliced(i, 1))} />}
          </EventsRow>
        </Line>
      ))}
      <Line label="Each step">
        {gapField} {limit && originField} {excludable.length > 0 && withoutField}
        {steps.length < keys.length && <Add onPress={() => change([...drafts, ...drafts.slice(-1)])}>another step</Add>}
        <Kept choices={{ length: String(steps.length) }} />
      </Line>
      {amongField}
      <Line label="Split by">{splitField}</Line>
      <Line label="When">{periodField}</Line>
      <Line label="Show">{viewField}</Line>
    </InsightView>
  );
}
