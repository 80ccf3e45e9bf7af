// The occasions that need no stored segment, because the trigger makes its own: a sign-up, an anniversary and a schedule.
import { quoteName, quoteText, useSchema, useZone, type Schema } from '../../api';
import { reachableBy, type Channel } from '../../mail/channels';
import { clockOf } from '../../mail/hours';
import type { Options } from '../../mail/options';
import { namePattern } from '../../mail/text';
import type { Made } from '../../mail/triggers';
import { formatCount, formatTime, useNames } from '../../ui';
import { scheduleSegment, usualSchedule } from './schedule';
import type { Candidate } from './segments';

/** From Hawaii to New Zealand, a contact has the day of this zone if their hour is not later, and else the day before. */
const farEast = "'+13:00'";
/** A spelling that only the sending hours can read gets this zone's day. Then hours that end at 20:00 fall on the right day everywhere. */
const unreadZone = "'-06:00'";

/** The zones whose hour would suggest another day, each with its spellings in lower case. */
const beyond = {
  '+14:00': ['pacific/kiritimati', 'etc/gmt-14', '+14:00'],
  'Pacific/Chatham': ['pacific/chatham', 'nz-chat'],
  '-11:00': ['pacific/pago_pago', 'pacific/niue', 'pacific/midway', 'pacific/samoa', 'us/samoa', 'etc/gmt+11', '-11:00'],
};

/** With `clock` it goes by the contact's own day. */
export function anniversaryCondition(date: string, clock: string | undefined, baseZone: string): string {
  if (!clock) return `anniversary(${date}) DURING TODAY`;
  const hour = `coalesce(local_hour(${clock}), local_hour(CASE WHEN ${clock} IS NULL THEN ${quoteText(baseZone)} ELSE ${unreadZone} END))`;
  const on = (day: string, order: string) =>
    `(anniversary(${date}) DURING ${day} IN TIME ZONE ${farEast} AND ${hour} ${order} local_hour(${farEast}))`;
  const isIn = (zones: string[]) => `lower(coalesce(${clock}, ${quoteText(baseZone)})) IN (${zones.map(quoteText).join(', ')})`;
  const usual = `((${on('TODAY', '<=')} OR ${on('YESTERDAY', '>')}) AND NOT ${isIn(Object.values(beyond).flat())})`;
  const others = Object.entries(beyond).map(
    ([zone, spellings]) => `(anniversary(${date}) DURING TODAY IN TIME ZONE ${quoteText(zone)} AND ${isIn(spellings)})`,
  );
  return `(${[usual, ...others].join(' OR ')})`;
}

const daysAhead = [1, 3, 5, 7, 14];

const datesOf = (schema: Schema | undefined): string[] =>
  (schema?.attributes ?? []).filter(({ type }) => type === 'DATE' || type === 'TIMESTAMP').map(({ name }) => name);

/** The date attributes whose names say that they are birthdays. */
export const birthdaysOf = (schema: Schema | undefined): string[] => datesOf(schema).filter((name) => /birth|^dob$|born/i.test(name));

/** The segments that a new trigger with these options could make, the likeliest first. */
export function useMadeSegments(
  options: Options,
  channel: Channel | undefined,
  purchases: string[],
  schedule = usualSchedule,
): Record<Made, Candidate[]> {
  const [names, zone, schema] = [useNames(), useZone(), useSchema().data];
  const dates = datesOf(schema);
  const clock = options.hours ? options.zone : clockOf(schema);
  const today = quoteText(formatTime(new Date().toISOString(), zone).slice(0, 10));
  const made = (name: string, condition: string, words: string): Candidate => ({ name, condition, words, kind: 'made', version: '' });
  const birthdays = birthdaysOf(schema);
  const onTheDay = (label: string, date: string) =>
    made(
      `Anniversary of ${label}`,
      anniversaryCondition(date, clock, zone),
      `Each year on the day of “${label}”, by ${clock ? "the contact's own calendar" : `the calendar of ${zone}`}.`,
    );
  const onAnotherDay = (label: string, date: string): Candidate => ({ ...onTheDay(label, date), isOtherDate: true });
  const ahead = (name: string, days: number) =>
    made(
      `${formatCount(days, 'day')} before ${names.attribute(name)}`,
      `anniversary(${quoteName(name)}) = today() + ${days}d`,
      `Each year ${formatCount(days, 'day')} before the day of “${names.attribute(name)}”, by the calendar of ${zone}.`,
    );
  // A contact is often stored before it has an address or has confirmed. If it entered then, its only welcome would be held back.
  const newcomers = (name: string, date: string, words: string) =>
    channel
      ? made(name, `${date} SINCE ${today} AND ${reachableBy(channel.name)}`, `${words}, as soon as “${channel.name}” may reach them.`)
      : made(name, `${date} SINCE ${today}`, `${words}.`);
  return {
    schedule: [scheduleSegment(schedule, zone)],
    anniversary: [
      ...birthdays.map((name) => onTheDay(names.attribute(name), quoteName(name))),
      ...dates.filter((name) => !birthdays.includes(name)).map((name) => onAnotherDay(names.attribute(name), quoteName(name))),
      ...purchases.map((event) => onTheDay(`First ${names.event(event)}`, `first(${quoteName(event)}).time`)),
      onAnotherDay('Created at', 'created_at'),
      ...birthdays.flatMap((name) => daysAhead.map((days) => ahead(name, days))),
    ],
    // The day is fixed, so time makes nobody leave while a later step waits.
    signUp: [
      ...dates
        .filter((name) => /sign(ed)?.?up|regist|joined/i.test(name))
        .map((name) =>
          newcomers(`New by ${names.attribute(name)}`, quoteName(name), `Contacts whose “${names.attribute(name)}” is today or later`),
        ),
      newcomers('New contacts', 'created_at', 'Contacts who are first stored here today or later'),
    ],
  };
}

const anniversaryOf = new RegExp(`^\\(*anniversary\\((first\\((?:${namePattern})\\)\\.time|${namePattern})\\)`, 'u');

/** Its members leave after one day. */
export const isAnniversary = (condition: string): boolean => anniversaryOf.test(condition);
