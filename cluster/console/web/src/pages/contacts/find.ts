import { quoteName, quoteText, type Schema } from '../../api';

type Attribute = Schema['attributes'][number];

export const maxFound = 50;
const maxSearched = 5;
const maxShown = 4;
const maxWords = 8;

/** The attributes by which people know a contact. */
export function identifying(attributes: Attribute[]): string[] {
  const known = attributes.filter(({ name, type, personal }) => type === 'TEXT' && (personal || /mail|name|phone|mobile/i.test(name)));
  return known.slice(0, maxSearched).map(({ name }) => name);
}

/**
 * Selects the contacts that have each word of a search in one of the searched attributes, in any case. The one whose id it is comes
 * first. Without words it selects the newest.
 */
export function findStatement(search: string, searched: string[], attributes: Attribute[]): string {
  const others = attributes.map(({ name }) => name);
  const shown = [...new Set(['id', ...searched, ...identifying(attributes), 'created_at', ...others])].slice(0, 1 + maxShown);
  const select = `SELECT ${shown.map(quoteName).join(', ')}\nFROM contacts`;
  const words = search.toLowerCase().match(/\S+/g)?.slice(0, maxWords);
  if (!words) return `${select} ORDER BY created_at DESC, id LIMIT ${maxFound}`;
  const has = (word: string) => `(${searched.map((name) => `lower(${quoteName(name)}) CONTAINS ${quoteText(word)}`).join(' OR ')})`;
  return `${select}\nWHERE ${words.map(has).join('\n  AND ')}\nORDER BY id = ${quoteText(search.trim())} DESC, id LIMIT ${maxFound}`;
}
