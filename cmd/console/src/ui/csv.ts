// A table as a file for spreadsheets.

export interface Sheet {
  head: string[];
  /** So many of the first columns are texts, or those that are true here. The others are numbers. */
  texts: number | boolean[];
  rows: (string | number | null)[][];
}

/** A spreadsheet drops the zeros before a number, and the digits after the 15th. */
const losesDigits = (text: string) => /^-?\d+(\.\d+)?$/.test(text) && (/^0\d/.test(text) || text.replace(/\D/g, '').length > 15);

/** A spreadsheet runs a text that begins like a formula, unless an apostrophe stands before it. */
const harmless = (text: string) => (/^\s*[=+\-@＝＋－＠]|^[\t\r\n]/.test(text) ? `'${text}` : text);

const quoted = (text: string) => (/[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);

/** With `decimalComma` the fields are separated by semicolons, as spreadsheets expect where numbers have a comma. */
export function csvOf({ head, texts, rows }: Sheet, decimalComma = false): string {
  const field = (value: string | number | null, asText: boolean) => {
    const text = String(value ?? '');
    if (losesDigits(text)) return quoted(`="${text}"`);
    if (asText || Number.isNaN(Number(text))) return quoted(harmless(text));
    return decimalComma ? text.replace('.', ',') : text;
  };
  const isText = (column: number) => (Array.isArray(texts) ? texts[column] !== false : column < texts);
  const lines = [head.map((title) => field(title, true)), ...rows.map((row) => row.map((value, i) => field(value, isText(i))))];
  // The mark at the start tells Excel that this is UTF-8.
  return `\ufeff${lines.map((line) => `${line.join(decimalComma ? ';' : ',')}\r\n`).join('')}`;
}
