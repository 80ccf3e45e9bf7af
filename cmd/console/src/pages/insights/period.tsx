// The days that an insight is about. They reach statements as dates, so a number and its contacts are of the same days, also tomorrow.
import type { ReactNode } from 'react';
import { RequestError, quoteName, quoteText, textOf, useRemote, useZone, type Client } from '../../api';
import { DayInput } from '../../builder/rows/chips';
import { Empty, Loaded, Loading } from '../../ui';
import type { MovingDays } from '../../ui/movingDays';
import { dayAt, daysOf, earlier, inRange, isDay, later, periodLabel, periodOf, shift, type Grain, type Range } from './calendar';
import { Kept, OneOf, useParams, type EventType } from './form';
import { during } from './statement';

/** When some events took place. Without any, `from` and `to` are today. */
export interface Extent extends Range {
  today: string;
  /** The first whole day whose events are all kept. */
  kept: string;
}

export const grains = [
  { id: 'day', label: 'by day', days: 1 },
  { id: 'week', label: 'by week', days: 7 },
  { id: 'month', label: 'by month', days: 30 },
  { id: 'quarter', label: 'by quarter', days: 91 },
  { id: 'year', label: 'by year', days: 365 },
] as const;

const dayMs = 86_400_000;

/** The first and the last day with an event, or none. */
async function daysWith(client: Client, { name }: EventType, zone: string, signal: AbortSignal) {
  try {
    const { rows, clock } = await client.query(`SELECT min(time), max(time) FROM ${quoteName(name)}`, { signal });
    return { clock, days: (rows[0] ?? []).flatMap((time) => (time === null ? [] : dayAt(Date.parse(textOf(time)), zone))) };
  } catch (error) {
    if (!(error instanceof RequestError && error.code === 'FORBIDDEN')) throw error;
  }
  // A caller with a minimum may only count, and sees no single day that has few contacts.
  const { rows, clock } = await client.query(`SELECT date_trunc('month', time), count(*) FROM ${quoteName(name)} GROUP BY 1`, { signal });
  const months = rows.map(([month]) => daysOf(textOf(month), 'month'));
  return { clock, days: months.flatMap(({ from, to }) => [from, earlier(to, dayAt(clock, zone))]) };
}

async function extentOf(client: Client, types: readonly EventType[], zone: string, signal: AbortSignal): Promise<Extent> {
  const found = await Promise.all(types.map((type) => daysWith(client, type, zone, signal)));
  const clock = Math.max(...found.map((one) => one.clock));
  const today = dayAt(clock, zone);
  const days = found.flatMap((one) => one.days).sort();
  const keptDays = Math.min(...types.map(({ keep_days }) => keep_days ?? Infinity));
  const kept = keptDays === Infinity ? '1970-01-01' : shift(dayAt(clock - keptDays * dayMs, zone), 'day', 1);
  return { from: days[0] ?? today, to: days.at(-1) ?? today, today, kept };
}

interface Preset {
  id: string;
  label: string;
  of: (extent: Extent) => Range;
  /** The window with which a segment follows it, and the words for that. */
  moving: (range: Range) => [window: string, words: string];
}

const latest = (count: number, grain: Grain) => (extent: Extent) => ({
  from: shift(periodOf(extent.today, grain), grain, 1 - count),
  to: extent.today,
});
const previous = (grain: Grain) => (extent: Extent) => daysOf(shift(periodOf(extent.today, grain), grain, -1), grain);

const lastSome = (count: number, grain: 'day' | 'week' | 'month'): Preset => ({
  id: grain === 'day' ? String(count) : `${count} ${grain}s`,
  label: `Last ${count} ${grain}s`,
  of: latest(count, grain),
  moving: () => [`WITHIN ${count}${{ day: 'd', week: 'w', month: 'mo' }[grain]}`, `in the last ${count} ${grain}s`],
});
const present = (grain: Grain): Preset => ({
  id: `this ${grain}`,
  label: `This ${grain}`,
  of: latest(1, grain),
  moving: () => [`DURING THIS ${grain.toUpperCase()}`, `in the present ${grain}`],
});
const before = (grain: Grain): Preset => ({
  id: `last ${grain}`,
  label: `Previous ${grain}`,
  of: previous(grain),
  moving: () => [`DURING LAST ${grain.toUpperCase()}`, `in the previous ${grain}`],
});

