import { quoteName, useZone } from '../../api';
import { useNames } from '../../ui';
import { useAmong } from './among';
import { lengthOf } from './calendar';
import { EventsRow, selectorOf, usePicking } from './events';
import { Line, useChoice, useParams, usualEvent, type InsightProps } from './form';
import { InsightView } from './InsightView';
import { useMeasuring } from './measure';
import { grains, usePeriod } from './period';
import { drawRetention } from './retention';

const cells = [
  { id: 'share', label: 'as a percentage' },
  { id: 'count', label: 'as a number of contacts' },
  { id: 'value', label: 'added up per contact' },
] as const;

/** A link may say the period and the grain in one parameter. */
const spans = new Map([
  ['12 months', ['12 months', 'month']],
  ['24 months', ['24 months', 'month']],
  ['12 weeks', ['12 weeks', 'week']],
  ['14 days', ['14', 'day']],
]);

export function Cohorts({ events, attributes, segments }: InsightProps) {
  const zone = useZone();
  const names = useNames();
  const { params } = useParams();
  const pick = usePicking(events);
  const firstEvent = { id: 'first', label: 'Their first', attribute: undefined };
  const dates = attributes
    .filter(({ type }) => type === 'TIMESTAMP' || type === 'DATE')
    .map(({ name }) => ({ id: `attribute ${name}`, label: `Their ${names.attribute(name)}`, attribute: quoteName(name) }));
  const created = { id: 'created', label: 'When the contact was added', attribute: 'created_at' };
  const [{ attribute, label }, startField] = useChoice('start', 'Cohorts by', [firstEvent, created, ...dates]);
  // A link may name the type in the parameter start too.
  const first = pick('first', /^first (.*)/.exec(params.get('start') ?? '')?.[1] ?? usualEvent(events));
  const then = pick('event', usualEvent(events));
  const [usualPeriod = '12 months', usualGrain] = spans.get(params.get('span') ?? '') ?? [];
  const [{ days, instead }, periodField] = usePeriod([...(attribute ? [] : first.types), ...then.types], usualPeriod);
  const length = days ? lengthOf(days.range) : 0;
  const [grain, grainField] = useChoice('grain', 'By', grains, usualGrain ?? (length <= 21 ? 'day' : length <= 120 ? 'week' : 'month'));
  const [cell, cellField] = useChoice('cells', 'Show', cells);
  const [measure, measureField] = useMeasuring(['sum', 'events'])('measure', then);
  const valued = cell.id === 'value' ? measure : undefined;
  const [among, amongField] = useAmong(segments);

  const firstTime = `first(${selectorOf(first)}).time`;
  const start = attribute
    ? { ofContact: attribute, ofEvent: `contact.${attribute}`, label }
    : { ofContact: firstTime, ofEvent: firstTime, label: `First ${first.label}`, selector: selectorOf(first) };
  return (
    <InsightView
      title={`${start.label}, and then ${then.label}, ${grain.label}`}
      question={days && { ...days, start, then, among, grain: grain.id, showsCounts: cell.id === 'count', measure: valued }}
      draw={drawRetention}
      measured={days && valued && { range: { ...days.range, to: days.extent.today }, among, metrics: [{ events: then, measure: valued }] }}
      instead={instead}
      filters={[among, then, ...(attribute ? [] : [first])]}
      note={`A cohort is the contacts who started in one ${grain.id}. A cell has ${valued ? 'what they have come to, on average,' : 'those of them who did it'} so many ${grain.id}s later. Days are those of ${zone}.`}
    >
      <Line label="Start">
        {startField} {!attribute && <EventsRow picked={first} />}
      </Line>
      <Line label="Then did">
        <EventsRow picked={then} />
      </Line>
      <Line label="Show">
        {cellField} {valued && measureField}
      </Line>
      {amongField}
      <Line label="Started">
        {periodField} {grainField}
      </Line>
    </InsightView>
  );
}
