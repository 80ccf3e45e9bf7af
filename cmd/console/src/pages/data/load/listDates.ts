// Writes the dates of a suppression list as UNSUBSCRIBE takes them.

export const dateOrders = [
  { id: 'dmy', label: 'Day first: 31.12.2026' },
  { id: 'mdy', label: 'Month first: 12/31/2026' },
  { id: 'ymd', label: 'Year first: 2026-12-31' },
] as const;
export type DateOrder = (typeof dateOrders)[number]['id'];

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const writtenDay = String.raw`(\d{1,4}|[a-z]{3,})[ ./-]+(\d\d?|[a-z]{3,})[ .,/-]+(\d{1,4})`;
const writtenTime = String.raw`(\d\d?):(\d\d)(?::([0-5]\d(?:\.\d+)?))? ?(am|pm)? ?(z|utc|gmt|[+-]\d\d(?::?\d\d)?)?`;
const written = new RegExp(`^${writtenDay}(?:[ t,]+${writtenTime})?$`);

const twoDigits = (number: number) => String(number).padStart(2, '0');

/** A year of four digits at the start, or the name of a month, leaves only one order. */
function orderOf(first: string, second: string, given: DateOrder): DateOrder {
  if (/^\d{4}$/.test(first)) return 'ymd';
  return /\D/.test(first) ? 'mdy' : /\D/.test(second) ? 'dmy' : given;
}

function dayOf(parts: string[], order: DateOrder): string | undefined {
  const [year = '', month = '', day = ''] = ['y', 'm', 'd'].map((letter) => parts[order.indexOf(letter)]);
  const number = /\D/.test(month) ? months.indexOf(month.slice(0, 3)) + 1 : Number(month);
  const text = `${year.length === 2 ? `20${year}` : year}-${twoDigits(number)}-${twoDigits(Number(day))}`;
  return /^\d{4}-/.test(text) && new Date(text).toJSON()?.startsWith(text) ? text : undefined;
}

/** Returns undefined unless the cell is a date in that order. Seconds since 1970 are one in any. */
export function instantOf(cell: string, order: DateOrder): string | undefined {
  if (/^\d{10}(\d{3})?$/.test(cell)) return new Date(Number(cell.padEnd(13, '0'))).toISOString();
  const [, first = '', second = '', third = '', hour, minute = '', seconds = '00', half, zone = ''] =
    written.exec(cell.toLowerCase()) ?? [];
  const day = dayOf([first, second, third], orderOf(first, second, order));
  if (day === undefined || hour === undefined) return day;
  if (Number(hour) > (half ? 12 : 23) || Number(minute) > 59) return undefined;
  const hours = half ? (Number(hour) % 12) + (half === 'pm' ? 12 : 0) : Number(hour);
  const offset = /^[a-z]/.test(zone) ? 'Z' : zone.replace(/^(...):?(..)?$/, (_, whole: string, part = '00') => `${whole}:${String(part)}`);
  return `${day}T${twoDigits(hours)}:${minute}:${seconds}${offset}`;
}

/** Returns the order in which the most cells are dates, or undefined if another order would read as many as other dates. */
export function likelyOrder(cells: string[]): DateOrder | undefined {
  const readings = dateOrders.map(({ id }) => ({ id, instants: cells.map((cell) => instantOf(cell, id)) }));
  const fitting = ({ instants }: (typeof readings)[number]) => instants.filter(Boolean).length;
  const most = Math.max(...readings.map(fitting));
  const best = readings.filter((reading) => fitting(reading) === most);
  return new Set(best.map(({ instants }) => instants.join())).size === 1 ? best.at(-1)?.id : undefined;
}
