import { textOf, useZone, type Answer } from '../../api';
import { formatCount, formatNumber, formatShare } from '../../ui';
import { Heatmap, type HeatCell } from '../../ui/charts';
import { dayAt, periodLabel, periodOf, periodsBetween, type Grain } from './calendar';
import {
  InsightView,
  NoEvents,
  eventOptions,
  inSentence,
  missingValue,
  named,
  purchaseNames,
  useAmong,
  useChoice,
  where,
  type InsightProps,
} from './form';

const spans = [
  { id: '12 months', label: '12 months', grain: 'month', count: 12, before: '11mo' },
  { id: '24 months', label: '24 months', grain: 'month', count: 24, before: '23mo' },
  { id: '12 weeks', label: '12 weeks', grain: 'week', count: 12, before: '11w' },
  { id: '14 days', label: '14 days', grain: 'day', count: 14, before: '13d' },
] as const;

interface TriangleProps {
  /** Rows of a cohort and its contacts. */
  sizes: Answer;
  /** Rows of a cohort, a period, and the cohort's contacts with an event in it. */
  active: Answer;
  grain: Grain;
  count: number;
}

function Triangle({ sizes, active, grain, count }: TriangleProps) {
  const now = periodOf(dayAt(active.clock, useZone()), grain);
  const counts = new Map(active.rows.map(([cohort, period, contacts]) => [`${textOf(cohort)} ${textOf(period)}`, textOf(contacts)]));
  const missing = missingValue(active);
  const rows = sizes.rows.map((row) => {
    const [cohort, size] = [textOf(row[0]), textOf(row[1])];
    const shares = periodsBetween(cohort, now, grain, count).map((period): HeatCell => {
      const contacts = counts.get(`${cohort} ${period}`) ?? missing;
      if (contacts === null) return { value: null, text: '–' };
      const share = Number(contacts) / Number(size);
      return { value: share, text: formatShare(share), title: `${formatCount(contacts, 'contact')} in ${periodLabel(period, grain)}` };
    });
    return { label: periodLabel(cohort, grain), cells: [{ value: null, text: formatNumber(size) }, ...shares] };
  });
  if (!rows[0]) return <NoEvents />;
  const ages = rows[0].cells.slice(1).map((_, age) => (age === 0 ? `Same ${grain}` : `+${age}`));
  // The first period is often everybody, and would leave all others pale.
  const max = Math.max(0, ...rows.flatMap(({ cells }) => cells.slice(2).map(({ value }) => value ?? 0))) || 1;
  return <Heatmap label="Cohorts" corner="Cohort" columns={['Contacts', ...ages]} rows={rows} max={max} />;
}

export function Cohorts({ events, segments }: InsightProps) {
  const zone = useZone();
  const options = eventOptions(events);
  const usual = (named(events, ...purchaseNames) ?? events[0]).name;
  const signUp = { id: 'created', label: 'Sign-up', ofContact: 'created_at', ofEvent: 'contact.created_at' };
  const firsts = options.map(({ id, quoted }) => ({
    id: `first ${id}`,
    label: `First ${id}`,
    ofContact: `first(${quoted}).time`,
    ofEvent: `first(${quoted}).time`,
  }));
  const [start, startField] = useChoice('start', 'Cohorts by', [signUp, ...firsts], `first ${usual}`);
  const [event, eventField] = useChoice('event', 'Who then did', options, usual);
  const [{ grain, count, before }, spanField] = useChoice('span', 'Over the last', spans);
  const [segment, segmentField] = useAmong(segments);

  const periodOfTime = (time: string) => `date_trunc('${grain}', ${time})`;
  const began = (time: string) => `${time} BETWEEN ${periodOfTime(`today() - ${before}`)} AND now()`;
  const sizes = `SELECT ${periodOfTime(start.ofContact)}, count(*)\nFROM contacts${where([began(start.ofContact), ...segment])}\nGROUP BY 1 ORDER BY 1`;
  // With an alias for the row, the event's own name means all events of the row's contact.
  const active =
    `SELECT ${periodOfTime(start.ofEvent)}, ${periodOfTime('time')}, count(DISTINCT contact)\nFROM ${event.quoted} AS this_event` +
    `${where([began(start.ofEvent), `time BETWEEN ${start.ofEvent} AND now()`, ...segment])}\nGROUP BY 1, 2`;
  return (
    <InsightView
      title={`Who did ${event.label}, by the ${grain} of their ${inSentence(start.label)}`}
      fields={[startField, eventField, spanField, segmentField]}
      statements={[sizes, active]}
      draw={([ofSizes, ofActive]) => ofSizes && ofActive && <Triangle sizes={ofSizes} active={ofActive} grain={grain} count={count} />}
      note={`Each cell is the share of a cohort that did it so many ${grain}s later. The last cell of a row is not over yet. Days are those of ${zone}.`}
    />
  );
}
