// Days, weeks, months and longer periods, each named by its first day as the server writes it: 2026-03-30. Weeks begin on Monday, as in date_trunc.

export type Grain = 'day' | 'week' | 'month' | 'quarter' | 'year';

/** Whole days. Both ends belong to it. */
export interface Range {
  from: string;
  to: string;
}

const monthsOf = { month: 1, quarter: 3, year: 12 };

const dayMs = 86_400_000;
const midnight = (day: string): Date => new Date(`${day}T00:00:00Z`);
const dayOf = (date: Date): string => date.toISOString().slice(0, 10);

/** The day that the clocks of a zone show at an instant, in milliseconds since 1970. */
export function dayAt(instant: number, timeZone: string): string {
  const parts = new Intl.DateTimeFormat('en', { timeZone, year: 'numeric', month: '2-digit', day: '2-digit' }).formatToParts(instant);
  return ['year', 'month', 'day'].map((type) => parts.find((part) => part.type === type)?.value).join('-');
}

/** The period that a day lies in. */
export function periodOf(day: string, grain: Grain): string {
  if (grain === 'day') return day;
  if (grain === 'week') return shift(day, 'day', -((midnight(day).getUTCDay() + 6) % 7));
  return shift(`${day.slice(0, 8)}01`, 'month', -(midnight(day).getUTCMonth() % monthsOf[grain]));
}

/** The period that is so many later, or earlier. */
export function shift(period: string, grain: Grain, by: number): string {
  const date = midnight(period);
  if (grain === 'day' || grain === 'week') date.setTime(date.getTime() + by * (grain === 'week' ? 7 : 1) * dayMs);
  else date.setUTCMonth(date.getUTCMonth() + by * monthsOf[grain]);
  return dayOf(date);
}

/** The periods that have a day of a range. Of more than `max` it returns the latest. */
export function periodsIn({ from, to }: Range, grain: Grain, max = Infinity): string[] {
  const periods: string[] = [];
  const first = periodOf(from, grain);
  for (let period = periodOf(to, grain); period >= first && periods.length < max; period = shift(period, grain, -1)) periods.push(period);
  return periods.reverse();
}

export const earlier = (a: string, b: string): string => (a < b ? a : b);
export const later = (a: string, b: string): string => (a > b ? a : b);

/** All days of a period. */
export function daysOf(period: string, grain: Grain): Range {
  return { from: period, to: shift(shift(period, grain, 1), 'day', -1) };
}

/** The same days of the periods so many earlier. The last day of a period stays the last, also if that period is longer. */
export function rangeBefore({ from, to }: Range, grain: Grain, by: number): Range {
  const moved = (day: string, isEnd: boolean) => {
    const period = periodOf(day, grain);
    const days = daysOf(shift(period, grain, -by), grain);
    if (isEnd && day === daysOf(period, grain).to) return days.to;
    return earlier(shift(days.from, 'day', lengthOf({ from: period, to: day }) - 1), days.to);
  };
  return { from: moved(from, false), to: moved(to, true) };
}

export function overlap(a: Range, b: Range): Range {
  return { from: later(a.from, b.from), to: earlier(a.to, b.to) };
}

export function lengthOf({ from, to }: Range): number {
  return (midnight(to).getTime() - midnight(from).getTime()) / dayMs + 1;
}

/** Says whether a text is a day of the calendar on which an event can have been. */
export function isDay(text: string): boolean {
  return /^\d{4}-\d\d-\d\d$/.test(text) && text >= '1970' && !Number.isNaN(midnight(text).getTime()) && dayOf(midnight(text)) === text;
}

// Versions of ICU differ in how they shorten September.
const monthNames = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

export function periodLabel(period: string, grain: Grain): string {
  const date = midnight(period);
  const [year, month] = [date.getUTCFullYear(), date.getUTCMonth()];
  if (grain === 'year') return String(year);
  if (grain === 'quarter') return `Q${month / 3 + 1} ${year}`;
  return grain === 'month' ? `${monthNames[month]} ${year}` : dayOf(date);
}

/** Names a period inside a sentence: on 2026-05-03, in May 2026. */
export function inPeriod(period: string, grain: Grain): string {
  return `${grain === 'day' ? 'on' : grain === 'week' ? 'in the week of' : 'in'} ${periodLabel(period, grain)}`;
}

export function inRange({ from, to }: Range): string {
  return from === to ? inPeriod(from, 'day') : `from ${periodLabel(from, 'day')} to ${periodLabel(to, 'day')}`;
}
