// Reads a list of people as it comes from a spreadsheet, a text file or the field To of a mail.

/** Rows of cells, without blanks around them and without empty rows. */
export type Cells = string[][];

const delimiters = ['\t', ';', ','];

function delimiterOf(text: string): string {
  const lines = text
    .slice(0, 10_000)
    .replace(/"[^"]*"/g, '')
    .trim()
    .split(/[\r\n]+/, 5);
  // A decimal comma makes commas frequent in a file of semicolons, but not in its heading.
  return delimiters.find((mark) => lines.every((line) => line.includes(mark))) ?? delimiters.find((mark) => text.includes(mark)) ?? ',';
}

export function cellsOf(text: string): Cells {
  const mark = delimiterOf(text);
  const cell = new RegExp(`(?: *"((?:[^"]|"")*)" *(?=[${mark}\\r\\n]|$)|([^${mark}\\r\\n]*))(${mark}|\\r\\n?|\\n|$)`, 'gy');
  const rows: Cells = [[]];
  for (const [, quoted, bare = '', end] of text.matchAll(cell)) {
    rows.at(-1)?.push((quoted?.replaceAll('""', '"') ?? bare).trim());
    if (end === '') break;
    if (end !== mark) rows.push([]);
  }
  return rows.filter((row) => row.some((value) => value !== ''));
}

/** A word with an @. A name in quotes may stand before the @, and may have blanks. */
const wordWithAt = /(?:"[^"@]+"|[^\s<>,;|()[\]"“”„«»]*)@[^\s<>,;|()[\]"“”„«»]*/gu;

function decoded(link: string): string {
  try {
    return decodeURIComponent(link);
  } catch {
    return link;
  }
}

/** Takes off what surrounds an address in a text: quotes, a label, the end of a sentence, and the subject of a link. */
const unwrapped = (word: string) =>
  word
    .replace(/^['‘’`*]*(?:(?:mailto|smtp|e-?mail|to|b?cc):['‘’]?)?/i, '')
    .replace(/(@[^?]*)\?.*/, '$1')
    .replace(/['‘’`*.:!]+$/, '');

/** The addresses in a cell, such as that of "Ann <ann@example.com>". A mistyped one is among them, so that it is listed as not found. */
export function addressesIn(cell: string): string[] {
  if (!/@|%40/.test(cell)) return [];
  const text = cell.replace(/\p{Cf}/gu, '').replace(/mailto:[^\s?]+/gi, decoded);
  return (text.replace(/(@[^\s@/]+)\/(?=[^\s@/]+@)/g, '$1 ').match(wordWithAt) ?? []).map(unwrapped);
}

/** The values in a cell: its addresses, or else the cell itself. */
export function valuesIn(cell: string): string[] {
  const addresses = addressesIn(cell);
  return addresses.length > 0 || cell === '' ? addresses : [cell];
}

const hasAddress = (cell: string) => cell.includes('@');

/** The values of a whole row. The comma in "Doe, Jo <jo@example.com>" has split a name, whose first part is no value. */
export function valuesInRow(row: string[]): string[] {
  return row.flatMap((cell, i) => (!hasAddress(cell) && /^[^<@]+<.*@/.test(row[i + 1] ?? '') ? [] : valuesIn(cell)));
}

/** A run of values is no table: it is one line, has nothing but addresses, or has lines of unlike forms with addresses in several places. */
export function isRun(cells: Cells): boolean {
  if (cells.length === 1 || cells.every((row) => row.every((cell) => cell === '' || hasAddress(cell)))) return true;
  const [first = []] = cells;
  const hasHeadings = first.length > 1 && !first.some(hasAddress);
  const places = new Set(cells.flatMap((row) => row.flatMap((cell, i) => (hasAddress(cell) ? i : []))));
  const fitsFirst = (row: string[]) =>
    row.length === first.length &&
    row.every((cell, i) => cell === '' || first[i] === '' || hasAddress(cell) === hasAddress(first[i] ?? ''));
  return !hasHeadings && places.size > 1 && !cells.every(fitsFirst);
}

/** Decodes a file. Excel writes UTF-16 with a mark, UTF-8, or the code page of Western Europe. Undefined if it is no text. */
export function textOfFile(bytes: Uint8Array): string | undefined {
  const marked = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : undefined;
  if (!marked && bytes.subarray(0, 1000).includes(0)) return undefined;
  try {
    return new TextDecoder(marked ?? 'utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}
