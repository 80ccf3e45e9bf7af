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

const address = /[^\s<>,;"]+@[^\s<>,;"]+/g;

/** The values in a cell: the address of "Ann <ann@example.com>", each of several addresses, or else the cell itself. */
export function valuesIn(cell: string): string[] {
  return cell.match(address) ?? (cell === '' ? [] : [cell]);
}

/** One line, or nothing but addresses, is a run of values and no table. */
export function isRun(cells: Cells): boolean {
  return cells.length === 1 || cells.every((row) => row.every((cell) => cell === '' || cell.includes('@')));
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
