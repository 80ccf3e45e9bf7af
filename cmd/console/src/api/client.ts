import { parseAnswer, type Answer } from './answer';
import type { Dialect } from './dialect';
import { errorOf, unreachable } from './error';
import { parseExact, stringifyExact, type Exact } from './exact';
import { guardFormulas } from './formulas';
import type { Checked, Completions, Schema, Warning } from './types';

/** Sends a request to a server and adds the login. The path begins with /v1/. */
export type Send = (path: string, init: RequestInit) => Promise<Response>;

export type Param = string | number | boolean | null | Exact | Param[];
export type Params = Record<string, Param>;

export interface QueryOptions {
  params?: Params;
  signal?: AbortSignal;
  /** Asks for the CSV in which a spreadsheet runs no text as a formula, and a list such as the tags is no JSON. */
  excel?: boolean;
  /** With `excel`: numbers have a decimal comma, and semicolons separate the fields. */
  decimalComma?: boolean;
  /** The zone in which a file has its timestamps, instead of UTC. A spreadsheet always has the base's. */
  timezone?: string;
  /** A person has typed the statement, and is warned where PostgreSQL would compute another result. */
  isTyped?: boolean;
}

/** The server's public routes, for one base. All methods throw a RequestError, or the reason of their signal. */
export class Client {
  constructor(
    readonly send: Send,
    readonly base: string,
    private readonly onWarnings?: (warnings: Warning[]) => void,
    readonly dialect: Dialect = 'muster',
  ) {}

  /** Returns a client that reports the warnings of its statements to this listener alone. */
  reportingTo(onWarnings: (warnings: Warning[]) => void): Client {
    return new Client(this.send, this.base, onWarnings, this.dialect);
  }

  /** Returns a client that does not report the warnings which `takes` says yes to. */
  withholding(takes: (warning: Warning) => boolean): Client {
    return this.reportingTo((warnings) => this.onWarnings?.(warnings.filter((warning) => !takes(warning))));
  }

  /** Returns a client whose statements are in a dialect. */
  inDialect(dialect: Dialect): Client {
    return new Client(this.send, this.base, this.onWarnings, dialect);
  }

  /** Returns an answer with a status of 2xx, whose body is not read yet. */
  async request(path: string, init: RequestInit = {}): Promise<Response> {
    const response = await overNetwork(this.send(path, init), init.signal);
    if (!response.ok) throw await errorOf(response);
    return response;
  }

  async get<T>(path: string, signal?: AbortSignal): Promise<T> {
    return JSON.parse(await this.text(path, { signal })) as T;
  }

  /** Posts JSON. Numbers of the answer that a double would change are Exact. */
  async post<T>(path: string, body: unknown, signal?: AbortSignal): Promise<T> {
    return parseExact(await this.text(path, posting(body, signal))) as T;
  }

  /** Returns the path of a route of this base, such as basePath('contacts', id). */
  basePath(...parts: string[]): string {
    return `/v1/bases/${[this.base, ...parts].map(encodeURIComponent).join('/')}`;
  }

  async query(statement: string, { params, signal }: QueryOptions = {}): Promise<Answer> {
    const path = this.inBase('/v1/query', { dialect: this.dialect });
    const answer = parseAnswer(statement, await this.text(path, posting({ statement, params }, signal)));
    if (answer.warnings.length > 0) this.onWarnings?.(answer.warnings);
    return answer;
  }

  /** Runs a statement and returns its answer unread, in a format such as csv, or ndjson for a WATCH. */
  stream(
    statement: string,
    format: string,
    { params, signal, excel, decimalComma, timezone, isTyped }: QueryOptions = {},
  ): Promise<Response> {
    const sheet = excel && { excel: 'true', decimal: decimalComma ? ',' : '.', sets: ';' };
    const meaning: Record<string, string> = isTyped && this.dialect === 'muster' ? { interactive: 'true' } : { dialect: this.dialect };
    const path = this.inBase('/v1/query', { format, ...meaning, ...sheet, ...(timezone && { timezone }) });
    return this.request(path, posting({ statement, params }, signal));
  }

  /** Returns the whole answer as a file's content. An answer that breaks off is an error. No CSV runs a formula. */
  async export(statement: string, format: string, options: QueryOptions = {}): Promise<Blob> {
    const file = await overNetwork((await this.stream(statement, format, options)).blob(), options.signal);
    if (format !== 'csv' || options.excel) return file;
    const { csv, cells } = guardFormulas(await file.text());
    if (cells === 0) return file;
    const counted = cells === 1 ? '1 cell' : `${cells} cells`;
    const message = `${counted} that a spreadsheet would run as a formula got an apostrophe in front`;
    this.onWarnings?.([{ message, start: 0, end: 0 }]);
    return new Blob([csv], { type: file.type });
  }

  check(statement: string, signal?: AbortSignal): Promise<Checked> {
    return this.post(this.inBase('/v1/check', { dialect: this.dialect }), { statement }, signal);
  }

  /** Checks a condition alone. The forms and the ranges of the answer are those of the condition. */
  checkCondition(condition: string, signal?: AbortSignal): Promise<Checked> {
    return this.post(this.inBase('/v1/check'), { condition }, signal);
  }

  /** The cursor, and the ranges of the answer, count bytes of UTF-8. */
  complete(text: string, cursor: number, signal?: AbortSignal): Promise<Completions> {
    return this.post(this.inBase('/v1/complete'), { text, cursor }, signal);
  }

  schema(signal?: AbortSignal): Promise<Schema> {
    return this.get(this.basePath('schema'), signal);
  }

  /** Returns the attributes into which sources write the fields email and phone, where these have other names. */
  async addressAttributes(signal?: AbortSignal): Promise<Record<string, string | undefined>> {
    return (await this.get<Schema>(`${this.basePath('schema')}?addresses=true`, signal)).addresses ?? {};
  }

  private inBase(path: string, more: Record<string, string> = {}): string {
    return `${path}?${new URLSearchParams(this.base ? { base: this.base, ...more } : more).toString()}`;
  }

  private async text(path: string, init: RequestInit): Promise<string> {
    return overNetwork((await this.request(path, init)).text(), init.signal);
  }
}

function posting(body: unknown, signal?: AbortSignal): RequestInit {
  return { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: stringifyExact(body), signal };
}

async function overNetwork<T>(transfer: Promise<T>, signal?: AbortSignal | null): Promise<T> {
  try {
    return await transfer;
  } catch {
    signal?.throwIfAborted();
    throw unreachable();
  }
}

/** Yields the lines of a body as they arrive. */
export async function* linesOf(response: Response, signal?: AbortSignal): AsyncGenerator<string> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  while (reader) {
    const { done, value } = await overNetwork(reader.read(), signal);
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    yield* lines.filter((line) => line !== '');
  }
}
