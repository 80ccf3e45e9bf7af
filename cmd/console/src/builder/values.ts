// The statements that find the values of an attribute or property.

import { numberOf, quoteName, quoteText, textOf, type Answer } from '../api';
import type { KnownField } from './model/vocabulary';

export interface Frequent {
  value: string;
  count: number;
}

interface Narrowing {
  /** A function of the field whose values are meant. */
  part?: string;
  /** A condition's text. */
  where?: string;
  /** Only values that have this text in them, in either case. */
  search?: string;
  /** Values in lower case that the search finds too. */
  also?: string[];
}

export const valuesAtMost = 100;

/** Lists the most frequent values. */
export function valuesStatement(field: KnownField, { part, where, search, also = [] }: Narrowing = {}): string {
  const own = field.path.length > 1 && field.path[0] === field.table ? field.path.slice(1) : field.path; // without the name of an earlier step
  const name = own.map(quoteName).join('.');
  const value = field.kind === 'set' ? `unnest(${name})` : part ? `${part}(${name})` : name;
  const listed = also.length > 0 ? ` OR lower(${value}) IN (${also.map(quoteText).join(', ')})` : '';
  const found = search ? `lower(${value}) CONTAINS ${quoteText(search.toLowerCase())}${listed}` : undefined;
  const [before, after] = field.kind === 'set' ? [where, found] : [where ?? found, undefined];
  const clauses = `${before ? ` WHERE ${before}` : ''} GROUP BY 1${after ? ` HAVING ${after}` : ''}`;
  return `SELECT ${value}, count(*) FROM ${quoteName(field.table)}${clauses} ORDER BY 2 DESC, 1 LIMIT ${valuesAtMost}`;
}

export function frequentValues(answer: Answer): Frequent[] {
  return answer.rows.flatMap(([value, count]) => (value === null ? [] : [{ value: textOf(value), count: numberOf(count) ?? 0 }]));
}
