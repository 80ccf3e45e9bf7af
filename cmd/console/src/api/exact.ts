/** A number of JSON whose text a double would change, such as 9007199254740993 or 1.50. */
export class Exact {
  constructor(readonly text: string) {
    if (!/^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(text)) throw new RangeError(`${text} is not a number`);
  }

  toString(): string {
    return this.text;
  }
}

const textOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Parses JSON with each number as its text. */
export function parseNumbersAsTexts(json: string): unknown {
  return JSON.parse(json.replace(textOrNumber, (token) => (token.startsWith('"') ? token : `"${token}"`)));
}

/** Parses JSON. A number that a double would change becomes an Exact. */
export function parseExact(json: string): unknown {
  const merge = (value: unknown, text: unknown): unknown => {
    if (typeof value === 'number') return String(value) === text ? value : new Exact(text as string);
    if (Array.isArray(value)) return value.map((item, i) => merge(item, (text as unknown[])[i]));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, merge(item, (text as Record<string, unknown>)[key])]));
  };
  return merge(JSON.parse(json), parseNumbersAsTexts(json));
}

/** Writes JSON with all digits of each Exact. */
export function stringifyExact(value: unknown): string {
  if (value instanceof Exact) return value.text;
  if (Array.isArray(value)) return `[${value.map(stringifyExact).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  const members = Object.entries(value).filter(([, item]) => item !== undefined);
  return `{${members.map(([key, item]) => `${JSON.stringify(key)}:${stringifyExact(item)}`).join(',')}}`;
}
