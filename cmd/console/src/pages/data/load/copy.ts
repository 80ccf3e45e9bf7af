import { RequestError, linesOf, unreachable, type Client, type Problem, type Schemas } from '../../../api';
import { unquoted } from '../unquoted';
import type { Option } from './options';

export type Copied = Schemas['ProtocolCopied'];
export type Progress = Schemas['ProtocolCopyProgress'];
export type Rejection = Schemas['ProtocolRejection'];

/** How a COPY ended. With an error, the result says what was read or stored before it. */
export interface Outcome {
  result: Copied;
  error?: RequestError;
}

/** The error of a COPY, with the options that may each mend it. */
export class CopyError extends RequestError {
  constructor(
    problem: Problem,
    readonly choices: Option[],
  ) {
    super(problem);
  }
}

/** The options that the server proposes with one of its messages. */
export function choicesAbout(message: string, result: Copied | undefined): Option[] {
  return (result?.choices ?? []).filter(({ about }) => about === message).map(({ name, value }) => ({ name, value }));
}

/** A property whose values a dry run adds up, and one for each of whose values only one row counts. */
export interface Summed {
  sum: string;
  per?: string;
}

export interface CopyOptions extends Partial<Summed> {
  /** Stops it. */
  signal?: AbortSignal;
  onProgress?: (progress: Progress) => void;
  /** Gets all rejected rows, some at a time. */
  onRejected?: (rows: Rejection[]) => void;
  /** Runs nothing, and answers the first rows. */
  sample?: boolean;
}

/** Has the server run a COPY with a file. */
export async function runCopy(client: Client, statement: string, file: File, options: CopyOptions): Promise<Outcome> {
  const { signal, onProgress, onRejected, sample, sum, per } = options;
  try {
    await file.slice(0, 1).arrayBuffer();
  } catch {
    // The browser would report this as a failure of the network.
    throw new RequestError({
      code: 'INVALID',
      message: 'the file has changed since you chose it, or cannot be read',
      hint: 'choose it again',
    });
  }
  const search = new URLSearchParams({
    statement,
    ...(sample && { sample: 'true' }),
    ...(onRejected && { rejections: 'all' }),
    ...(sum && { sum }),
    ...(per && { sum_per: per }),
  });
  const response = await client.request(`${client.basePath('copy')}?${search.toString()}`, {
    method: 'POST',
    body: file,
    signal,
    headers: { 'Content-Type': 'application/octet-stream' },
  });
  for await (const text of linesOf(response, signal)) {
    const { progress, rejections, result, error } = JSON.parse(text) as Schemas['CopyLine'];
    if (result) return { result, error: error ? new CopyError(error, choicesAbout(error.message, result)) : undefined };
    if (rejections) onRejected?.(rejections);
    if (progress) onProgress?.(progress);
  }
  throw unreachable('the answer broke off');
}

export function resultOf({ result, error }: Outcome): Copied {
  if (error) throw error;
  return result;
}

/** What a dry run says of an attribute or property. */
export function copiedColumn(result: Copied | undefined, name: string): Schemas['ProtocolCopiedColumn'] | undefined {
  return result?.columns?.find((column) => unquoted(column.name) === name);
}
