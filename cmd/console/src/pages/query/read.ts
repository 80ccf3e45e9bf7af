// Reads the answer to any statement that a user may write, in bounded memory.
import { RequestError, linesOf, parseAnswer, parseNumbersAsTexts, unreachable, type Answer, type Cell, type Problem } from '../../api';

export interface Shown extends Answer {
  /** The server had more rows. */
  isCut?: boolean;
}

export const maxCharacters = 2_000_000;
export const maxWatched = 1000;

/** Closes the beginning of an answer of JSON behind its last whole row. Returns null if it has none. */
export function closeAfterLastRow(json: string): string | null {
  let [depth, end] = [0, 0];
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*(?:"|\\?$)|[[\]{}]/g)) {
    if (token === '[' || token === '{') depth++;
    else if (token === ']' || token === '}') depth--;
    if (token === ']' && depth === 2) end = index + 1;
    if (token === '"stats"' && depth === 1) break;
  }
  return end === 0 ? null : `${json.slice(0, end)}]}`;
}

async function readRows(statement: string, response: Response, limit: number): Promise<Shown> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let json = '';
  while (reader) {
    const { done, value } = await reader.read().catch(() => Promise.reject(unreachable('the answer broke off')));
    if (done) break;
    const beginning = json.length > limit ? closeAfterLastRow(json) : null;
    if (beginning !== null) {
      await reader.cancel();
      return { ...parseAnswer(statement, beginning), isCut: true };
    }
    json += value;
  }
  return parseAnswer(statement, json);
}

const watchColumns = [
  { name: 'at', type: 'TIMESTAMP' },
  { name: 'segment', type: 'TEXT' },
  { name: 'contact', type: 'TEXT' },
  { name: 'transition', type: 'TEXT' },
  { name: 'fields', type: 'TEXT' },
];

type WatchLine = Record<string, Cell | undefined> & { '@error'?: Problem };

async function readWatch(statement: string, response: Response, show: (answer: Shown) => void): Promise<Shown> {
  let answer: Shown = { statement, columns: watchColumns, rows: [], warnings: [], elapsedMs: 0, clock: 0 };
  show(answer);
  for await (const text of linesOf(response)) {
    const line = parseNumbersAsTexts(text) as WatchLine;
    if (line['@error']) throw new RequestError(line['@error']);
    if (!('contact' in line)) continue;
    const row = watchColumns.map(({ name }) => (name === 'fields' && line.fields ? JSON.stringify(line.fields) : (line[name] ?? null)));
    answer = { ...answer, rows: [row, ...answer.rows.slice(0, maxWatched - 1)] };
    show(answer);
  }
  return answer;
}

/** Returns the answer, or the beginning of a long one. A WATCH has no end: `show` gets its newest transitions whenever one arrives. */
export function readAnswer(statement: string, response: Response, show: (answer: Shown) => void, limit = maxCharacters): Promise<Shown> {
  const isWatch = response.headers.get('Content-Type')?.includes('ndjson');
  return isWatch ? readWatch(statement, response, show) : readRows(statement, response, limit);
}
