const quotedName = /"(?:[^"]|"")*"/.source;
const quotedText = /'(?:[^']|'')*'/.source;
const set = /\[(?:"(?:[^"\\]|\\.)*",?)*\]/.source;
const property = new RegExp(`(${quotedName}|[^ "]+) = (${quotedText}|${set}|[^,]*)(?:, |$)`, 'gy');

const unquoted = (text: string, quote: string) => (text.startsWith(quote) ? text.slice(1, -1).replaceAll(quote + quote, quote) : text);

/** A text is in quotes, so one that reads true stays as it is. */
function inWords(value: string): string {
  if (value === 'true' || value === 'false') return value === 'true' ? 'yes' : 'no';
  return unquoted(value, "'");
}

/** Reads the properties of an event as SHOW CONTACT writes them: a = 'x', b = 2. Returns undefined for any other text. */
export function propertiesOf(text: string): { name: string; value: string }[] | undefined {
  const found = [...text.matchAll(property)];
  if (found.map(([whole]) => whole).join('') !== text) return undefined;
  return found.map(([, name = '', value = '']) => ({ name: unquoted(name, '"'), value: inWords(value) }));
}
