// When the mails of a campaign are due: all at once, or each at a time of its own.
import { quoteName, quoteText } from '../../api';
import { isCountry, zoneOfCountry } from './countries';
import { selector, type Assignment } from './roles';

export const timingKinds = ['now', 'at', 'local', 'best', 'batches'] as const;

/** It keeps the fields of every kind, so that a change of the kind loses nothing. */
export interface Timing {
  kind: (typeof timingKinds)[number];
  /** As 2027-01-31T09:00: on each recipient's clock for `local`, and else on the base's. */
  time: string;
  /** The attribute with a contact's zone, or with their country. */
  clock: string;
  /** The zone of those who have none, or empty for the base's. */
  fallback: string;
  /** When those get it on whose clock the time has passed. */
  late: 'next day' | 'at once';
  batches: string;
  hoursApart: string;
  /** The first batch is due at once, whatever `time` says. */
  beginsNow: boolean;
}

export const atOnce: Timing = {
  kind: 'now',
  time: '',
  clock: '',
  fallback: '',
  late: 'next day',
  batches: '4',
  hoursApart: '1',
  beginsNow: false,
};

const partsOfHour = ['0.25', '0.5'];

const minutesApart = ({ hoursApart }: Timing) => Number(hoursApart) * 60;

export const isSpread = ({ kind }: Timing): boolean => kind !== 'now' && kind !== 'at';

export const needsTime = ({ kind, beginsNow }: Timing): boolean => kind !== 'now' && !(kind === 'batches' && beginsNow);

/** So many days of opens tell a contact's usual hour. */
export const daysOfHabit = 90;
const mostBatches = 100;
const mostHoursApart = 168;
/** The zone in which a time of day passes last. */
const lastZone = 'Etc/GMT+12';

const wallText = (time: string) => time.replace('T', ' ');
const onBaseClock = (time: string) => `CAST(${quoteText(wallText(time))} AS TIMESTAMP)`;
const dayAfter = (time: string) => new Date(Date.parse(`${time}Z`) + 86_400_000).toISOString().slice(0, 16);

/** It is null if the expression `zone` names no zone. */
const onClockOf = (zone: string, time: string) => `parse_date(concat(${quoteText(`${wallText(time)} `)}, ${zone}), 'YYYY-MM-DD HH:mm Z')`;

function onOwnClock({ clock }: Timing, time: string): string {
  const value = `trim(${quoteName(clock)})`;
  return onClockOf(isCountry(clock) ? zoneOfCountry(value) : value, time);
}

function localInstant(timing: Timing, time: string): string {
  return `coalesce(${onOwnClock(timing, time)}, ${timing.fallback ? onClockOf(quoteText(timing.fallback), time) : onBaseClock(time)})`;
}

/** On the base's clock, so a contact abroad needs no zone for it. */
function usualHour({ schema, roles }: Assignment): string {
  const hours = roles.opened.map((role) => `mode(hour(${selector(schema, role)}.time) WITHIN ${daysOfHabit}d)`);
  return hours.length === 1 ? hours.join('') : `coalesce(${hours.join(', ')})`;
}

/** When the base's clock next shows the expression `hour`, from `time` on. Adding hours would miss it when the clocks change. */
function nextAtHour(hour: string, time: string): string {
  const dayOf = (wall: string) => quoteText(`${wall.slice(0, 10)} `);
  const day = `CASE WHEN ${hour} >= ${Number(time.slice(11, 13))} THEN ${dayOf(time)} ELSE ${dayOf(dayAfter(time))} END`;
  return `parse_date(concat(${day}, ${hour}, ${quoteText(time.slice(13))}), 'YYYY-MM-DD HH:mm')`;
}

