// Finds the contacts that the values of a list stand for.
import { quoteName, textOf, type Client } from '../../../api';
import { addressesIn, isRun, valuesIn, valuesInRow, type Cells } from './cells';

/** What the values are compared with: id, or an attribute. */
export interface Key {
  name: string;
  type: string;
}

export const byId: Key = { name: 'id', type: 'TEXT' };

/** By a value of the list, the ids of the contacts that have it. */
type Found = Map<string, string[]>;

/** An answer may have 10,000 rows without the role export, and several contacts may share a value. */
const valuesAtOnce = 4000;

/** As in the server's own loads, the capitals of an e-mail address do not count, and those of other values do. */
const folded = (value: string) => (value.includes('@') ? value.trim().toLowerCase() : value.trim());

async function find(client: Client, key: Key, values: string[], signal: AbortSignal): Promise<Found> {
  const text = key.type === 'TEXT' ? quoteName(key.name) : `CAST(${quoteName(key.name)} AS TEXT)`;
  const statement = `SELECT id, ${text} AS stored FROM contacts WHERE lower(trim(${text})) IN $values`;
  const lowered = [...new Set(values.map((value) => value.toLowerCase()))];
  const found: Found = new Map();
  for (let from = 0; from < lowered.length; from += valuesAtOnce) {
    const { rows } = await client.query(statement, { params: { values: lowered.slice(from, from + valuesAtOnce) }, signal });
    for (const [id, stored] of rows) {
      const value = folded(textOf(stored));
      found.set(value, [...(found.get(value) ?? []), textOf(id)]);
    }
  }
  return found;
}

/** Stands for all columns. */
export const everyColumn = -1;

export function valuesOf(cells: Cells, column: number): string[] {
  return cells.flatMap((row) => (column === everyColumn ? valuesInRow(row) : valuesIn(row[column] ?? '')));
}

export interface Reading {
  column: number;
  key: Key;
}

const sampledRows = 60;
const sampledColumns = 50;

/**
 * Tries the first rows against some keys, and returns the reading that finds most of them. Two are returned if they take one row for
 * different contacts, since only the user knows which is meant. None is if nobody is found.
 */
export async function likelyReadings(client: Client, cells: Cells, keys: Key[], signal: AbortSignal): Promise<Reading[]> {
  const run = isRun(cells);
  const sample = (run ? valuesOf(cells, everyColumn).map((value) => [value]) : cells).slice(0, sampledRows);
  const width = Math.min(sampledColumns, Math.max(...sample.map((row) => row.length)));
  const tried: (Reading & { contacts: string[]; hits: number })[] = [];
  for (const key of keys) {
    const found = await find(
      client,
      key,
      valuesOf(
        sample.map((row) => row.slice(0, width)),
        everyColumn,
      ),
      signal,
    );
    for (let column = 0; column < width; column++) {
      const contacts = sample.map((row) =>
        valuesOf([row], column)
          .flatMap((value) => found.get(folded(value)) ?? [])
          .sort()
          .join('\n'),
      );
      tried.push({ column: run ? everyColumn : column, key, contacts, hits: contacts.filter(Boolean).length });
    }
  }
  const [best, ...others] = tried.filter(({ hits }) => hits > 0).sort((a, b) => b.hits - a.hits);
  if (!best) return [];
  const rival = others.find(({ contacts }) => contacts.some((ids, row) => ids && best.contacts[row] && ids !== best.contacts[row]));
  return rival ? [best, rival] : [best];
}

export interface Matched {
  ids: string[];
  /** How many different values found a contact. */
  hits: number;
  misses: string[];
  /** The addresses that stand only in other columns. */
  passedOver: string[];
  /** How many values were there before. */
  repeats: number;
  /** How many values several contacts have. */
  shared: number;
  /** How many rows have no value. */
  blanks: number;
  /** The first value, if it names the column. */
  heading: string | undefined;
}

export async function match(client: Client, cells: Cells, { column, key }: Reading, signal: AbortSignal): Promise<Matched> {
  const all = valuesOf(cells, column);
  const found = await find(client, key, all, signal);
  const [first = ''] = all;
  // Only a value that finds nobody can be a heading, so no contact is lost by the guess.
  const isHeading = (!isRun(cells) || (cells.length > 1 && cells[0]?.length === 1)) && !found.has(folded(first)) && /^[^\d@]+$/.test(first);
  const values = isHeading ? all.slice(1) : all;
  const distinct = [...new Map(values.map((value) => [folded(value), value]))];
  const contacts = distinct.map(([value]) => found.get(value) ?? []);
  const taken = new Set(distinct.map(([value]) => value));
  const elsewhere = new Map(
    cells
      .flat()
      .flatMap(addressesIn)
      .map((address) => [folded(address), address]),
  );
  return {
    ids: [...new Set(contacts.flat())],
    hits: contacts.filter((ids) => ids.length > 0).length,
    misses: distinct.filter(([value]) => !found.has(value)).map(([, asWritten]) => asWritten),
    passedOver: [...elsewhere].filter(([value]) => !taken.has(value)).map(([, asWritten]) => asWritten),
    repeats: values.length - distinct.length,
    shared: contacts.filter((ids) => ids.length > 1).length,
    blanks: column === everyColumn ? 0 : cells.filter((row) => !row[column]).length,
    heading: isHeading ? first : undefined,
  };
}
