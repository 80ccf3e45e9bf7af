// Days, weeks and months, each named by its first day as the server writes it: 2026-03-30. Weeks begin on Monday, as in date_trunc.

export type Grain = 'day' | 'week' | 'month';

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
  if (grain === 'month') return `${day.slice(0, 8)}01`;
  return grain === 'week' ? shift(day, 'day', -((midnight(day).getUTCDay() + 6) % 7)) : day;
}

/** The period that is so many later, or earlier. */
export function shift(period: string, grain: Grain, by: number): string {
  const date = midnight(period);
  if (grain === 'month') date.setUTCMonth(date.getUTCMonth() + by);
  else date.setTime(date.getTime() + by * (grain === 'week' ? 7 : 1) * dayMs);
  return dayOf(date);
}

/** The periods from the first to the last, both included. Of more than `max` it returns the latest. */
export function periodsBetween(first: string, last: string, grain: Grain, max: number): string[] {
  const periods: string[] = [];
  for (let period = last; period >= first && periods.length < max; period = shift(period, grain, -1)) periods.push(period);
  return periods.reverse();
}

const dayFormat = new Intl.DateTimeFormat('en-GB', { timeZone: 'UTC', day: 'numeric', month: 'short', year: 'numeric' });
const monthFormat = new Intl.DateTimeFormat('en-GB', { timeZone: 'UTC', month: 'short', year: 'numeric' });

export function periodLabel(period: string, grain: Grain): string {
  return (grain === 'month' ? monthFormat : dayFormat).format(midnight(period));
}
