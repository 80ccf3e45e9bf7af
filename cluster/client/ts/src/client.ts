import type { MusterError } from "./errors.js";
import { Nodes } from "./nodes.js";
import { runStatement, statementRequest, type Params } from "./query.js";
import { resultOf, type Copied, type Result } from "./result.js";
import { runScript, type ScriptParams } from "./script.js";
import { authorization, isExposed, parseAddress, sender } from "./servers.js";
import { Session } from "./session.js";
import { Transport } from "./transport.js";
import type { Value } from "./values.js";
import { changeLine, follow, watchLine, type ChangeLine, type WatchLine, type WatchOptions } from "./watch.js";
import { Writer, type WriterOptions } from "./writer.js";

export interface ClientOptions {
  base?: string;
  /** Sends reads to the first address that works, as writes are, and does not spread them over all. */
  preferFirst?: boolean;
  /** The login is a token, or a user with a password. It goes to another machine only over TLS, unless insecure is set. */
  token?: string;
  user?: string;
  password?: string;
  insecure?: boolean;
  /** The text of ca.crt, which is trusted in place of the system's authorities. Only in Node. */
  ca?: string;
  /** How fresh reads must be, such as "session". */
  consistency?: string;
  /** How long a statement may be silent: 300,000. */
  timeoutMs?: number;
  /** How long a watch or a batch may be silent: 30,000. */
  silenceMs?: number;
  /** How long a request is sent again after its first failure: 60,000. */
  retryForMs?: number;
  /** Is told of each failure that is tried again. */
  onRetry?: (error: MusterError) => void;
}

/** Talks to a server or to the nodes of a cluster. It connects with its first request. */
export class Client {
  readonly #transport: Transport;
  readonly #base: string;
  readonly #timeoutMs: number;
  readonly #silenceMs: number;

  constructor(urls: string | readonly string[], options: ClientOptions = {}) {
    const addresses = [urls].flat().map(parseAddress);
    if (addresses.length === 0) throw new TypeError("there is no address; give one like http://127.0.0.1:7070");
    const login = authorization(options.token, options.user, options.password);
    const exposed = addresses.find(isExposed);
    if (login && exposed && !options.insecure) throw new TypeError(`the login would go to ${exposed.origin} without TLS; write https://, or set insecure`);
    const servers = addresses.map((url) => url.href.replace(/\/$/, ""));
    const session = new Session(options.consistency ?? "");
    const send = sender(options.ca);
    this.#transport = new Transport(new Nodes(servers, send), login, session, send, options.preferFirst ?? false, options.retryForMs ?? 60_000, options.onRetry);
    this.#base = options.base ?? "";
    this.#timeoutMs = options.timeoutMs ?? 300_000;
    this.#silenceMs = options.silenceMs ?? 30_000;
  }

  /** Runs one statement. Returns its whole answer, or throws a MusterError. Row is the caller's word, and is not checked. */
  async query<Row = Record<string, Value>>(statement: string, params?: Params, options: { signal?: AbortSignal } = {}): Promise<Result<Row>> {
    const request = statementRequest(this.#base, statement, params, this.#timeoutMs);
    return resultOf(await runStatement(this.#transport, { ...request, signal: options.signal })) as Result<Row>;
  }

  /**
   * Runs statements that semicolons separate, up to the first that fails, and returns the result of each.
   * Nothing is run if one does not parse or lacks a value. USE holds to the end of the script.
   * A MusterError has its position in the script, and the results of the statements before.
   */
  script(script: string, params: ScriptParams = {}, options: { signal?: AbortSignal } = {}): Promise<Result[]> {
    return runScript(this.#transport, this.#base, script, params, { silenceMs: this.#timeoutMs, signal: options.signal });
  }

  /** Runs COPY … FROM with the content of the file that it names. */
  async copy(statement: string, file: string | Uint8Array, options: { signal?: AbortSignal } = {}): Promise<Copied> {
    const path = `${this.#basePath()}/copy?${new URLSearchParams({ statement }).toString()}`;
    const request = { path, silenceMs: this.#timeoutMs, body: file, contentType: "application/octet-stream", signal: options.signal };
    return (await this.#transport.call({ ...request, writes: true, repeatable: false, copies: true, isStatement: true })) as Copied;
  }

  /** Returns a writer for "contacts", "events/TYPE", "objects/TYPE" or "lookups/NAME", which must be closed. */
  writer(table: string, options: WriterOptions = {}): Writer {
    const [known, kind, name = ""] = /^(?:contacts|(events|objects|lookups)\/(.+))$/.exec(table) ?? [];
    if (!known) throw new TypeError(`${JSON.stringify(table)} is no table; write contacts, events/TYPE, objects/TYPE or lookups/NAME`);
    const path = kind ? `${kind}/${encodeURIComponent(name)}` : table;
    const params = { reject_undeclared: String(options.onRejected !== undefined), ...options.params };
    return new Writer(this.#transport, `${this.#basePath()}/${path}?${new URLSearchParams(params).toString()}`, this.#silenceMs, { ...options, params });
  }

  /**
   * Yields who enters and leaves live segments, and progress marks. It connects when the first line is asked for.
   * After that line it resumes for as long as it takes. It throws what does not pass, such as POSITION_EXPIRED.
   *
   * @param position that of the last line that was handled, "start" for the members first, or none for what happens from then on
   */
  watch(segments: string | readonly string[], position?: string | null, options: WatchOptions = {}): AsyncGenerator<WatchLine, void> {
    return this.#watchTransitions(new URLSearchParams([segments].flat().map((name) => ["segment", name])), position, options);
  }

  /** Is watch for all live segments. One that is created later joins with its members. */
  watchSegments(position?: string | null, options: WatchOptions = {}): AsyncGenerator<WatchLine, void> {
    return this.#watchTransitions(new URLSearchParams({ segments: "all" }), position, options);
  }

  /**
   * Yields the changes of contacts and of types of events and objects, and progress marks. It connects and resumes as watch does.
   *
   * @param position that of the last line that was handled, "start" for all rows first, or none for what happens from then on
   */
  watchChanges(tables: string | readonly string[], position?: string | null, options: Pick<WatchOptions, "signal"> = {}): AsyncGenerator<ChangeLine, void> {
    const query = new URLSearchParams([tables].flat().map((name) => ["changes", name]));
    const path = `${this.#basePath()}/watch?${query.toString()}`;
    return follow(this.#transport, { path, makeLine: changeLine }, position ?? "", this.#silenceMs, options.signal);
  }

  #watchTransitions(query: URLSearchParams, position: string | null | undefined, options: WatchOptions): AsyncGenerator<WatchLine, void> {
    for (const field of options.fields ?? []) query.append("field", field);
    const path = `${this.#basePath()}/watch?${query.toString()}`;
    return follow(this.#transport, { path, makeLine: watchLine }, position ?? "", this.#silenceMs, options.signal);
  }

  #basePath(): string {
    if (!this.#base) throw new TypeError("the client has no base; name one when you make it");
    return `/v1/bases/${encodeURIComponent(this.#base)}`;
  }
}
