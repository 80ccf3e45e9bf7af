// How many contacts did something once, twice, and more often.
import { RequestError, quoteName } from '../../api';
import { Bar, Table, formatCount, formatNumber, formatShare, useNames, type TableColumn } from '../../ui';
import { useAmong } from './among';
import { inRange, lengthOf } from './calendar';
import { EventsRow, selectorOf, sharedProperties, usePicking, type Picked } from './events';
import { Line, useChoice, usualEvent, type InsightProps } from './form';
import { Contacts, InsightView, nothingFits, type Drawn } from './InsightView';
import { usePeriod } from './period';
import { allOf, countEach, during, where, type Ask } from './statement';
import type { Frame } from './totals';

/** The least number of each row. A row reaches up to the next. */
const bounds = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20, 50, 100];

interface Question extends Frame {
  events: Picked;
  /** The number of a contact. */
  tally: string;
  /** The condition that it is at least 1. */
  once: string;
  unit: string;
  countsDays: boolean;
}

interface Row {
  label: string;
  count: string | null;
  condition: string;
  atLeast: { bound: number; count: string | null; condition: string };
}

async function rowsOf({ tally, once, among }: Question, ask: Ask): Promise<Row[]> {
  const steps = bounds.map((bound, i) => {
    const next = bounds[i + 1];
    const atLeast = bound === 1 ? once : `${tally} >= ${bound}`;
    if (next === undefined) return { bound, atLeast, within: atLeast, label: `${bound} or more` };
    if (next === bound + 1) return { bound, atLeast, within: `${tally} = ${bound}`, label: String(bound) };
    return { bound, atLeast, within: `${tally} BETWEEN ${bound} AND ${next - 1}`, label: `${bound} to ${next - 1}` };
  });
  const conditions = steps.flatMap(({ within, atLeast }) => [within, atLeast]);
  const counts = await countEach(ask, conditions, among.ofContact);
  const rows = steps.map(({ bound, atLeast, within, label }, i) => ({
    label,
    count: counts[2 * i] ?? null,
    condition: allOf([within, ...among.ofContact]),
    atLeast: { bound, count: counts[2 * i + 1] ?? null, condition: allOf([atLeast, ...among.ofContact]) },
  }));
  return rows.filter(({ atLeast }) => atLeast.count !== '0');
}

/** The contacts of an average day, as a share of those of the whole period. */
async function stickinessInWords({ tally, among, range }: Question, ask: Ask): Promise<string> {
  try {
    const { rows } = await ask(`SELECT avg(${tally}) FROM contacts${where([`${tally} >= 1`, ...among.ofContact])}`);
    const [mean, days] = [Number(rows[0]?.[0]), lengthOf(range)];
    const isMonth = days >= 28 && days <= 31;
    const share = `${formatShare(mean / days)} of them did it on an average day`;
    return ` They did it on ${formatNumber(mean.toFixed(2))} of ${formatCount(days, 'day')} on average. So ${share}: that is the stickiness${isMonth ? ', or DAU ÷ MAU' : ''}.`;
  } catch (error) {
    // A caller with a minimum may only count.
    if (error instanceof RequestError && error.code === 'FORBIDDEN') return '';
    throw error;
  }
}

async function drawFrequency(question: Question, ask: Ask): Promise<Drawn> {
  const { events, unit, range } = question;
  const rows = await rowsOf(question, ask);
  if (rows.length === 0) return nothingFits;
  const all = rows[0]?.atLeast.count ?? null;
  const repeated = rows[1] ? rows[1].atLeast.count : '0';
  const shareOf = (count: string | null) => formatShare(count === null ? NaN : Number(count) / Number(all));
  const most = Math.max(...rows.map(({ count }) => Number(count)));
  const titleOf = (label: string) => `${events.label} ${inRange(range)}. ${unit}: ${label}`;
  const columns: TableColumn<Row>[] = [
    { title: unit, cell: ({ label }) => label },
    { title: 'Picture', hideTitle: true, cell: ({ count }) => <Bar share={Number(count) / most} /> },
    {
      title: 'Contacts',
      numeric: true,
      cell: (row) => <Contacts count={row.count} condition={row.condition} title={titleOf(row.label)} />,
    },
    { title: 'Share', numeric: true, cell: ({ count }) => shareOf(count) },
    {
      title: 'With so many or more',
      numeric: true,
      cell: ({ atLeast }) => <Contacts count={atLeast.count} condition={atLeast.condition} title={titleOf(`${atLeast.bound} or more`)} />,
    },
    { title: 'Their share', numeric: true, cell: ({ atLeast }) => shareOf(atLeast.count) },
  ];
  const stickiness = question.countsDays ? await stickinessInWords(question, ask) : '';
  const isKnown = all !== null && repeated !== null;
  return {
    conclusion: isKnown
      ? `${formatCount(all, 'contact')} did ${events.label} ${inRange(range)}, and ${formatNumber(repeated)} of them (${shareOf(repeated)}) count 2 or more.${stickiness}`
      : undefined,
    picture: <Table label="Frequency" columns={columns} rows={rows} />,
    sheet: {
      head: [unit, 'Contacts', 'With so many or more'],
      texts: 1,
      rows: rows.map(({ label, count, atLeast }) => [label, count, atLeast.count]),
    },
  };
}

export function Frequency({ events: all, segments }: InsightProps) {
  const names = useNames();
  const events = usePicking(all)('event', usualEvent(all));
  const selector = selectorOf(events);
  const times = { id: 'times', label: 'Number of times', different: undefined };
  const ofPeriods = ['day', 'week', 'month'].map((grain) => ({
    id: grain,
    label: `Different ${grain}s`,
    different: `date_trunc('${grain}', ${selector}.time)`,
  }));
  const ofProperties = sharedProperties(events.types)
    .filter(({ type }) => /^(TEXT|INT|KEY)$/.test(type))
    .map(({ name }) => ({
      id: `property ${name}`,
      label: `Different ${names.property(events.draft.names, name)}`,
      different: `${selector}.${quoteName(name)}`,
    }));
  const [{ id: unitId, label: unit, different }, unitField] = useChoice('unit', 'Count', [times, ...ofPeriods, ...ofProperties]);
  const [{ days, moving, instead }, periodField] = usePeriod(events.types, '365');
  const [among, amongField] = useAmong(segments);
  const tallyIn = (window: string) => (different ? `distinct(${different} ${window})` : `count(${selector} ${window})`);
  const onceIn = (window: string) => (different ? `${tallyIn(window)} >= 1` : `DID ${selector} ${window}`);
  return (
    <InsightView
      title={`How often contacts did ${events.label}`}
      question={
        days && {
          range: days.range,
          among,
          events,
          unit,
          countsDays: unitId === 'day',
          tally: tallyIn(during(days.range)),
          once: onceIn(during(days.range)),
        }
      }
      draw={drawFrequency}
      moving={moving}
      instead={instead}
      filters={[among, events]}
      note="Shares are of the contacts who count at least once in the period."
    >
      <Line label="Event">
        <EventsRow picked={events}>{unitField}</EventsRow>
      </Line>
      {amongField}
      <Line label="When">{periodField}</Line>
    </InsightView>
  );
}
