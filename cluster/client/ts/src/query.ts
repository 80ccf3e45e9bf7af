// A statement as a request.

import { MusterError } from "./errors.js";
import { newKey, type Request, type Transport } from "./transport.js";
import { encode, type Input } from "./values.js";

// The first word of a statement says whether it only reads. Blanks, parentheses and comments, which do not nest, may precede it.
// Any other statement is sent again only if it is known to have changed nothing.
const reads = /^(?:[\s(]|--[^\n]*\n|\/\*[^*]*\*+(?:[^*/][^*]*\*+)*\/)*(COUNT|SELECT|OVERLAP|FUNNEL|AFFINITY|SHOW|DESCRIBE|EXPLAIN|REPORT)\b/i;
const takesKey = /^\s*(TRACK|(UPSERT|DELETE|MERGE)\s+(CONTACT|OBJECT))\b/i;
const keyRefused = "this statement cannot have an idempotency key";

const beginsWithWith = /^(?:[\s(]|--[^\n]*\n|\/\*[^*]*\*+(?:[^*/][^*]*\*+)*\/)*WITH\b/i;
// A comment, or in the group a text, a quoted name, a word or another character.
const tokens = /--[^\n]*|\/\*.*?(?:\*\/|$)|('[^']*'|"[^"]*"|\w+|\S)/gs;

/** An array of values for $1, $2, or an object for $name. */
export type Params = readonly Input[] | Readonly<Record<string, Input>>;

/** Returns a name as a statement writes it, whatever characters it has. Names cannot be parameters. */
export function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

function onlyReads(statement: string): boolean {
  const first = beginsWithWith.exec(statement);
  return first ? endsInQuery(statement.slice(first[0].length)) : reads.test(statement);
}

/** Says whether a query follows the definitions of a WITH, and none of them writes. */
function endsInQuery(afterWith: string): boolean {
  let depth = 0;
  let before = "";
  for (const match of afterWith.matchAll(tokens)) {
    const token = match[1]?.toUpperCase();
    if (token === undefined) continue;
    if (["(", ")"].includes(before) && ["INSERT", "UPDATE", "DELETE"].includes(token)) return false;
    // AS follows the names of columns.
    if (depth === 0 && before === ")" && token !== "," && token !== "AS") return ["SELECT", "COUNT", "("].includes(token);
    if (token === "(") depth++;
    if (token === ")") depth--;
    before = token;
  }
  return false;
}

/** The first words only suggest that a statement takes a key. The server knows, and refuses one before it changes anything. */
export async function runStatement(transport: Transport, request: Request): Promise<object> {
  try {
    return await transport.call(request);
  } catch (error) {
    if (!request.key || !(error instanceof MusterError) || !error.message.startsWith(keyRefused)) throw error;
  }
  return transport.call({ ...request, key: "", repeatable: false });
}

export function statementRequest(base: string, statement: string, params: Params | undefined, timeoutMs: number): Request {
  const writes = !onlyReads(statement);
  const key = takesKey.test(statement) ? newKey() : "";
  const path = `/v1/query?${new URLSearchParams({ base, format: "json" }).toString()}`;
  const body = encode({ statement, params });
  return { path, silenceMs: timeoutMs, body, contentType: "application/json", writes, repeatable: !writes || key !== "", key, isStatement: true, spreads: !writes };
}
