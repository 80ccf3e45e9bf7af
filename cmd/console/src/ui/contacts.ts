import type { Row } from '../api';

const patterns = {
  first: /^(first|given|fore|f)name$/i,
  last: /^(last|family|sur|l)name$/i,
  whole: /^(full|display|contact|customer)?name$/i,
  email: /^e?mail(address)?$/i,
};

const bare = (attribute: string) => attribute.replace(/[\s_-]/g, '');

/** Says whether contactName looks at an attribute. */
export function namesContacts(attribute: string): boolean {
  return Object.values(patterns).some((pattern) => pattern.test(bare(attribute)));
}

/** Returns what people call a contact: the name, else the e-mail address, else the id. `attributes` are those that the caller was given. */
export function contactName(id: string, attributes: Row): string {
  const texts = Object.entries(attributes).flatMap(([name, value]) => (typeof value === 'string' ? { name, text: value.trim() } : []));
  const textBy = (pattern: RegExp) => texts.find(({ name, text }) => text && pattern.test(bare(name)))?.text;
  const [first, last] = [textBy(patterns.first), textBy(patterns.last)];
  return first && last ? `${first} ${last}` : (textBy(patterns.whole) ?? textBy(patterns.email) ?? first ?? last ?? id);
}
