import type { Result } from "./result.js";

/** An error as the server writes it. */
export interface Problem {
  code: string;
  message: string;
  reason?: string;
  hint?: string;
  line?: number;
  column?: number;
  question?: Question | undefined;
}

/** Why a load has stopped. Run an answer's statement, add its options to the WITH list, and load again. */
export interface Question {
  code: string;
  /** The first rows concerned. */
  rows?: number[];
  row_count?: number;
  columns?: string[];
  answers: { name: string; meaning: string; statement?: string; options?: string }[];
}

/** An error of the server, or of the way to it. Programs decide by code and reason, which never change. */
export class MusterError extends Error {
  override name = "MusterError";
  code: string;
  reason: string;
  hint: string;
  /** In the statement or the script, from 1; 0 if the error has no position. */
  line: number;
  column: number;
  /** Of HTTP; 0 without an answer. */
  status: number;
  /** Set if the input can be read in several ways. */
  question: Question | undefined;
  /** Of the statements of a script that ran before. */
  results: Result[] = [];

  constructor(problem: Problem, status = 0) {
    super(problem.message);
    this.code = problem.code;
    this.reason = problem.reason ?? "";
    this.hint = problem.hint ?? "";
    this.line = problem.line ?? 0;
    this.column = problem.column ?? 0;
    this.status = status;
    this.question = problem.question;
  }
}

/** A row that the server refused. */
export interface Rejection {
  /** Its JSON as it was sent; empty if the server does not say which row it was. */
  row: string;
  column: string;
  reason: string;
}

/** A writer's rows were rejected, or a batch failed. */
export class WriteError extends MusterError {
  override name = "WriteError";
  /** The rows that were rejected since the last error. */
  rejected: Rejection[] = [];
  /** The JSON of the rows that the writer still holds. Its first batch may be stored. */
  unconfirmed: string[] = [];
}

/** An attempt has failed in a way that may pass. Callers never see it. */
export class TemporaryError extends Error {
  /** Its node answers nothing. */
  silent = false;
  /** It has timed out on a healthy node, and would do so again. */
  slow = false;

  constructor(
    readonly error: MusterError,
    /** The attempt is known to have changed nothing. */
    readonly harmless = false,
    readonly retryAfterMs = 0,
  ) {
    super(error.message);
  }
}
