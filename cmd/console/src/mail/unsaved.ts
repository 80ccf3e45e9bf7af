import { useState } from 'react';
import type { Group } from '../builder/model/draft';
import { deserialize, serialize } from '../builder/model/serial';

// Rows get new ids when they are read, since those of an earlier visit are given out again.
const packed = (_: string, value: unknown) =>
  (value as Group | null)?.kind === 'group' ? { packedRows: serialize(value as Group) } : value;

function unpacked(_: string, value: unknown): unknown {
  const text = (value as { packedRows?: string } | null)?.packedRows;
  if (text === undefined) return value;
  const rows = deserialize(text);
  if (!rows) throw new Error('these rows are of another version of the console');
  return rows;
}

function restored<T>(key: string): T | null {
  try {
    return JSON.parse(sessionStorage.getItem(key) ?? 'null', unpacked) as T | null;
  } catch {
    return null;
  }
}

/** The state of a form, which the tab keeps through reloads and other pages. `version` is that of what the form began with. */
export function useUnsaved<T>(version: string, initial: T, withoutSecrets = (value: T) => value) {
  const [key] = useState(`muster.unsaved ${location.hash} ${version}`);
  const [value, setValue] = useState(() => restored<T>(key) ?? initial);
  const onChange = (next: T) => {
    setValue(next);
    sessionStorage.setItem(key, JSON.stringify(withoutSecrets(next), packed));
  };
  return { value, onChange, forget: () => sessionStorage.removeItem(key) };
}
