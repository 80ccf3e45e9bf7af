// Reads a column in all rows of a file, of which the sample has only the first.
import type { Client, Schema } from '../../../api';
import { resultOf, runCopy, type Rejection } from './copy';
import type { Sample } from './guess';
import type { Option } from './options';
import { cellsStatement } from './statement';

export interface Reader {
  client: Client;
  signal: AbortSignal;
  file: File;
  sample: Sample;
  schema: Schema;
}

/** The cells that are not empty, by their lines. */
type Cells = Map<number, string>;

const mostSampledRows = 1000;
export const isWhole = ({ rows }: Sample): boolean => rows.length < mostSampledRows;

const readBefore = new WeakMap<Sample, Map<string, Cells>>();

export async function readCells({ client, signal, file, sample, schema }: Reader, column: string, options: Option[]): Promise<Cells> {
  const known = readBefore.get(sample) ?? new Map<string, Cells>();
  readBefore.set(sample, known);
  const statement = cellsStatement(file.name, column, options, schema);
  const before = known.get(statement);
  if (before) return before;
  const cells: Cells = new Map();
  const onRejected = (rows: Rejection[]) => rows.forEach(({ line, value }) => value?.trim() && cells.set(line, value.trim()));
  resultOf(await runCopy(client, statement, file, { signal, onRejected }));
  known.set(statement, cells);
  return cells;
}