/** The instant at which a contact's mail is due. The campaign's name draws the batches. */
export function dueOf(timing: Timing, name: string, assignment: Assignment): string {
  const { kind, time } = timing;
  switch (kind) {
    case 'now':
      return 'now()';
    case 'at':
      return quoteText(wallText(time));
    case 'local': {
      const wanted = localInstant(timing, time);
      if (timing.late === 'at once') return `greatest(${wanted}, now())`;
      return `CASE WHEN ${wanted} > now() THEN ${wanted} ELSE greatest(${localInstant(timing, dayAfter(time))}, now()) END`;
    }
    case 'best':
      return `coalesce(${nextAtHour(usualHour(assignment), time)}, ${onBaseClock(time)})`;
    case 'batches':
      return `${timing.beginsNow ? 'now()' : onBaseClock(time)} + (bucket(${quoteText(`batches of ${name}`)}) % ${Number(timing.batches)}) * ${minutesApart(timing)}m`;
  }
}

/** The conditions for those to whom a timing's rule does not simply apply. */
export function exceptionsOf(timing: Timing, assignment: Assignment): { unknown: string; late: string } {
  if (timing.kind === 'best') return { unknown: `${usualHour(assignment)} IS NULL`, late: 'FALSE' };
  if (timing.kind !== 'local') return { unknown: 'FALSE', late: 'FALSE' };
  return { unknown: `${onOwnClock(timing, timing.time)} IS NULL`, late: `${localInstant(timing, timing.time)} <= now()` };
}

/** Goes on from "will be sent". */
export function timingWords(timing: Timing, zone: string): string {
  const when = timing.time.replace('T', ' at ');
  const gap = partsOfHour.includes(timing.hoursApart) ? `${minutesApart(timing)} minutes` : `${timing.hoursApart} hours`;
  const apart = timing.hoursApart === '1' ? 'one an hour' : `one every ${gap}`;
  return {
    now: 'now',
    at: `on ${when} (${zone})`,
    local: `on ${when} in each recipient’s time zone`,
    best: `in each recipient’s best hour of the 24 that begin on ${when} (${zone})`,
    batches: `in ${timing.batches} batches, ${apart}, beginning ${timing.beginsNow ? 'at once' : `on ${when} (${zone})`}`,
  }[timing.kind];
}

const isWithin = (text: string, least: number, most: number) => /^\d+$/.test(text) && Number(text) >= least && Number(text) <= most;

/** `nowIn` gives the time in a zone, written as a timing's. */
export function problemsOfTiming(timing: Timing, zone: string, nowIn: (zone: string) => string): string[] {
  const { kind, time } = timing;
  const isAhead = /^\d{4}-\d\d-\d\dT\d\d:\d\d$/.test(time) && time > nowIn(kind === 'local' ? lastZone : zone);
  return [
    needsTime(timing) && !isAhead && 'Choose a day and a time in the future.',
    kind === 'local' && timing.clock === '' && 'Choose the attribute that has the time zone.',
    kind === 'batches' && !isWithin(timing.batches, 2, mostBatches) && `Choose 2 to ${mostBatches} batches.`,
    kind === 'batches' &&
      !partsOfHour.includes(timing.hoursApart) &&
      !isWithin(timing.hoursApart, 1, mostHoursApart) &&
      `Batches are 0.25, 0.5, or 1 to ${mostHoursApart} whole hours apart.`,
  ].filter((problem) => problem !== false);
}

/** Reads what a setting holds, which anybody who may write could have changed. */
export function readTiming(stored: Record<string, unknown> | undefined): Timing | undefined {
  const kind = timingKinds.find((known) => known === stored?.kind);
  if (!stored || !kind) return undefined;
  const text = (key: Exclude<keyof Timing, 'beginsNow'>) => (typeof stored[key] === 'string' ? stored[key] : atOnce[key]);
  const late = stored.late === 'at once' ? 'at once' : 'next day';
  return {
    kind,
    late,
    time: text('time'),
    clock: text('clock'),
    fallback: text('fallback'),
    batches: text('batches'),
    hoursApart: text('hoursApart'),
    beginsNow: stored.beginsNow === true,
  };
}