const allTime: Preset = {
  id: 'all',
  label: 'All time',
  of: ({ from, to }) => ({ from, to }),
  moving: ({ from }) => [`SINCE ${quoteText(from)}`, `since ${periodLabel(from, 'day')}`],
};
const periods: Preset[] = [
  allTime,
  { id: 'today', label: 'Today', of: latest(1, 'day'), moving: () => ['DURING TODAY', 'today'] },
  { id: 'yesterday', label: 'Yesterday', of: previous('day'), moving: () => ['DURING YESTERDAY', 'yesterday'] },
  ...[7, 14, 30, 90, 365].map((days) => lastSome(days, 'day')),
  lastSome(12, 'week'),
  ...[6, 12, 24].map((months) => lastSome(months, 'month')),
  before('week'),
  present('month'),
  before('month'),
  before('quarter'),
  present('year'),
  before('year'),
];
const custom = { id: 'custom', label: 'Chosen days' };

/** The usual period is the first choice only if the events began before it and reach into its later half. */
function firstChoice(extent: Extent, usual: string) {
  const period = periods.find(({ id }) => id === usual) ?? allTime;
  const { from, to } = period.of(extent);
  const middle = (Date.parse(from) + Date.parse(to)) / 2;
  return extent.from < from && Date.parse(extent.to) >= middle ? period : allTime;
}

function movingDaysOf(preset: Preset, range: Range): MovingDays {
  const [moving, movingWords] = preset.moving(range);
  return { fixed: during(range), fixedWords: inRange(range), moving, movingWords };
}

export interface Period {
  /** Undefined while there are no days to ask about. */
  days?: { range: Range; extent: Extent };
  /** Undefined if the days are chosen one by one. */
  moving?: MovingDays;
  /** Says why there are none. */
  instead: ReactNode;
}

export function usePeriod(types: readonly EventType[], usual = '90'): [Period, ReactNode] {
  const { params, set } = useParams();
  const zone = useZone();
  const distinct = [...new Set(types)];
  const asked = useRemote(JSON.stringify([distinct, zone]), (client, signal) => extentOf(client, distinct, zone, signal));
  const extent = asked.pending ? undefined : asked.data;
  const isCustom = params.get('period') === custom.id;
  const preset = periods.find(({ id }) => id === params.get('period')) ?? (asked.data ? firstChoice(asked.data, usual) : allTime);
  const typed = { from: params.get('from') ?? '', to: params.get('to') ?? '' };
  const shown = isCustom ? typed : asked.data ? preset.of(asked.data) : { from: '', to: '' };
  const type = (days: Partial<Range>) => set({ period: custom.id, ...shown, ...days }, { isTyped: isCustom });
  const choose = (id: string) => (id === custom.id ? type({}) : set({ period: id, from: undefined, to: undefined }));

  const areDays = isDay(shown.from) && isDay(shown.to);
  const range = extent && areDays ? { from: later(shown.from, extent.kept), to: earlier(shown.to, extent.today) } : undefined;
  const field = (
    <>
      <OneOf label="Period" options={[...periods, custom]} value={isCustom ? custom : preset} onChange={choose} />
      <span className="phrase">
        <DayInput label="First day" value={shown.from} onChange={(from) => type({ from })} /> to
        <DayInput label="Last day" value={shown.to} onChange={(to) => type({ to })} />
      </span>
      {range && range.from > shown.from && <span className="muted small">Events before {range.from} are no longer kept.</span>}
      <Kept choices={isCustom ? { period: custom.id, ...typed } : { period: preset.id }} />
    </>
  );
  const instead = asked.pending ? (
    <Loading />
  ) : asked.error ? (
    <Loaded remote={asked}>{() => null}</Loaded>
  ) : (
    <Empty title="Choose the first and the last day">The first must not be after the last, or after today.</Empty>
  );
  const days = extent && range && range.from <= range.to ? { range, extent } : undefined;
  // A window that reaches back to events which are no longer kept would be refused.
  const moves = days && !isCustom && shown.from > days.extent.kept;
  return [{ days, moving: moves ? movingDaysOf(preset, days.range) : undefined, instead }, field];
}
