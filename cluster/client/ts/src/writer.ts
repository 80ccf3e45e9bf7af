// The writer: rows into batches, and one batch at a time to the server.

import { MusterError, WriteError, type Rejection } from "./errors.js";
import { notesOf, noTotals, plus, type BatchAnswer, type Note, type Totals } from "./report.js";
import { after } from "./timers.js";
import { ndjson, newKey, type Transport } from "./transport.js";
import { encode } from "./values.js";

const batchBytes = 4 << 20;
const maxRowBytes = 16 << 20; // the server's limit
const maxHeldRejections = 10_000;
const maxRememberedNotes = 10_000;
const statusesOfBadRows = [400, 413, 422];
const utf8 = new TextEncoder();

export interface WriterOptions {
  /** The most rows of a batch: 1,000. */
  batchRows?: number;
  /** How long a row waits for its batch to fill: 1,000. */
  lingerMs?: number;
  /** Takes each rejected row in place of a WriteError. It must not wait for the writer. */
  onRejected?: (rejection: Rejection) => unknown;
  /** Takes each note about columns once, in place of console.warn. It must not wait for the writer. */
  onNote?: (note: Note) => unknown;
  /** Those of the batch's URL, such as { by: "email" }. Rows follow merges and erasures, unless reuse_ids is "true". */
  params?: Record<string, string>;
}

class Batch {
  readonly key = newKey();
  readonly rows: string[] = [];
  bytes = 0;
  /** When it leaves even if it is not full, as performance.now() counts. */
  due = 0;
}

/**
 * Stores rows in their order, each once. Client.writer makes one.
 *
 * It holds two batches: one that fills, and one under way, which keeps its rows and its key until the server has answered it.
 * If that one fails, sending stops, and the next call throws a WriteError. The call after that sends the batch again.
 */
export class Writer {
  readonly #batchRows: number;
  #filling = new Batch();
  #underWay: Batch | undefined;
  #added = 0;
  #answered = 0;
  #totals = noTotals;
  /** The messages of the notes that were reported. */
  readonly #noted = new Set<string>();
  #sending = false;
  #closed = false;
  /** What no call has thrown yet. */
  #failure: MusterError | undefined;
  #rejected: Rejection[] = [];
  #waiting: (() => void)[] = [];
  /** The end of the last call. Calls take turns, so one that the caller has not awaited still comes before a later flush. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly transport: Transport,
    private readonly path: string,
    private readonly silenceMs: number,
    private readonly options: WriterOptions,
  ) {
    this.#batchRows = options.batchRows ?? 1000;
    if (!(this.#batchRows >= 1)) throw new TypeError(`batchRows is ${String(this.#batchRows)}; it must be at least 1`);
  }

  /** Takes a row, and waits while both batches are full. If it throws, it has not taken the row. */
  async add(row: object): Promise<void> {
    const line = encode(row);
    if (!line.startsWith("{")) throw new TypeError("a row is an object of columns");
    const bytes = utf8.encode(line).length + 1;
    if (bytes > maxRowBytes) throw new TypeError(`the row has ${String(bytes)} bytes, and the server takes 16 MiB`);
    return this.#inTurn(async () => {
      if (this.#closed) throw new TypeError("the writer is closed");
      await this.#sendWhile(() => this.#isFull());
      if (this.#failure || this.#rejected.length >= maxHeldRejections) throw this.#takeError();
      if (this.#filling.rows.length === 0) this.#filling.due = performance.now() + (this.options.lingerMs ?? 1000);
      this.#filling.rows.push(line);
      this.#filling.bytes += bytes;
      this.#added++;
      void this.#sendAll();
      if (this.#isFull()) this.#notify();
    });
  }

  /** The totals so far, for a caller whose flush has thrown. */
  get totals(): Totals {
    return { ...this.#totals };
  }

  /** Returns the totals when all rows that were added are durable. Throws a WriteError if some were rejected or are unconfirmed. */
  flush(): Promise<Totals> {
    return this.#inTurn(() => this.#flush());
  }

  /** Takes no more rows, and flushes. If it throws, it may be called again. */
  close(): Promise<Totals> {
    return this.#inTurn(() => {
      this.#closed = true;
      this.#failure = undefined; // a failure from before gets another try
      return this.#flush();
    });
  }

  #inTurn<T>(call: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(call);
    this.#turn = done.catch(() => undefined);
    return done.then(); // a promise of its own, so that an error which nobody awaits still counts as unhandled
  }

