// A statement as a request.

import { newKey, type Request } from "./transport.js";
import { encode, type Input } from "./values.js";

// The first word of a statement says whether it only reads. Blanks, parentheses and comments, which do not nest, may precede it.
// Any other statement is sent again only if it is known to have changed nothing.
const reads = /^(?:[\s(]|--[^\n]*\n|\/\*[^*]*\*+(?:[^*/][^*]*\*+)*\/)*(COUNT|SELECT|WITH|OVERLAP|FUNNEL|AFFINITY|SHOW|DESCRIBE|EXPLAIN|REPORT)\b/i;
const takesKey = /^\s*(TRACK|(UPSERT|DELETE|MERGE)\s+(CONTACT|OBJECT))\b/i;

/** An array of values for $1, $2, or an object for $name. */
export type Params = readonly Input[] | Readonly<Record<string, Input>>;

/** Returns a name as a statement writes it, whatever characters it has. Names cannot be parameters. */
export function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function statementRequest(base: string, statement: string, params: Params | undefined, timeoutMs: number): Request {
  const writes = !reads.test(statement);
  const key = takesKey.test(statement) ? newKey() : "";
  const path = `/v1/query?${new URLSearchParams({ base, format: "json" }).toString()}`;
  const body = encode({ statement, params });
  return { path, silenceMs: timeoutMs, body, contentType: "application/json", writes, repeatable: !writes || key !== "", key, isStatement: true, spreads: !writes };
}
