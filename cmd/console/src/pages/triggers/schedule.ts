// A mailing that repeats. Its contacts enter a live segment at the hour, and leave an hour later to enter again the next time.
import { quoteText } from '../../api';
import { millisecondsOf, units } from '../../mail/guards';
import { runsOf, weekdays } from '../../mail/hours';
import type { Options } from '../../mail/options';
import type { OnSegment, Schedule } from '../../mail/triggers';
import type { Candidate } from './segments';

export const usualSchedule: Schedule = { days: ['Mon'], hour: 9, lastDay: '' };

export const hourWords = (hour: number): string => `${String(hour).padStart(2, '0')}:00`;

function scheduleName({ days, hour, lastDay }: Schedule): string {
  return `${runsOf(days)} at ${hourWords(hour)}${lastDay && ` until ${lastDay}`}`;
}

export function onSchedule(schedule: Schedule): OnSegment {
  return { kind: 'segment', segment: scheduleName(schedule), direction: 'entered', made: 'schedule', schedule };
}

/** Who stops matching and matches again within the hour enters twice. */
export const scheduleGuards = { every: '12h' };

export function scheduleSegment(schedule: Schedule, zone: string): Candidate {
  const { days, hour, lastDay } = schedule;
  const numbers = weekdays.flatMap((day, i) => (days.includes(day) ? i + 1 : []));
  const condition = [
    `local_hour(${quoteText(zone)}) = ${hour}`,
    `weekday(today()) IN (${numbers.join(', ')})`,
    ...(lastDay ? [`today() <= ${quoteText(lastDay)}`] : []),
  ].join(' AND ');
  const words = `By the clock of ${zone}. Each time it goes to all who match during that hour. Choose a segment with “Add condition”.`;
  return { name: scheduleName(schedule), condition, words, kind: 'made', version: '' };
}

export function problemsOfSchedule({ schedule }: OnSegment, { after = '', hours }: Options, today: string): string[] {
  return [
    schedule?.lastDay && schedule.lastDay < today ? 'The last day of the schedule is over. Choose a later one, or none.' : '',
    millisecondsOf(after) >= units.h.ms ? 'It is called off when the hour of its schedule is over. Wait less than an hour.' : '',
    hours ? 'The schedule says when it sends. Switch off “Send only at certain hours”.' : '',
  ].filter((problem) => problem !== '');
}

/** The condition for whom a schedule sends to, given that of its segment. */
export const audienceOf = (members: string, schedule: Schedule, zone: string): string =>
  members.replace(scheduleSegment(schedule, zone).condition, 'TRUE');

/** Its members leave after one hour. */
export const isSchedule = (condition: string): boolean => /^local_hour\('[^']*'\) = \d+ AND weekday\(today\(\)\)/.test(condition);
