// Requests, and when they may be sent again.

import { MusterError, TemporaryError, type Problem } from "./errors.js";
import { heardForMs, probeEveryMs, type Node, type Nodes } from "./nodes.js";
import { causeOf, connectHint, type Body, type Send } from "./servers.js";
import type { Session } from "./session.js";
import { after, sleep, unlessAborted } from "./timers.js";
import { decodeObject } from "./values.js";

const firstPauseMs = 50;
const longestPauseMs = 2000;
const temporaryStatuses = [429, 502, 503, 504];
const outcomeUnknown = "OUTCOME_UNKNOWN";
export const ndjson = "application/x-ndjson";

export interface Request {
  path: string;
  /** Without a byte for so long, the connection counts as broken. */
  silenceMs: number;
  /** Without one it is a GET. */
  body?: Body;
  contentType?: string;
  writes?: boolean;
  /** It may be sent again when its outcome is unknown. */
  repeatable: boolean;
  key?: string;
  /** Its answer is lines of progress, and then one with the result. */
  copies?: boolean;
  /** It is not sent again if its silence passes on a healthy node. */
  isStatement?: boolean;
  /** How often an answer without an end has a line. */
  marksEveryMs?: number;
  /** It is a read that takes its turn among the nodes. */
  spreads?: boolean;
  signal?: AbortSignal;
}

export function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export class Transport {
  everConnected = false;
  readonly #authorization: string;

  constructor(
    readonly nodes: Nodes,
    authorization: string,
    readonly session: Session,
    readonly send: Send,
    readonly preferFirst: boolean,
    readonly retryForMs: number,
    readonly onRetry?: (error: MusterError) => void,
  ) {
    this.#authorization = authorization;
  }

  /** Returns the whole answer of a request, which it sends as often as is safe. */
  async call(request: Request): Promise<object> {
    try {
      return await this.#call(request);
    } finally {
      if (request.writes) this.session.noteWrite();
      if (request.copies) this.session.incomplete = true; // its answer has no token for its rows
    }
  }

  async #call(request: Request): Promise<object> {
    const retries = new Retries(this, request.signal);
    let mayHaveWritten = false;
    for (;;) {
      const attempt = new Attempt(this, request);
      let error: unknown;
      try {
        const answer = await attempt.answer();
        attempt.node.use();
        return answer;
      } catch (failure) {
        error = await attempt.explain(failure);
      } finally {
        attempt.close();
      }
      request.signal?.throwIfAborted();
      if (error instanceof TemporaryError) {
        attempt.node.leave(error);
        mayHaveWritten ||= request.writes === true && !error.harmless;
        if ((request.repeatable || error.harmless) && !error.slow && (await retries.wait(error))) continue;
        error = error.error;
      }
      if (mayHaveWritten && error instanceof MusterError) {
        error.reason = outcomeUnknown;
        error.hint ||= "the write may have taken effect; look before you send it again";
      }
      throw error;
    }
  }

  pick(request: Request): Node {
    return this.nodes.pick(request.spreads === true && !this.preferFirst && !this.session.followsWrite());
  }

  headersOf(request: Request): Record<string, string> {
    const headers = {
      Authorization: this.#authorization,
      "Muster-Consistency": this.session.consistency(),
      "Muster-Session": this.session.token,
      "Content-Type": request.contentType ?? "",
      "Idempotency-Key": request.key ?? "",
    };
    return Object.fromEntries(Object.entries(headers).filter(([, value]) => value));
  }

  noteAnswer(response: Response): void {
    this.everConnected = true;
    this.session.join(response.headers.get("Muster-Session") ?? "");
  }
}

/** One sending of a request, which must be closed. */
export class Attempt {
  readonly node: Node;
  readonly #controller = new AbortController();
  /** The request is known not to have left. */
  #connecting = false;
  /** Of the last wait for the node. */
  #waitBegan = 0;
  #gaveUp: "silent" | "timed out" | undefined;

  constructor(
    private readonly transport: Transport,
    private readonly request: Request,
  ) {
    request.signal?.throwIfAborted();
    request.signal?.addEventListener("abort", this.close);
    this.node = transport.pick(request);
  }

