// How long those took who came to a funnel's last step.
import { Bar, Table, formatShare, type TableColumn } from '../../ui';
import { inRange } from './calendar';
import { Contacts } from './InsightView';
import { minutesOf, sequenceOf, type Sequence } from './sequence';
import { whole } from './split';
import { allOf, countEach, type Ask } from './statement';

const bounds = [
  { length: '10m', words: '10 minutes' },
  { length: '30m', words: '30 minutes' },
  { length: '1h', words: '1 hour' },
  { length: '4h', words: '4 hours' },
  { length: '1d', words: '1 day' },
  ...[3, 7, 14, 30].map((days) => ({ length: `${days}d`, words: `${days} days` })),
];

interface Time {
  label: string;
  count: string | null;
  condition: string;
  title: string;
}

/** A contact counts with their fastest attempt. */
export async function timesOf(sequence: Sequence, ask: Ask): Promise<Time[]> {
  const { steps, limit, among, range } = sequence;
  const longest = limit ? minutesOf(limit.length) * (limit.isOverall ? 1 : steps.length - 1) : Infinity;
  const shorter = bounds.filter(({ length }) => minutesOf(length) < longest);
  const within = (span: string | undefined) => `SEQUENCE ${sequenceOf(sequence, whole, steps.length, span)}`;
  const rows = [...shorter, undefined].map((upper, i) => {
    const lower = shorter[i - 1];
    const label = [lower && `over ${lower.words}`, upper && `up to ${upper.words}`].filter(Boolean).join(', ') || 'any time';
    return { label, condition: allOf([`DID ${within(upper?.length)}`, ...(lower ? [`DID NOT ${within(lower.length)}`] : [])]) };
  });
  const counts = await countEach(
    ask,
    rows.map(({ condition }) => condition),
    among.ofContact,
  );
  const times = rows.map(({ label, condition }, i) => ({
    label,
    count: counts[i] ?? null,
    condition: allOf([condition, ...among.ofContact]),
    title: `Reached ${steps.at(-1)?.label} ${inRange(range)}: ${label}`,
  }));
  return times.slice(0, times.findLastIndex(({ count }) => count !== '0') + 1);
}

export function TimeToConvert({ times, converted }: { times: Time[]; converted: number | null }) {
  const shareOf = ({ count }: Time) => (count === null || converted === null ? NaN : Number(count) / converted);
  const columns: TableColumn<Time>[] = [
    { title: 'From the first to the last step, at their fastest', cell: ({ label }) => label },
    { title: 'Picture', hideTitle: true, cell: (time) => <Bar share={shareOf(time)} /> },
    { title: 'Contacts', numeric: true, cell: (time) => <Contacts {...time} /> },
    { title: 'Share', numeric: true, cell: (time) => formatShare(shareOf(time)) },
  ];
  return <Table label="Time to convert" columns={columns} rows={times} />;
}
