import { parseNumbersAsTexts } from './exact';
import type { Column, Schemas, Warning } from './types';

/** A value of an answer. A number is its exact text; the column's type tells it from a TEXT. A SET is an array. */
export type Cell = string | boolean | null | string[];

/** The answer to a statement. One without rows has a message and no columns. */
export interface Answer {
  statement: string;
  columns: Column[];
  rows: Cell[][];
  message?: string;
  effects?: Schemas['ProtocolEffects'] | null;
  warnings: Warning[];
  elapsedMs: number;
  /** The now() of a query, in milliseconds since 1970. */
  clock: number;
}

interface Document {
  columns?: Column[];
  rows?: Cell[][];
  message?: string;
  stats?: { elapsed_ms: string; clock: string; warnings?: Warning[] };
}

export function parseAnswer(statement: string, json: string): Answer {
  const { columns = [], rows = [], message, stats } = parseNumbersAsTexts(json) as Document;
  if (message !== undefined)
    return { statement, columns, rows, warnings: [], elapsedMs: 0, clock: 0, ...(JSON.parse(json) as Schemas['Message']) };
  const warnings = (stats?.warnings ?? []).map((warning) => ({ ...warning, start: Number(warning.start), end: Number(warning.end) }));
  return { statement, columns, rows, warnings, elapsedMs: Number(stats?.elapsed_ms ?? 0), clock: Number(stats?.clock ?? 0) };
}

/** A row by the names of its columns. */
export type Row = Record<string, Cell | undefined>;

export function records(answer: Answer): Row[] {
  return answer.rows.map((row) => Object.fromEntries(answer.columns.map((column, i) => [column.name, row[i]])));
}

/** Returns a cell as it came, and null as the empty text. */
export function textOf(cell: Cell | undefined): string {
  return Array.isArray(cell) ? cell.join(', ') : String(cell ?? '');
}

/** Returns a cell as a double: for counts and for drawing, not for showing other numbers. */
export function numberOf(cell: Cell | undefined): number | null {
  return typeof cell === 'string' ? Number(cell) : null;
}

export function isNumeric(type: string): boolean {
  return /^(INT|FLOAT|DECIMAL)/.test(type);
}
