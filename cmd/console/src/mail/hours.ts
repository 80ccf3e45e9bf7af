import { quoteName, quoteText, type Schema } from '../api';
import { unquote } from './text';

export const weekdays = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];

export const daytime = "'09:00-20:00'";

export const isZone = ({ name, type }: { name: string; type: string }): boolean => type === 'TEXT' && /zone|tz/i.test(name);

/** One span of sending hours. */
export interface Span {
  days: string[];
  from: string;
  to: string;
}

function daysOf(runs: string): string[] {
  return runs.split(',').flatMap((run) => {
    const [first = '', last = first] = run.split('-');
    return weekdays.slice(weekdays.indexOf(first), weekdays.indexOf(last) + 1);
  });
}

export function readHours(text: string): Span[] {
  return unquote(text)
    .split(', ')
    .map((span) => {
      const [, runs, from = '', to = ''] = /^(?:(\S+) )?(\d\d:\d\d)-(\d\d:\d\d)$/.exec(span) ?? [];
      return { days: runs ? daysOf(runs) : weekdays, from, to };
    });
}

export function runsOf(days: string[]): string {
  const has = (i: number) => days.includes(weekdays[i] ?? '');
  const marked = weekdays.map((day, i) => (!has(i) ? '' : !has(i - 1) ? `,${day}` : !has(i + 1) ? `-${day}` : ''));
  return marked.join('').slice(1);
}

export function hoursText(spans: Span[]): string {
  return quoteText(spans.map(({ days, from, to }) => `${days.length < weekdays.length ? `${runsOf(days)} ` : ''}${from}-${to}`).join(', '));
}

/** The attribute that most likely has each contact's time zone, as a statement has it. */
export function clockOf(schema: Schema | undefined): string | undefined {
  const clock = schema?.attributes.find((attribute) => isZone(attribute) && /time.?zone|(^|_)tz$/i.test(attribute.name));
  return clock && quoteName(clock.name);
}
