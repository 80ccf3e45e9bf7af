// The values of a contact as a form holds them, and as a row for the server.
import { Exact, isNumeric, textOf, type Cell } from '../../api';
import { formatTime } from '../../ui';
import type { Attribute } from './find';

export type Written = string | boolean | string[] | Exact | null;

/** A KEY cannot be read back, and a named value is computed. */
export const isEditable = ({ type, computed }: Attribute): boolean => type !== 'KEY' && !computed;

/** The text of a value's field. It is empty without a value. */
export function typedOf(cell: Cell | undefined, type: string, zone: string): string {
  if (Array.isArray(cell)) return cell.join('\n');
  return type === 'TIMESTAMP' && cell ? formatTime(textOf(cell), zone).replace(' ', 'T') : textOf(cell);
}

/** Says what is wrong with the text of a field. The server would take a text for a number, and make texts of everybody's numbers. */
export function faultOf(typed: string, type: string): string | undefined {
  if (!isNumeric(type) || typed.trim() === '') return undefined;
  return /^-?(0|[1-9]\d*)(\.\d+)?$/.test(typed.trim()) ? undefined : 'Write a number such as 1200 or 12.50.';
}

export function writtenOf(typed: string, type: string): Written {
  const text = typed.trim();
  if (text === '') return null;
  if (type === 'BOOL') return text === 'true';
  if (type === 'SET') return text.split('\n').flatMap((value) => value.trim() || []);
  return isNumeric(type) ? new Exact(text) : text;
}

/** The text of a field as it reads in a sentence. */
export function wordsOf(typed: string, type: string): string {
  const text = typed.trim();
  if (text === '') return 'no value';
  if (type === 'BOOL') return text === 'true' ? 'yes' : 'no';
  return type === 'SET' ? text.replaceAll('\n', ', ') : type === 'TIMESTAMP' ? text.replace('T', ' ') : text;
}

/** The changes of a list such as the tags. `apply` returns undefined where the list stays as it is. */
export const listChanges = {
  add: {
    label: 'Add a value',
    done: 'added to',
    apply: (list: string[], value: string) => (list.includes(value) ? undefined : [...list, value]),
  },
  remove: {
    label: 'Remove a value',
    done: 'removed from',
    apply: (list: string[], value: string) => (list.includes(value) ? list.filter((other) => other !== value) : undefined),
  },
};

export type ListChange = keyof typeof listChanges;

/** SHOW CONTACT and the preview of a load write a SET as JSON. It may be no SET if the type has changed since the schema was read. */
export function setOf(text: string): string | string[] {
  try {
    const values: unknown = JSON.parse(text);
    return Array.isArray(values) ? values.map(String) : text;
  } catch {
    return text;
  }
}
