// Reads the first rows of a file, from below its heading if it has one.
import type { Client } from '../../../api';
import { resultOf, runCopy, type Copied } from './copy';
import { isEmailName, isIdName, type Sample } from './guess';
import type { Option } from './options';
import { idsStatement, sampleStatement } from './statement';

export interface Sampled extends Sample {
  /** The option that names the line with the names of the columns, if that had to be sought. */
  foundHeader?: Option;
}

export const isHeader = ({ name }: Option): boolean => name === 'header';

const namesContact = (name: string) => isEmailName(name) || isIdName(name);

const headerLineIn = ({ header_line }: Copied) => header_line?.toString();

export async function readSample(client: Client, file: File, layout: Option[], signal: AbortSignal): Promise<Sampled> {
  const read = async (options: Option[]): Promise<Sample> => {
    const result = resultOf(await runCopy(client, sampleStatement(file.name, options), file, { signal, sample: true }));
    return { fileName: file.name, columns: result.file_columns ?? [], rows: result.sample ?? [] };
  };
  const sample = await read(layout);
  if (layout.some(isHeader) || sample.columns.some(namesContact)) return sample;

  // The server seeks the header by a column that the statement names. A narrow heading may hide that column from the sample.
  const seek = async (column: string) => (await runCopy(client, idsStatement(file.name, column, layout), file, { signal })).result;
  const guessed = sample.rows.flat().find((cell) => !cell.includes('@') && namesContact(cell)) ?? 'email';
  const first = await seek(guessed);
  // It finds the header by a similar name too, but tells its line only if the name is exact.
  const exact = first.file_columns?.find(namesContact) ?? guessed;
  const line = headerLineIn(first) ?? (exact === guessed ? undefined : headerLineIn(await seek(exact)));
  if (line === undefined) return sample;
  const foundHeader = { name: 'header', value: line };
  return { ...(await read([...layout, foundHeader])), foundHeader };
}
