import { textOf, useZone, type Answer } from '../../api';
import { formatNumber } from '../../ui';
import { Heatmap } from '../../ui/charts';
import { InsightView, NoEvents, eventOptions, missingValue, named, useAmong, useChoice, usePeriod, where, type InsightProps } from './form';

const weekdays = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];
const hours = Array.from({ length: 24 }, (_, hour) => String(hour));

const measures = [
  { id: 'events', label: 'Events', value: 'count(*)' },
  { id: 'contacts', label: 'Contacts', value: 'count(DISTINCT contact)' },
] as const;

const short = new Intl.NumberFormat('en', { notation: 'compact' });

/** 24 columns leave room for three digits. */
function Count({ count }: { count: string }) {
  if (count.length <= 3) return count;
  return (
    <>
      <span aria-hidden>{short.format(Number(count))}</span>
      <span className="unseen">{formatNumber(count)}</span>
    </>
  );
}

function Week({ answer }: { answer: Answer }) {
  if (answer.rows.length === 0) return <NoEvents />;
  const counts = new Map(answer.rows.map(([weekday, hour, count]) => [`${textOf(weekday)} ${textOf(hour)}`, textOf(count)]));
  const missing = missingValue(answer);
  const rows = weekdays.map((label, i) => ({
    label,
    cells: hours.map((hour) => {
      const count = counts.get(`${i + 1} ${hour}`) ?? missing;
      if (count === null) return { value: null, text: '–' };
      return { value: Number(count), text: <Count count={count} />, title: `${label} ${hour}:00 to ${hour}:59: ${formatNumber(count)}` };
    }),
  }));
  return <Heatmap label="Hours of the week" corner="Hour" columns={hours} rows={rows} />;
}

export function Hours({ events, segments }: InsightProps) {
  const zone = useZone();
  const [event, eventField] = useChoice('event', 'Event', eventOptions(events), named(events, /visit|view/i, /open|click/i)?.name);
  const [measure, measureField] = useChoice('measure', 'Show', measures);
  const [{ window }, periodField] = usePeriod();
  const [segment, segmentField] = useAmong(segments);
  const conditions = [window ? `time${window}` : 'time <= now()', ...segment];
  return (
    <InsightView
      title={`${event.label}: ${measure.id} by weekday and hour`}
      fields={[eventField, measureField, periodField, segmentField]}
      statements={[`SELECT weekday(time), hour(time), ${measure.value}\nFROM ${event.quoted}${where(conditions)}\nGROUP BY 1, 2`]}
      draw={([answer]) => answer && <Week answer={answer} />}
      note={`Hours are those of ${zone}.`}
    />
  );
}
