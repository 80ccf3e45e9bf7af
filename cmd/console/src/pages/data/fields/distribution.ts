import { isNumeric, numberOf, quoteName, quoteText, textOf, type Answer, type Client, type Column } from '../../../api';
import { formatCell, formatNumber } from '../../../ui/format';

/** How many rows have which values of a column. */
export interface Distribution {
  statement: string;
  /** All rows of the table; null if a minimum withholds the number. */
  total: number | null;
  /** `condition` picks the rows of a part. */
  parts: { label: string; count: number; condition?: string }[];
  /** There are more values than parts. */
  cut: boolean;
}

const mostParts = 16;

/** A way to group a column. Without `ordered` the largest groups come first. */
interface Grouping {
  term: string;
  ordered?: boolean;
  label: (key: string) => string;
  /** The condition of a group, unless that is: term = key. */
  condition?: (key: string) => string | undefined;
}

/** Returns the least of 1, 2 and 5 times a power of ten that cuts a span into so few parts. */
export function roundWidth(span: number, parts: number): number {
  const exponent = Math.floor(Math.log10(span / parts));
  return [1, 2, 5, 10].map((factor) => Number(`${factor}e${exponent}`)).find((width) => width * parts >= span) ?? span;
}

export function numberGrouping(name: string, type: string, min: number, max: number): Grouping | undefined {
  const width = roundWidth(max - min, mostParts - 2);
  // Beyond these bounds the edges of the parts would not be exact as doubles, or would be written with an exponent.
  const edge = Math.max(Math.abs(min), Math.abs(max));
  if (!(width >= 1e-6 && edge < 1e12 && edge / width < 1e9)) return undefined;
  if (type === 'INT' && width <= 1) return { term: name, ordered: true, label: formatNumber };
  const at = (step: number) => formatNumber(Number((step * width).toPrecision(13)));
  return { term: `floor(${name} / ${width})`, ordered: true, label: (key) => `${at(Number(key))} to under ${at(Number(key) + 1)}` };
}

function timeGrouping(name: string, days: number): Grouping {
  const by = (unit: string, length: number) => ({
    term: `date_trunc('${unit}', ${name})`,
    ordered: true,
    label: (key: string) => key.slice(0, length),
    condition: (key: string) => `date_trunc('${unit}', ${name}) = ${quoteText(key)}`,
  });
  if (days < mostParts - 2) return by('day', 10);
  if (days < 30 * (mostParts - 2)) return by('month', 7);
  if (days < 365 * (mostParts - 2)) return by('year', 4);
  return { term: `floor(year(${name}) / 10)`, ordered: true, label: (key) => `${key}0s` };
}

function conditionOfValue(name: string, type: string, value: string): string | undefined {
  if (type === 'SET') return `${name} HAS ${quoteText(value)}`;
  if (type === 'TEXT') return `${name} = ${quoteText(value)}`;
  return type === 'BOOL' || isNumeric(type) ? equalTo(name, value) : undefined;
}

/** Returns undefined for what is neither a plain number nor a truth value. */
function equalTo(term: string, value: string): string | undefined {
  return /^(-?\d+(\.\d+)?|true|false)$/.test(value) ? `${term} = ${value}` : undefined;
}

async function groupingOf(ask: (statement: string) => Promise<Answer>, table: string, column: Column): Promise<Grouping> {
  const name = quoteName(column.name);
  const byValue = {
    term: column.type === 'SET' ? `unnest(${name})` : name,
    label: (key: string) => formatCell(key, column.type, 'UTC') || '(empty)',
    condition: (key: string) => conditionOfValue(name, column.type, key),
  };
  const isTime = column.type === 'DATE' || column.type === 'TIMESTAMP';
  if (!isTime && !isNumeric(column.type)) return byValue;
  // A caller with a minimum gets no min and max. Times then go by their year, and numbers by their most frequent values.
  const [min, max] = (await ask(`SELECT min(${name}), max(${name}) FROM ${table}`).catch(() => undefined))?.rows[0] ?? [];
  if (isTime) return timeGrouping(name, min && max ? (Date.parse(textOf(max)) - Date.parse(textOf(min))) / 86_400_000 : 3650);
  return numberGrouping(name, column.type, Number(min ?? NaN), Number(max ?? NaN)) ?? byValue;
}

/** Asks for the distribution of a column of contacts, or of a type of events or objects. */
export async function distributionOf(client: Client, from: string, column: Column, signal: AbortSignal): Promise<Distribution> {
  const ask = (statement: string) => client.query(statement, { signal });
  const table = quoteName(from);
  const [all, grouping] = await Promise.all([ask(`SELECT count(*) FROM ${table}`), groupingOf(ask, table, column)]);
  const order = grouping.ordered ? '1' : `2 DESC${column.type === 'KEY' ? '' : ', 1'}`;
  const limit = grouping.ordered ? 100 : mostParts;
  const statement = `SELECT ${grouping.term}, count(*) FROM ${table} GROUP BY 1 ORDER BY ${order} LIMIT ${limit + 1}`;
  const { rows } = await ask(statement);
  const { condition = (key: string) => equalTo(grouping.term, key) } = grouping;
  const withoutValue = column.type === 'SET' ? undefined : `${quoteName(column.name)} IS NULL`;
  const parts = rows.slice(0, limit).map(([key, count]) => ({
    condition: key === null ? withoutValue : condition(textOf(key)),
    label: key === null ? '(no value)' : grouping.label(textOf(key)),
    count: numberOf(count) ?? 0,
  }));
  return { statement, total: numberOf(all.rows[0]?.[0]), parts, cut: rows.length > limit };
}
