// Scripts, which the server splits and the client runs statement by statement.

import { MusterError } from "./errors.js";
import { runStatement, statementRequest } from "./query.js";
import { resultOf, type Result } from "./result.js";
import type { Request, Transport } from "./transport.js";
import type { Input } from "./values.js";

interface Statement {
  text: string;
  line: number;
  column: number;
  parameters: string[];
  use?: string;
}

export type ScriptParams = Readonly<Record<string, Input>>;

export async function runScript(transport: Transport, base: string, script: string, params: ScriptParams, limits: Pick<Request, "silenceMs" | "signal">): Promise<Result[]> {
  const split = { ...limits, path: "/v1/split", body: script, contentType: "text/plain", isStatement: true, repeatable: true };
  const { statements } = (await transport.call(split)) as { statements: Statement[] };
  const given = Object.entries(params);
  const missing = new Set(statements.flatMap((statement) => statement.parameters).filter((name) => !Object.hasOwn(params, name)));
  if (missing.size > 0) {
    const message = `the script has no value for $${[...missing].sort().join(", $")}; nothing was run`;
    throw new MusterError({ code: "INVALID", message, hint: "give each in params" });
  }
  const results: Result[] = [];
  for (const statement of statements) {
    if (statement.use !== undefined) {
      base = statement.use;
      results.push(resultOf({}));
      continue;
    }
    const own = Object.fromEntries(given.filter(([name]) => statement.parameters.includes(name)));
    try {
      results.push(resultOf(await runStatement(transport, { ...statementRequest(base, statement.text, own, limits.silenceMs), ...limits })));
    } catch (error) {
      if (error instanceof MusterError) {
        error.results = results;
        placeInScript(error, statement);
      }
      throw error;
    }
  }
  return results;
}

/** An error without a position gets that of its statement. */
function placeInScript(error: MusterError, statement: Statement): void {
  if (error.line <= 1) error.column = Math.max(error.column, 1) + statement.column - 1;
  error.line = Math.max(error.line, 1) + statement.line - 1;
}
