import { quoteName, quoteText, type Schema } from '../../api';

export type Attribute = Schema['attributes'][number];

const maxSearched = 5;
const maxWords = 8;

/** The attributes by which people know a contact. */
export function identifying(attributes: Attribute[]): string[] {
  const known = attributes.filter(
    ({ name, type, personal, address }) => type === 'TEXT' && (personal || address || /mail|name|phone|mobile/i.test(name)),
  );
  return known.slice(0, maxSearched).map(({ name }) => name);
}

/** The condition that a contact has each word of a search in one of the searched attributes, in any case. */
export function searchCondition(search: string, searched: string[]): string | undefined {
  const has = (word: string) => `(${searched.map((name) => `lower(${quoteName(name)}) CONTAINS ${quoteText(word)}`).join(' OR ')})`;
  return search.toLowerCase().match(/\S+/g)?.slice(0, maxWords).map(has).join(' AND ');
}
