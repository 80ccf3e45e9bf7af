import { textOf, useZone } from '../../api';
import { ContactsLink, formatNumber } from '../../ui';
import { Heatmap, type HeatCell } from '../../ui/charts';
import { useAmong } from './among';
import { EventsRow, usePicking } from './events';
import { Line, inSentence, named, usualEvent, type InsightProps } from './form';
import { InsightView, nothingFits, type Drawn } from './InsightView';
import { useMeasuring } from './measure';
import { usePeriod } from './period';
import { whole } from './split';
import type { Ask } from './statement';
import { absent, contactsOf, numberIn, statementOf, type Frame, type Metric } from './totals';

const weekdays = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];
const hours = Array.from({ length: 24 }, (_, hour) => hour);

/** An hour of a weekday, of which Monday is 1. Without one of the two it stands for all of them. */
interface Slot {
  weekday?: number;
  hour?: number;
}

const termsOf = ({ weekday, hour }: Slot) =>
  Object.entries({ 'weekday(time)': weekday, 'hour(time)': hour }).filter(([, value]) => value !== undefined);

function slotInWords({ weekday, hour }: Slot): string {
  return [weekday && weekdays[weekday - 1], hour !== undefined && `${hour}:00 to ${hour}:59`].filter(Boolean).join(', ');
}

const short = new Intl.NumberFormat('en', { notation: 'compact' });

/** 24 columns leave room for three digits. */
function Short({ value }: { value: string }) {
  if (value.length <= 3) return value;
  return (
    <>
      <span aria-hidden>{short.format(Number(value))}</span>
      <span className="unseen">{formatNumber(value)}</span>
    </>
  );
}

/** Returns the value of any slot. Totals are asked for, since contacts and averages do not add up. */
async function valuesOf(metric: Metric, frame: Frame, ask: Ask): Promise<(slot: Slot) => string | null> {
  const shapes: Slot[] = [{ weekday: 0, hour: 0 }, { weekday: 0 }, { hour: 0 }, {}];
  const values = new Map<string, string | null>();
  const answers = await Promise.all(
    shapes.map(async (shape) => {
      const groups = termsOf(shape).map(([term]) => term);
      const answer = await ask(statementOf(metric, frame, whole, groups));
      for (const row of answer.rows) values.set(groups.map((term, i) => [term, textOf(row[i])]).join(), numberIn(row[groups.length]));
      return answer;
    }),
  );
  return (slot) => values.get(termsOf(slot).join()) ?? (answers[0] ? absent(metric.measure, answers[0]) : null);
}

async function drawWeek({ metric, ...frame }: Frame & { metric: Metric }, ask: Ask): Promise<Drawn> {
  const valueOf = await valuesOf(metric, frame, ask);
  const days = weekdays.map((_, i) => i + 1);
  const slots = days.flatMap((weekday) => hours.map((hour) => ({ weekday, hour })));
  if (!Number(valueOf({})) && slots.every((slot) => !Number(valueOf(slot)))) return nothingFits;
  const bestOf = (some: Slot[]) => some.filter(valueOf).sort((a, b) => Number(valueOf(b)) - Number(valueOf(a)))[0];
  const [best, bestHour, bestDay] = [slots, hours.map((hour) => ({ hour })), days.map((weekday) => ({ weekday }))].map(bestOf);

  const cellOf = (slot: Slot): HeatCell => {
    const value = valueOf(slot);
    if (value === null) return { value: null, text: '–' };
    const isTotal = termsOf(slot).length < 2;
    const part = { ...whole, label: slotInWords(slot), inBrackets: termsOf(slot).map((term) => term.join(' = ')) };
    const text = slot.hour === undefined ? formatNumber(value) : <Short value={value} />;
    const leads = metric.measure.kind === 'contacts' && value !== '0';
    return {
      value: isTotal ? null : Number(value),
      text: leads ? <ContactsLink {...contactsOf(metric.events, frame, part)}>{text}</ContactsLink> : text,
      title: `${part.label || 'All'}: ${formatNumber(value)}`,
      look: isTotal ? 'total' : slot.weekday === best?.weekday && slot.hour === best?.hour ? 'marked' : undefined,
    };
  };
  const grid = [...days, undefined].map((weekday) => ({
    label: weekday ? slotInWords({ weekday }).slice(0, 3) : 'All',
    slots: [...hours, undefined].map((hour) => ({ weekday, hour })),
  }));
  const said = (lead: string, slot: Slot | undefined) =>
    slot && `${lead} is ${slotInWords(slot)}, with ${formatNumber(valueOf(slot) ?? '')}.`;
  const sentences = [said('The best hour', best), said('Over the whole week it', bestHour), said('The best day', bestDay)];
  const rows = grid.map((row) => ({ label: row.label, cells: row.slots.map(cellOf) }));
  return {
    conclusion: sentences.filter(Boolean).join(' '),
    picture: <Heatmap label="Hours of the week" corner="Hour" columns={[...hours.map(String), 'All']} rows={rows} />,
    sheet: {
      head: ['Weekday', ...hours.map((hour) => `Hour ${hour}`), 'All'],
      texts: 1,
      rows: grid.map((row) => [row.label, ...row.slots.map(valueOf)]),
    },
  };
}

export function Hours({ events: all, segments }: InsightProps) {
  const zone = useZone();
  const events = usePicking(all)('event', named(all, /visit|view/i, /open|click/i)?.name ?? usualEvent(all));
  const [measure, measureField] = useMeasuring()('measure', events);
  const [{ days, moving, instead }, periodField] = usePeriod(events.types);
  const [among, amongField] = useAmong(segments);
  const label = `${events.label}: ${inSentence(measure.label)}`;
  return (
    <InsightView
      title={`${label} by weekday and hour`}
      question={days && { range: days.range, among, metric: { events, measure, label } }}
      draw={drawWeek}
      measured={days && { range: days.range, among, metrics: [{ events, measure }] }}
      moving={moving}
      instead={instead}
      filters={[among, events]}
      note={`Hours are those of ${zone}.`}
    >
      <Line label="Event">
        <EventsRow picked={events}>{measureField}</EventsRow>
      </Line>
      {amongField}
      <Line label="When">{periodField}</Line>
    </InsightView>
  );
}
