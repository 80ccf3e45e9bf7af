// A watch that resumes after the last line that it has handed out.

import { MusterError, TemporaryError, type Problem } from "./errors.js";
import { Attempt, Retries, type Transport } from "./transport.js";
import { decodeCell, decodeObject, type Cell, type Value } from "./values.js";

/** How often the server sends a progress mark. */
const marksEveryMs = 5000;

export interface WatchOptions {
  /** Attributes or expressions that each transition has. */
  fields?: readonly string[];
  /** Ends the watch, which then throws the signal's reason. */
  signal?: AbortSignal;
}

export interface Transition {
  transition: "entered" | "left";
  /** Where to go on after this line. */
  position: string;
  at: Date;
  segment: string;
  /** Of watchSegments: stays when the segment is renamed, and is never another segment's. */
  segmentKey: string;
  /** Null if the id was erased. */
  contact: string | null;
  /** A member that the position "start" lists. */
  initial: boolean;
  cause: string;
  due: Date | null;
  silent: boolean;
  /** The member "@errors" says which expressions have failed. */
  fields: Record<string, Value | Record<string, string>>;
}

export interface Progress {
  transition: "progress";
  position: string;
  /** Null until the watch has caught up. */
  at: Date | null;
  /** The segments that cannot go on. */
  stalled: string[];
  /** Of watchSegments: the names of all that are watched, by their keys. */
  segments: Record<string, string>;
}

export type WatchLine = Transition | Progress;

/** Some rows of one contact, as they are now. */
export interface Change {
  change: "stored" | "updated" | "deleted" | "merged" | "erased";
  /** Where to go on after this line. */
  position: string;
  at: Date;
  table: string;
  /** Stands for the contact, also after an erasure. */
  key: string;
  /** Null if the id was erased. */
  contact: string | null;
  /** The line is about the contact's events at this time. Null: about all its rows in the table. */
  time: Date | null;
  /** Replace those that the line is about. Without any in the table contacts, the contact is gone from all tables. */
  rows: Record<string, Value>[];
  /** Rows that the position "start" lists. */
  initial: boolean;
  cause: string;
  /** Of a merge: the contact that has the rows now. */
  into: string | null;
  intoKey: string | null;
}

export interface ChangeProgress {
  change: "progress";
  position: string;
  /** Null until the watch has caught up. */
  at: Date | null;
  /** By table: KEEP has ended the events up to this time. */
  expired: Record<string, Date>;
}

export type ChangeLine = Change | ChangeProgress;

/** What a watch asks for, and how it reads a line. */
interface Watched<Line> {
  path: string;
  makeLine: (sent: SentLine) => Line;
}

export async function* follow<Line extends WatchLine | ChangeLine>(
  transport: Transport,
  { path, makeLine }: Watched<Line>,
  position: string,
  silenceMs: number,
  signal?: AbortSignal,
): AsyncGenerator<Line, void> {
  const retries = new Retries(transport, signal);
  for (;;) {
    const from = position && `&from=${encodeURIComponent(position)}`;
    const attempt = new Attempt(transport, { path: path + from, silenceMs, marksEveryMs, repeatable: true, signal });
    try {
      for await (const sent of readLines(attempt)) {
        signal?.throwIfAborted();
        const line = makeLine(sent);
        position = line.position;
        retries.neverGiveUp();
        if (line.at) retries.resetPause(); // the mark that opens a connection does not show that it lasts
        yield line;
      }
    } catch (error) {
      const failure = await attempt.explain(error);
      signal?.throwIfAborted();
      if (!(failure instanceof TemporaryError)) throw failure;
      attempt.node.leave(failure);
      if (!(await retries.wait(failure))) throw failure.error;
    } finally {
      attempt.close();
    }
  }
}

/** Yields the whole lines of one connection, and always ends with an error. */
async function* readLines(attempt: Attempt): AsyncGenerator<SentLine, void> {
  const response = await attempt.open();
  if (response.status !== 200) throw attempt.refusal(response, await attempt.document(response));
  let unfinished = "";
  for await (const text of attempt.texts(response)) {
    const lines = (unfinished + text).split("\n");
    unfinished = lines.pop() ?? "";
    for (const line of lines) yield parseLine(line);
  }
  throw new TemporaryError(new MusterError({ code: "UNAVAILABLE", message: `the watch at ${attempt.node.url} was cut off` }));
}

interface SentTransition extends Pick<Transition, "transition" | "position" | "segment" | "contact"> {
  at: string;
  segment_key?: string;
  initial?: boolean;
  cause?: string;
  due?: string;
  silent?: boolean;
  fields?: Record<string, Cell> | null;
}

interface SentChange extends Pick<Change, "change" | "position" | "table" | "key" | "contact"> {
  at: string;
  time?: string;
  rows: Record<string, Cell>[];
  initial?: boolean;
  cause?: string;
  into?: string;
  into_key?: string;
}

interface SentLine {
  "@error"?: Problem;
  "@progress"?: { position: string; at?: string; stalled?: string[]; segments?: Record<string, string>; expired?: Record<string, string> };
}

function parseLine(text: string): SentLine {
  const line: SentLine = decodeObject(text) ?? {};
  if (line["@error"]) {
    const error = new MusterError(line["@error"], 200);
    throw error.code === "UNAVAILABLE" ? new TemporaryError(error) : error;
  }
  if (line["@progress"] || "position" in line) return line;
  throw new MusterError({ code: "BAD_ANSWER", message: `a line is not of a watch: ${JSON.stringify(text.slice(0, 200))}` }, 200);
}

function dateOf(text?: string): Date | null {
  return text ? new Date(text) : null;
}

function mapValues<From, To>(record: Record<string, From>, convert: (value: From) => To): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, convert(value)]));
}

export function watchLine(line: SentLine): WatchLine {
  if (line["@progress"]) {
    const { position, at, stalled = [], segments = {} } = line["@progress"];
    return { transition: "progress", position, at: dateOf(at), stalled, segments };
  }
  const { at, due, fields, segment_key: segmentKey = "", ...rest } = line as SentTransition;
  const values = Object.entries(fields ?? {}).map(([name, cell]) => [name, name === "@errors" ? cell : decodeCell(cell)] as const);
  return { initial: false, cause: "", silent: false, ...rest, segmentKey, at: new Date(at), due: dateOf(due), fields: Object.fromEntries(values) };
}

export function changeLine(line: SentLine): ChangeLine {
  if (line["@progress"]) {
    const { position, at, expired = {} } = line["@progress"];
    return { change: "progress", position, at: dateOf(at), expired: mapValues(expired, (time) => new Date(time)) };
  }
  const { at, time, rows, into_key: intoKey = null, ...rest } = line as SentChange;
  const decoded = rows.map((row) => mapValues(row, (cell) => decodeCell(cell)));
  return { initial: false, cause: "", into: null, ...rest, intoKey, at: new Date(at), time: dateOf(time), rows: decoded };
}