  readonly close = (): void => {
    this.request.signal?.removeEventListener("abort", this.close);
    this.#controller.abort();
  };

  async open(): Promise<Response> {
    const { transport, request } = this;
    const method = request.body === undefined ? "GET" : "POST";
    // A write that is not repeatable may still go to another node if it has never left for this one.
    const onConnecting = request.repeatable || this.node.alone ? undefined : (connecting: boolean) => (this.#connecting = connecting);
    const outgoing = { method, headers: transport.headersOf(request), body: request.body, signal: this.#controller.signal, onConnecting };
    const response = await this.#receive(transport.send(this.node.url + request.path, outgoing), probeEveryMs);
    transport.noteAnswer(response);
    return response;
  }

  /** Tells a silent node from a slow statement, if the attempt has failed because it was no longer waited for. */
  async explain(error: unknown): Promise<unknown> {
    const { node, request } = this;
    const failure = error instanceof MusterError ? new TemporaryError(error) : error;
    const timedOut = this.#gaveUp === "timed out" && request.isStatement === true && !this.#connecting;
    if (!(failure instanceof TemporaryError) || (!timedOut && this.#gaveUp !== "silent")) return error;
    const silent = !timedOut || (await unlessAborted(node.isSilent(this.#waitBegan), request.signal));
    if (silent === undefined) {
      node.doubt();
    } else if (silent) {
      failure.silent = true;
    } else {
      failure.slow = true;
      failure.error.message = `the statement has timed out after ${String(request.silenceMs)} ms, although ${node.url} is healthy`;
      failure.error.hint = "raise timeoutMs, or see with EXPLAIN why it is slow";
    }
    return failure;
  }

  async *texts(response: Response): AsyncGenerator<string, void> {
    const reader = response.body?.getReader();
    const decoder = new TextDecoder();
    const firstProbeMs = Math.max(probeEveryMs, (this.request.marksEveryMs ?? 0) + heardForMs);
    while (reader) {
      const { done, value } = await this.#receive(reader.read(), firstProbeMs);
      if (done) return;
      yield decoder.decode(value, { stream: true });
    }
  }

  async document(response: Response): Promise<object | undefined> {
    let whole = "";
    try {
      for await (const text of this.texts(response)) whole += text;
    } catch (error) {
      if (error instanceof TemporaryError) return undefined;
      throw error;
    }
    return decodeObject(whole);
  }

  async answer(): Promise<object> {
    const response = await this.open();
    if (response.status === 200 && this.request.copies) return this.#copied(response);
    if (response.status === 200 && response.headers.get("Content-Type") === ndjson) {
      throw new MusterError({ code: "INVALID", message: "the answer of a WATCH has no end", hint: "call watch in place of query" });
    }
    const document = await this.document(response);
    // A long answer has its last token in a trailer, which fetch drops.
    if (this.request.writes && document && "stats" in document && !response.headers.has("Muster-Rows")) this.transport.session.incomplete = true;
    const carriedOut = response.status === 200 || response.status === 422;
    if (document && carriedOut && ["stats", "message", "rejected", "statements"].some((member) => member in document)) return document;
    if (!carriedOut || (document && "error" in document)) throw this.refusal(response, document);
    const hint = this.request.key ? "" : "the connection broke, or the statement failed after its first rows";
    const error = new MusterError({ code: "INCOMPLETE", message: "the answer lacks its end", hint }, response.status);
    throw this.request.key ? new TemporaryError(error) : error;
  }

  refusal({ status, headers }: Response, document: { error?: Partial<Problem> } | undefined): Error {
    const temporary = temporaryStatuses.includes(status) || (status === 408 && Boolean(this.request.key));
    const header = headers.get("Retry-After") ?? "";
    const retryAfterMs = /^\d+$/.test(header) ? 1000 * Number(header) : 0;
    if (document?.error?.code) {
      const error = new MusterError(document.error as Problem, status);
      return temporary ? new TemporaryError(error, header !== "" && error.reason !== outcomeUnknown, retryAfterMs) : error;
    }
    // A proxy has answered, which cannot know what the server did. A browser shows a redirect as the status 0.
    const hint = status === 0 || (status >= 300 && status < 400) ? "redirects are not followed; give the address that it leads to" : "";
    const message = `the status is ${String(status)}, and the answer is not Muster's`;
    const error = new MusterError({ code: temporary ? "UNAVAILABLE" : "BAD_ANSWER", message, hint }, status);
    return temporary ? new TemporaryError(error, false, retryAfterMs) : error;
  }

  async #copied(response: Response): Promise<object> {
    let whole = "";
    for await (const text of this.texts(response)) whole += text;
    const last: { error?: Problem; result?: object } = decodeObject(whole.trimEnd().split("\n").at(-1) ?? "") ?? {};
    if (last.error) throw new MusterError(last.error, response.status);
    if (!last.result) throw new TemporaryError(new MusterError({ code: "INCOMPLETE", message: "the answer lacks its end" }, response.status));
    return last.result;
  }

  /** Waits for the server. Only this time counts as silence, not that which the caller takes for a line. */
  async #receive<T>(step: Promise<T>, firstProbeMs: number): Promise<T> {
    const { node, request } = this;
    this.#waitBegan = performance.now();
    const stopWatchdog = after(request.silenceMs, () => {
      this.#giveUp("timed out");
    });
    const stopProbes = node.alone ? undefined : this.#watchHealth(firstProbeMs); // without another node, waiting is the best chance
    try {
      const received = await step;
      node.hear();
      return received;
    } catch (error) {
      if (request.signal?.aborted) node.doubt();
      const cause = causeOf(error);
      const hint = connectHint(cause) ?? (this.#connecting ? "is the server running there?" : undefined);
      const why = this.#controller.signal.aborted ? "the server is silent" : String(cause);
      const message = hint ? `cannot connect to ${node.url}: ${why}` : `the connection to ${node.url} broke: ${why}`;
      this.transport.everConnected ||= !hint;
      throw new TemporaryError(new MusterError({ code: "UNAVAILABLE", message, hint }), Boolean(hint));
    } finally {
      stopWatchdog();
      stopProbes?.();
    }
  }

  /** Ends the attempt if its node turns out to be silent, unless the function that it returns is called before. */
  #watchHealth(firstProbeMs: number): () => void {
    let waiting = true;
    const probe = () => {
      void this.node.isSilent(this.#waitBegan).then((silent) => {
        if (!waiting) return;
        if (silent) this.#giveUp("silent");
        else stopTimer = after(probeEveryMs, probe);
      });
    };
    let stopTimer = after(firstProbeMs, probe);
    return () => {
      waiting = false;
      stopTimer();
    };
  }

  #giveUp(why: "silent" | "timed out"): void {
    this.#gaveUp = why;
    this.close();
  }
}

/** The pauses between the attempts of one request. */
export class Retries {
  /** Counts from the first failure, which may come late in a long statement. */
  #deadline: number | undefined;
  #pauseMs = firstPauseMs;
  #failures = 0;

  constructor(
    private readonly transport: Transport,
    private readonly signal?: AbortSignal,
  ) {}

  neverGiveUp(): void {
    this.#deadline = Infinity;
  }

  resetPause(): void {
    this.#pauseMs = firstPauseMs;
  }

  /** Waits for the next attempt, or returns false if there is to be none. */
  async wait(failure: TemporaryError): Promise<boolean> {
    this.#deadline ??= performance.now() + this.transport.retryForMs;
    const pauseMs = Math.max(failure.retryAfterMs, (this.#pauseMs * (1 + Math.random())) / 2);
    const wrongAddresses = ++this.#failures >= this.transport.nodes.all.length && !this.transport.everConnected;
    if (wrongAddresses || performance.now() + pauseMs > this.#deadline) return false;
    this.transport.onRetry?.(failure.error);
    await sleep(pauseMs, this.signal);
    this.#pauseMs = Math.min(2 * this.#pauseMs, longestPauseMs);
    return true;
  }
}
