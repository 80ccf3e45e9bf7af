// Takes apart what SHOW TRIGGERS and SHOW CAMPAIGNS write. The server's texts are canonical, so blanks and capitals are as the patterns expect.
import { quoteName } from '../api/quote';

/** The source of a pattern for one name. */
export const namePattern = String.raw`(?:"[^"]*")+|[\p{L}\p{N}_]+`;

export function unquote(text: string): string {
  const mark = text[0];
  return mark === '"' || mark === "'" ? text.slice(1, -1).replaceAll(mark + mark, mark) : text;
}

const dottedName = new RegExp(`^(?:${namePattern})(?:\\.(?:${namePattern}))*$`, 'u');

/** Writes a name as the console does, which quotes more names than the server: Pro becomes "Pro". Any other text stays. */
export function requoted(text: string): string {
  return dottedName.test(text) ? text.replace(new RegExp(namePattern, 'gu'), (name) => quoteName(unquote(name))) : text;
}

/** Returns the text with each character inside quotes, brackets and CASE blanked out, so that a search finds only what stands outside. */
export function outline(text: string): string {
  let depth = 0;
  return text.replace(/'[^']*'|"[^"]*"|[\p{L}\p{N}_.]+|./gsu, (token) => {
    if (/^([([]|CASE)$/.test(token)) depth++;
    const isInside = depth > 0 || /^['"]/.test(token);
    if (/^([)\]]|END)$/.test(token)) depth--;
    return isInside ? '#'.repeat(token.length) : token;
  });
}

export function splitBy(text: string, outlined: string, separator: string): string[] {
  let start = 0;
  return outlined.split(separator).map(({ length }) => {
    const part = text.slice(start, start + length);
    start += length + separator.length;
    return part;
  });
}

export function listItems(text: string): string[] {
  return text === '' ? [] : splitBy(text, outline(text), ', ');
}

/** Returns the conditions that must all hold. */
export function terms(condition: string): string[] {
  if (condition === '') return [];
  const outlined = outline(condition).replace(/( BETWEEN .*?) AND /g, '$1 ### ');
  if (/^#+$/.test(outlined) && condition.startsWith('(')) return terms(condition.slice(1, -1));
  if (outlined.includes(' OR ') || !outlined.includes(' AND ')) return [condition];
  return splitBy(condition, outlined, ' AND ').flatMap(terms);
}

export const allOf = (conditions: string[]): string => conditions.map((condition) => `(${condition})`).join(' AND ');
