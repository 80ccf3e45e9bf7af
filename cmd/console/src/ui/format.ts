import { isNumeric, type Answer, type Cell } from '../api';

/** Groups the digits of a number. A text keeps all of them. */
export function formatNumber(value: string | number): string {
  return String(value).replace(/^-?\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ','));
}

/** Says whether the whole numbers of a column may all be years, whose digits nobody groups. */
export function areYears({ columns, rows }: Pick<Answer, 'columns' | 'rows'>, index: number): boolean {
  const cells = rows.map((row) => row[index]).filter((cell) => cell !== null);
  return columns[index]?.type === 'INT' && cells.length > 0 && cells.every((cell) => Number(cell) >= 1900 && Number(cell) <= 2100);
}

/** Writes a count with its noun: 1 contact, 1,200 contacts. */
export function formatCount(count: string | number, one: string, many = `${one}s`): string {
  return `${formatNumber(count)} ${String(count) === '1' ? one : many}`;
}

/** Writes a share of 1 in percent. Only none is 0 %, and only all is 100 %. */
export function formatShare(share: number): string {
  if (!Number.isFinite(share)) return '–';
  if (share > 0 && share < 0.001) return '< 0.1 %';
  if (share > 0.999 && share < 1) return '> 99.9 %';
  return `${Number((share * 100).toFixed(Math.abs(share) < 0.1 || share > 0.99 ? 1 : 0))} %`;
}

export function formatBytes(bytes: number): string {
  const units = ['bytes', 'KB', 'MB', 'GB', 'TB'];
  const step = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(bytes, 1)) / 3));
  return `${Number((bytes / 1000 ** step).toFixed(1))} ${units[step]}`;
}

const msOfUnits = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

/** Writes a duration of the language, such as 522s, in its two largest units: 8 min 42 s. */
export function formatDuration(duration: string): string {
  const [, count, unit] = /^([\d.e-]+)(d|h|m|s|ms)$/.exec(duration) ?? [];
  if (!unit) return duration;
  const ms = Math.round(Number(count) * msOfUnits[unit as keyof typeof msOfUnits]);
  if (ms < 1000) return `${ms} ms`;
  const whole = (size: number) => Math.floor(ms / size);
  const parts = [
    `${whole(msOfUnits.d)} d`,
    `${whole(msOfUnits.h) % 24} h`,
    `${whole(msOfUnits.m) % 60} min`,
    `${whole(msOfUnits.s) % 60} s`,
  ];
  const isSome = (part: string) => !part.startsWith('0');
  return parts.slice(parts.findIndex(isSome)).slice(0, 2).filter(isSome).join(' ');
}

const clocks = new Map<string, Intl.DateTimeFormat>();

/** Writes an instant as 2026-01-10 09:30:00 in a time zone. What the browser cannot convert stays as it is, with its offset. */
export function formatTime(instant: string, zone: string): string {
  try {
    const clock = clocks.get(zone) ?? new Intl.DateTimeFormat('sv-SE', { timeZone: zone, dateStyle: 'short', timeStyle: 'medium' });
    clocks.set(zone, clock);
    return clock.format(new Date(instant));
  } catch {
    return instant;
  }
}

/** Writes a cell for people. */
export function formatCell(cell: Cell | undefined, type: string, zone: string): string {
  if (cell === null || cell === undefined) return '–';
  if (Array.isArray(cell)) return visible(cell.join(', '));
  if (typeof cell === 'boolean') return String(cell);
  if (isNumeric(type)) return formatNumber(cell);
  return type === 'TIMESTAMP' ? formatTime(cell, zone) : visible(cell);
}

/** Replaces control characters, and those that reorder the text around them, by signs that can be seen. */
export function visible(text: string): string {
  return text.replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, (control) => {
    const code = control.charCodeAt(0);
    return code < 0x20 ? String.fromCharCode(0x2400 + code) : `\\u${code.toString(16).padStart(4, '0')}`;
  });
}

/** Does what visible does, but keeps line breaks and tabs. */
export function visibleLines(text: string): string {
  return text.replace(/[^\n\t]+/g, visible);
}

/** Makes a sentence of one of the server's messages. */
export function sentence(message: string): string {
  const text = visible(message).replace(/^[a-z](?=[a-z]*[ ,])/, (first) => first.toUpperCase());
  return /[.?!]$/.test(text) ? text : `${text}.`;
}
