import { Empty, Loaded, Loading, formatCount, type Option } from '../../ui';
import { useAmong } from './among';
import { EventsRow, usePicking } from './events';
import { Line, useChoice, usualEvent, type InsightProps, type Some } from './form';
import { useGroups } from './groups';
import { InsightView } from './InsightView';
import { useMeasuring } from './measure';
import { drawOutcome } from './outcome';
import { usePeriod } from './period';
import { useStarts } from './start';
import { during } from './statement';

const spanOf = (days: number) => ({ id: String(days), label: `within ${formatCount(days, 'day')}`, days });
const spans: Some<Option & { days: number }> = [spanOf(1), ...[2, 3, 4, 5, 7, 14, 30, 60, 90].map(spanOf)];

const measures = ['contacts', 'events', 'sum'];
const measureWords = { contacts: 'Share who did it', events: 'Events per contact', sum: 'Total per contact of' };

export function Experiment(props: InsightProps) {
  const [{ days, instead }, periodField] = usePeriod(props.events, '30');
  const window = days && during(days.range);
  const { pair, campaign, asked, filters, fields } = useGroups(props, window);
  const { instants, usesPeriod, isAsking, lacksDay, field: startField } = useStarts(props, pair, window ?? '');
  const [span, spanField] = useChoice('days', 'Within', spans, '3');
  const goal = usePicking(props.events)('event', usualEvent(props.events));
  const [measure, measureField] = useMeasuring(measures, measureWords)('measure', goal);
  const [among, amongField] = useAmong(props.segments);

  const design = window && pair && !isAsking && !lacksDay ? { pair, instants, days: span.days, window, goal, measure, among } : undefined;
  const lacking = pair ? (
    <Empty title="When did the experiment begin?">Choose the day.</Empty>
  ) : (
    <Empty title="There are no two groups to compare">Choose a longer period, or something else in which the groups differ.</Empty>
  );
  const waiting = asked.pending || asked.error ? <Loaded remote={asked}>{() => null}</Loaded> : isAsking ? <Loading /> : lacking;
  const counting = instants
    ? `The goal counts only in the ${formatCount(span.days, 'day')} after each contact's own start, such as their first mail of the period.`
    : 'The goal counts anywhere in the period.';
  return (
    <InsightView
      title={pair ? `${pair[1].label} against ${pair[0].label}${campaign ? ` of ${campaign}` : ''}, by ${goal.label}` : 'Experiment'}
      question={design}
      draw={drawOutcome}
      measured={
        days && { range: { ...days.range, to: instants ? days.extent.today : days.range.to }, among, metrics: [{ events: goal, measure }] }
      }
      instead={window ? waiting : instead}
      filters={[among, goal, ...filters]}
      note={`${counting} Contacts in both groups count in neither. A difference shows an effect only if the groups were drawn at random, and if you look once, at the end.`}
    >
      {fields}
      <Line label="Goal">
        <EventsRow picked={goal}>{measureField}</EventsRow>
      </Line>
      <Line label="Count after">
        {instants && spanField} {startField ?? 'after each contact came into their group'}
      </Line>
      {amongField}
      {(usesPeriod || !window) && <Line label="When">{periodField}</Line>}
    </InsightView>
  );
}
