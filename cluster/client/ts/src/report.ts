// What the answer to a batch says beside its rejections: totals, and notes about columns.

/** The sums over the batches that the server has answered. */
export interface Totals {
  /** Rejected ones included. */
  rows: number;
  created: number;
  updated: number;
  events: number;
  /** Events whose id was stored already. */
  duplicates: number;
  objects: number;
  /** Rows that an attempt whose answer was lost had stored. */
  repeated: number;
  /** Rows of contacts that do not exist and were not to be created. */
  missing: number;
  /** Rows of contacts that exist and were only to be created. */
  skipped: number;
  rejected: number;
  /** Rows of erased contacts, which were left out. */
  erased: number;
}

/** What the server did with the columns of a batch that the sender may not expect. */
export interface Note {
  kind: "new" | "widened" | "renamed" | "left_out" | "note";
  /** Empty for the kind note. */
  column: string;
  message: string;
}

interface Typed {
  name: string;
  type: string;
  reason?: string;
}

export interface BatchAnswer extends Partial<Totals> {
  errors?: { line?: number; column?: string; reason: string }[];
  new?: Typed[];
  widened?: Typed[];
  renamed?: Record<string, string>;
  left_out?: string[];
  notes?: string[];
}

export const noTotals: Totals = { rows: 0, created: 0, updated: 0, events: 0, duplicates: 0, objects: 0, repeated: 0, missing: 0, skipped: 0, rejected: 0, erased: 0 };

export function plus(totals: Totals, answer: BatchAnswer): Totals {
  const sums = { ...totals };
  for (const name of Object.keys(sums) as (keyof Totals)[]) sums[name] += answer[name] ?? 0;
  return sums;
}

export function notesOf(answer: BatchAnswer): Note[] {
  const about = (kind: Note["kind"], column: string, what: string): Note => ({ kind, column, message: `the column ${column} ${what}` });
  const typeOf = ({ type, reason }: Typed): string => (reason ? `${type}: ${reason}` : type);
  return [
    ...(answer.new ?? []).map((column) => about("new", column.name, `is new, of the type ${typeOf(column)}`)),
    ...(answer.widened ?? []).map((column) => about("widened", column.name, `is now ${typeOf(column)}`)),
    ...Object.entries(answer.renamed ?? {}).map(([name, to]) => about("renamed", name, `went to ${to}`)),
    ...(answer.left_out ?? []).map((name) => about("left_out", name, "is left out")),
    ...(answer.notes ?? []).map((message): Note => ({ kind: "note", column: "", message })),
  ];
}
