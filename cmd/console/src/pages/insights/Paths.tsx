// What contacts do after an event, or before it, step by step.
import { quoteName } from '../../api';
import { useNames } from '../../ui';
import { useAmong } from './among';
import { EventsRow, usePicking } from './events';
import { Kept, Line, named, useChoice, useParams, type InsightProps } from './form';
import { InsightView } from './InsightView';
import { usePeriod } from './period';
import { drawPaths } from './turns';

const directions = [
  { id: 'after', label: 'what came after' },
  { id: 'before', label: 'what came before' },
] as const;

const gaps = [
  { id: '30m', label: 'within 30 minutes' },
  { id: '1h', label: 'within 1 hour' },
  { id: '1d', label: 'within 1 day' },
  ...[7, 30, 90].map((days) => ({ id: `${days}d`, label: `within ${days} days` })),
] as const;

export function Paths({ events: all, segments }: InsightProps) {
  const [names, { params, set }] = [useNames(), useParams()];
  const start = usePicking(all)('event', (named(all, /^(page_?)?(view|visit)/i, /sign.?up/i) ?? all[0]).name);
  const [direction, directionField] = useChoice('direction', 'Direction', directions);
  const [gap, gapField] = useChoice('gap', 'Each step', gaps, '7d');
  const ofProperties = all.flatMap(({ name: event, properties }) =>
    properties
      .filter(({ type }) => type === 'TEXT')
      .map(({ name }) => ({
        id: `${quoteName(event)}.${quoteName(name)}`,
        label: `${names.event(event)} by ${names.property(event, name)}`,
        of: { event, property: name },
      })),
  );
  const [steps, stepsField] = useChoice('steps', 'Steps are', [{ id: '*', label: 'Anything they did', of: undefined }, ...ofProperties]);
  const [{ days, moving, instead }, periodField] = usePeriod(start.types);
  const [among, amongField] = useAmong(segments);
  const path = params.get('path') ?? undefined;
  const isAfter = direction.id === 'after';
  const question = days && {
    range: days.range,
    among,
    start,
    isAfter,
    gap: gap.id,
    by: steps.of,
    kinds: all.filter(({ own }) => own).map(({ name }) => ({ name, label: names.event(name) })),
    path: path?.split('\n') ?? [],
  };
  return (
    <InsightView
      title={`What contacts did ${direction.id} ${start.label}`}
      question={question}
      draw={(asked, ask) => drawPaths(asked, ask, (chosen) => set({ path: chosen.join('\n') }))}
      moving={moving}
      instead={instead}
      filters={[among, start]}
      note={`A contact has one path, from their ${isAfter ? 'first' : 'last'} such event of the period. ${steps.of ? '' : 'Repeats of a kind are passed over. '}Of events at one instant, one counts. Click a step to follow it.`}
    >
      <Line label="Event">
        <EventsRow picked={start}>{directionField}</EventsRow>
      </Line>
      <Line label="Steps">
        {stepsField} each {gapField}
        <Kept choices={{ path }} />
      </Line>
      {amongField}
      <Line label="When">{periodField}</Line>
    </InsightView>
  );
}
