// The answer to a statement.

import { decodeCell, type Cell, type Value } from "./values.js";

export interface Column {
  name: string;
  /** Such as DECIMAL(2). */
  type: string;
}

/** A whole answer. A statement without rows has only a message. */
export interface Result<Row = Record<string, Value>> {
  columns: Column[];
  rows: Row[];
  message: string;
  warnings: string[];
  /** A new token, key or signing secret, which is shown only once. */
  secret: string;
}

/** What a COPY did. */
export interface Copied {
  stored: number;
  created: number;
  rejected: number;
  /** The first ones. */
  rejections?: { line: number; column?: string; reason: string }[];
  /** The rows by how they relate to what was stored, unless all were new. */
  compared?: Record<string, number>;
  notes?: string[];
}

interface Answer {
  columns?: Column[];
  rows?: Cell[][];
  message?: string;
  secret?: string;
  warnings?: { message: string }[];
  stats?: { warnings?: { message: string }[] };
}

export function resultOf({ columns = [], rows = [], message = "", secret = "", warnings = [], stats }: Answer): Result {
  return {
    columns,
    rows: rows.map((row) => Object.fromEntries(columns.map(({ name, type }, i) => [name, decodeCell(row[i] ?? null, type)]))),
    message,
    secret,
    warnings: (stats?.warnings ?? warnings).map((warning) => warning.message),
  };
}