  async #flush(): Promise<Totals> {
    this.#filling.due = 0;
    this.#notify();
    await this.#sendWhile(() => this.#answered < this.#added);
    if (this.#failure || this.#rejected.length > 0) throw this.#takeError();
    return this.totals;
  }

  async #sendWhile(condition: () => boolean): Promise<void> {
    while (condition() && !this.#failure) {
      const changed = this.#changed();
      void this.#sendAll();
      await changed;
    }
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #notify(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #isFull(): boolean {
    return this.#filling.rows.length >= this.#batchRows || this.#filling.bytes >= batchBytes;
  }

  #takeError(): WriteError {
    const message = summaryOf(this.#rejected);
    const error = new WriteError(this.#failure ?? { code: "REJECTED", message, hint: "the error lists them" }, this.#failure?.status);
    error.rejected = this.#rejected;
    error.unconfirmed = [...(this.#underWay?.rows ?? []), ...this.#filling.rows];
    this.#failure = undefined;
    this.#rejected = [];
    return error;
  }

  async #sendAll(): Promise<void> {
    if (this.#sending) return;
    this.#sending = true;
    try {
      while (this.#answered < this.#added) {
        const batch = this.#underWay ?? (await this.#nextBatch());
        const [answer, rejected] = await this.#send(batch);
        await this.#reportNotes(answer);
        await this.#report(rejected);
        this.#totals = plus(this.#totals, answer);
        this.#underWay = undefined;
        this.#answered += batch.rows.length;
        this.#notify();
      }
    } catch (failure) {
      this.#failure = failure instanceof MusterError ? failure : new MusterError({ code: "INTERNAL", message: String(failure) });
    }
    this.#sending = false;
    this.#notify();
  }

  async #nextBatch(): Promise<Batch> {
    const batch = this.#filling;
    while (!this.#isFull() && batch.due > performance.now()) {
      const stop = after(batch.due - performance.now(), () => {
        this.#notify();
      });
      await this.#changed();
      stop();
    }
    this.#underWay = batch;
    this.#filling = new Batch();
    this.#notify();
    return batch;
  }

  async #send({ rows, key }: Batch): Promise<[BatchAnswer, Rejection[]]> {
    const { path, silenceMs } = this;
    try {
      const answer: BatchAnswer = await this.transport.call({ path, silenceMs, body: rows.join("\n") + "\n", contentType: ndjson, writes: true, repeatable: true, key });
      return [answer, rejectionsOf(answer, rows)];
    } catch (error) {
      if (!(error instanceof MusterError) || !statusesOfBadRows.includes(error.status) || ["BAD_ANSWER", "INCOMPLETE"].includes(error.code)) throw error;
      const rejected = rows.map((row) => ({ row, column: "", reason: error.message })); // sent again, they would hold up all others for ever
      return [{ rows: rows.length, rejected: rows.length }, rejected];
    }
  }

  async #reportNotes(answer: BatchAnswer): Promise<void> {
    for (const note of notesOf(answer)) {
      if (this.#noted.has(note.message)) continue;
      if (this.#noted.size >= maxRememberedNotes) this.#noted.clear();
      this.#noted.add(note.message);
      try {
        await (this.options.onNote ?? logNote)(note);
      } catch {
        logNote(note);
      }
    }
  }

  /** Keeps the rejections that onRejected does not take, and logs them, since a program may never call flush. */
  async #report(rejected: Rejection[]): Promise<void> {
    const untaken: Rejection[] = [];
    for (const rejection of rejected) {
      try {
        if (this.options.onRejected) await this.options.onRejected(rejection);
        else untaken.push(rejection);
      } catch {
        untaken.push(rejection);
      }
    }
    if (untaken.length === 0) return;
    console.warn(`muster: ${summaryOf(untaken)}`);
    this.#rejected = this.#rejected.concat(untaken);
  }
}

function summaryOf(rejected: Rejection[]): string {
  return `rejected rows: ${String(rejected.length)}; the first because ${rejected[0]?.reason ?? ""}`;
}

function logNote(note: Note): void {
  console.warn(`muster: ${note.message}`);
}

function rejectionsOf({ rejected, errors = [] }: BatchAnswer, rows: string[]): Rejection[] {
  if (rejected === undefined) throw new MusterError({ code: "BAD_ANSWER", message: "the answer is not that of a batch" }, 200);
  return Array.from({ length: rejected }, (_, i) => {
    const { line = 0, column = "", reason } = errors[i] ?? { reason: "the server names only the first 1,000 rejected rows of a batch" };
    return { row: rows[line - 1] ?? "", column, reason };
  });
}
