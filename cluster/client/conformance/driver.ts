// Carries out the commands of the tests with the TypeScript client, in Node or in a browser. See harness.py.

import { Client, Decimal, MusterError, quoteName, type ClientOptions, type Note, type Params, type Rejection, type ScriptParams, type ChangeLine, type WatchLine, type Writer } from "../ts/src/index.js";

type Command =
  | ({ do: "client"; urls: string[]; prefer_first?: boolean; timeout?: number; silence?: number; retry_for?: number } & ClientOptions)
  | { do: "query"; statement: string; params: unknown }
  | { do: "queries"; statement: string; count: number }
  | { do: "another"; url: string }
  | { do: "script"; script: string; params: unknown }
  | { do: "copy"; statement: string; file: string }
  | { do: "quote"; name: string }
  | { do: "writer"; table: string; batch_rows?: number; linger: number; callback?: boolean; params?: Record<string, string> }
  | { do: "add"; rows: object[] }
  | { do: "watch"; segments: string[]; position: string | null; fields: string[] }
  | { do: "watch_segments"; position: string | null; fields: string[] }
  | { do: "watch_changes"; tables: string[]; position: string | null }
  | { do: "flush" | "close" | "next" | "next_change" };

function mapValues(record: object, convert: (value: unknown) => unknown): object {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, convert(value)]));
}

function native(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(native);
  if (typeof value === "object" && value !== null) return mapValues(value, native);
  const [tag, digits = ""] = String(value).split(":");
  if (tag === "object") return { hidden: 1, toJSON: () => String(value).slice("object:".length) };
  if (tag === "int") return BigInt(digits);
  if (tag === "decimal") return new Decimal(digits);
  if (tag === "float") return Number(digits);
  return tag === "time" ? new Date(Number(digits)) : value;
}

function tagged(value: unknown): unknown {
  if (value instanceof Date) return `time:${String(value.getTime())}`;
  if (value instanceof Decimal) return `decimal:${value.text}`;
  if (typeof value === "bigint" || Number.isSafeInteger(value)) return `int:${String(value)}`;
  return typeof value === "number" ? `float:${String(value)}` : value;
}

let client: Client;
let writer: Writer;
let lines: AsyncGenerator<WatchLine, void> | undefined;
let changes: AsyncGenerator<ChangeLine, void> | undefined;
const reported: Rejection[] = [];
const notes: Note[] = [];

async function run(command: Command & { deadline?: number }): Promise<object | undefined> {
  const signal = command.deadline ? AbortSignal.timeout(1000 * command.deadline) : undefined;
  switch (command.do) {
    case "client": {
      await lines?.return();
      await changes?.return();
      const { urls, prefer_first, timeout, silence, retry_for } = command;
      const times = { timeoutMs: timeout && 1000 * timeout, silenceMs: silence && 1000 * silence, retryForMs: retry_for && 1000 * retry_for };
      client = new Client(urls, { ...command, ...times, preferFirst: prefer_first });
      return;
    }
    case "query": {
      const result = await client.query(command.statement, native(command.params) as Params, { signal });
      return { ...result, rows: result.rows.map((row) => mapValues(row, tagged)) };
    }
    case "queries":
      await Promise.all(Array.from({ length: command.count }, () => client.query(command.statement)));
      return;
    case "another": {
      // Under another URL, this module is loaded again with variables of its own.
      const another = (await import(`${import.meta.url}?${encodeURIComponent(command.url)}`)) as { serve: typeof serve };
      another.serve(command.url).catch(() => undefined); // it fails when its case has ended
      return;
    }
    case "script":
      return { results: await client.script(command.script, native(command.params) as ScriptParams, { signal }) };
    case "copy":
      return client.copy(command.statement, new TextEncoder().encode(command.file), { signal });
    case "quote":
      return { quoted: quoteName(command.name) };
    case "writer": {
      const onRejected = command.callback ? (rejection: Rejection) => reported.push(rejection) : undefined;
      const onNote = command.callback ? (note: Note) => notes.push(note) : undefined;
      notes.length = 0;
      writer = client.writer(command.table, { batchRows: command.batch_rows, lingerMs: 1000 * command.linger, params: command.params, onRejected, onNote });
      return;
    }
    case "add":
      for (const row of command.rows) await writer.add(native(row) as object);
      return;
    case "flush":
      return { totals: await writer.flush() };
    case "close":
      return { totals: await writer.close(), reported: reported.splice(0), notes };
    case "watch":
      await lines?.return();
      lines = client.watch(command.segments, command.position, { fields: command.fields });
      return;
    case "watch_segments":
      await lines?.return();
      lines = client.watchSegments(command.position, { fields: command.fields });
      return;
    case "watch_changes":
      changes = client.watchChanges(command.tables, command.position);
      return;
    case "next_change": {
      const line = (await changes?.next())?.value;
      if (line?.change === "progress") return { ...mapValues(line, tagged), expired: Object.keys(line.expired) };
      return line ? { ...mapValues(line, tagged), rows: line.rows.map((row) => mapValues(row, tagged)) } : undefined;
    }
    case "next": {
      const line = (await lines?.next())?.value;
      if (line?.transition === "progress") return { ...mapValues(line, tagged), fields: {} };
      return line ? { ...mapValues(line, tagged), segment_key: line.segmentKey, fields: mapValues(line.fields, tagged) } : undefined;
    }
  }
}

function describe(error: unknown): object {
  return { error: error instanceof MusterError ? Object.assign({ message: error.message }, error) : { code: "USAGE", message: String(error) } };
}

export async function serve(tests: string): Promise<never> {
  for (let reply = {}; ; ) {
    const response = await fetch(tests, { method: "POST", body: JSON.stringify(reply) });
    reply = (await run((await response.json()) as Command).catch(describe)) ?? {};
  }
}
