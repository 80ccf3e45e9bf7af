// A small client of Muster for Node and browsers: queries, a writer that batches and retries safely, and a watch that resumes.

export { Client, type ClientOptions } from "./client.js";
export { MusterError, WriteError, type Question, type Rejection } from "./errors.js";
export { quoteName, type Params } from "./query.js";
export type { Note, Totals } from "./report.js";
export type { Column, Copied, Result } from "./result.js";
export type { ScriptParams } from "./script.js";
export { Decimal, type Input, type Value } from "./values.js";
export type { Change, ChangeLine, ChangeProgress, Progress, Transition, WatchLine, WatchOptions } from "./watch.js";
export type { Writer, WriterOptions } from "./writer.js";
