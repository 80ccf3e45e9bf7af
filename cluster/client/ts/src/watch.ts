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
}

export type WatchLine = Transition | Progress;

export async function* follow(transport: Transport, path: string, position: string, silenceMs: number, signal?: AbortSignal): AsyncGenerator<WatchLine, void> {
  const retries = new Retries(transport, signal);
  for (;;) {
    const from = position && `&from=${encodeURIComponent(position)}`;
    const attempt = new Attempt(transport, { path: path + from, silenceMs, marksEveryMs, repeatable: true, signal });
    try {
      for await (const line of readLines(attempt)) {
        signal?.throwIfAborted();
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
async function* readLines(attempt: Attempt): AsyncGenerator<WatchLine, void> {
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
  initial?: boolean;
  cause?: string;
  due?: string;
  silent?: boolean;
  fields?: Record<string, Cell> | null;
}

function parseLine(text: string): WatchLine {
  const line: { "@error"?: Problem; "@progress"?: { position: string; at?: string; stalled?: string[] } } = decodeObject(text) ?? {};
  if (line["@error"]) {
    const error = new MusterError(line["@error"], 200);
    throw error.code === "UNAVAILABLE" ? new TemporaryError(error) : error;
  }
  if (line["@progress"]) {
    const { position, at, stalled = [] } = line["@progress"];
    return { transition: "progress", position, at: at ? new Date(at) : null, stalled };
  }
  if (!("position" in line)) throw new MusterError({ code: "BAD_ANSWER", message: `a line is not of a watch: ${JSON.stringify(text.slice(0, 200))}` }, 200);
  const { at, due, fields, ...rest } = line as SentTransition;
  const values = Object.entries(fields ?? {}).map(([name, cell]) => [name, name === "@errors" ? cell : decodeCell(cell)] as const);
  return { initial: false, cause: "", silent: false, ...rest, at: new Date(at), due: due ? new Date(due) : null, fields: Object.fromEntries(values) };
}
