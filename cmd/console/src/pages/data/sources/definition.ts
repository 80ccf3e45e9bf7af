// A source's definition, between a row of SHOW SOURCES and CREATE SOURCE. Its parts stay the server's own texts, so what the form has
// no field for is kept as it is.
import { quoteName, quoteText, textOf, type Row } from '../../../api';
import { unquoted } from '../unquoted';
import { providerNamed, type Provider } from './providers';

export interface Definition {
  provider: Provider;
  name: string;
  into: string;
  /** The entries of its list, such as: contact BY email = email. */
  mapping: string[];
  where: string;
  /** The values as a statement has them, but for the secret. */
  options: Record<string, string | undefined>;
  /** Whether the stored source checks signatures. Its secret is never shown, and a replacement keeps it. */
  isSigned: boolean;
}

/** Splits a list at the commas that are neither in quotes nor in brackets. It ends at a bracket that it has not opened. */
function splitList(text: string): string[] {
  const parts = [''];
  let depth = 0;
  for (const [token] of text.matchAll(/'(?:[^']|'')*'|"(?:[^"]|"")*"|./gs)) {
    if (token === '(' || token === '[') depth++;
    if (token === ')' || token === ']') depth--;
    if (depth < 0) break;
    if (token === ',' && depth === 0) parts.push('');
    else parts[parts.length - 1] += token;
  }
  return parts.map((part) => part.trim()).filter((part) => part !== '');
}

const inside = (list: string) => list.replace(/^\s*\((.*)\)$/s, '$1');
const textIn = (literal: string) => /^'(.*)'$/s.exec(literal)?.[1]?.replaceAll("''", "'") ?? literal;

/** Returns the entries in the list of a CREATE SOURCE that has one. */
export function mappingIn(statement: string): string[] {
  const fromList = statement.replace(/^(?:"[^"]*"|[^"(])*\(/, '');
  return splitList(fromList);
}

export const textsOf = (list: string | undefined): string[] => splitList(inside(list ?? '')).map(textIn);
export const listOf = (texts: string[]): string | undefined => (texts.length > 0 ? `(${texts.map(quoteText).join(', ')})` : undefined);

/** Returns undefined for a source that reads a topic, for which there is no form. */
export function definitionOf(row: Row): Definition | undefined {
  const entries = splitList(textOf(row.options)).map((entry) => /^(\w+) = (.*)$/s.exec(entry)?.slice(1) ?? []);
  const { secret, ...options } = Object.fromEntries(entries) as Definition['options'];
  const provider = providerNamed(options.preset ?? textOf(row.kind));
  const mapping = splitList(inside(textOf(row.mapping)));
  return (
    provider && {
      provider,
      name: textOf(row.name),
      into: textOf(row.into),
      mapping,
      where: textOf(row.where),
      options,
      isSigned: secret !== undefined,
    }
  );
}

export function blankDefinition(provider: Provider, name: string): Definition {
  const blank = { provider, name, into: provider.into, mapping: [], where: '', options: {}, isSigned: false };
  if (provider.family === 'tracking') return blank;
  return provider.family === 'webhook' ? { ...blank, mapping: ['*', arrival] } : { ...blank, options: { preset: provider.id } };
}

/** With `setsSecret`, the statement takes the parameter secret. */
export function sourceStatement({ provider, name, into, mapping, where, options }: Definition, isNew: boolean, setsSecret = false): string {
  const given = Object.entries({ ...options, secret: setsSecret ? '$secret' : undefined });
  const settings = given.flatMap(([option, value]) => (value === undefined ? [] : `${option} = ${value}`));
  return [
    `CREATE ${isNew ? '' : 'OR REPLACE '}SOURCE ${quoteName(name)}`,
    provider.family === 'tracking' ? 'TRACKING' : `WEBHOOK INTO ${quoteName(into)}`,
    mapping.length > 0 && `(${mapping.join(', ')})`,
    where && `WHERE ${where}`,
    settings.length > 0 && `WITH (${settings.join(', ')})`,
  ]
    .filter(Boolean)
    .join(' ');
}

const arrival = 'time = _record.time';
const name = String.raw`"(?:[^"]|"")*"|[\p{L}\p{N}_.]+`;
const plainEntry = new RegExp(String.raw`^\w+(?: BY (${name}))? = (${name})$`, 'u');

/** Returns the attribute that an entry writes. One with BY writes none. */
export function assignedBy(entry: string): string | undefined {
  const written = new RegExp(`^(${name}) = `, 'u').exec(entry)?.[1];
  return written && unquoted(written);
}

/** What of a record is taken for its contact, time or id. */
export type Part = 'contact' | 'time' | 'event_id';

export interface Taken {
  /** Empty if there is none, which for the time means the arrival. */
  key: string;
  /** The attribute by which the contact is found. */
  by?: string;
}

const isOf = ({ into }: Definition, part: Part) => {
  const start = new RegExp(`^(${part === 'contact' && into === 'contacts' ? 'contact BY|id' : part}) `);
  return (entry: string) => start.test(entry);
};

/** Returns undefined if the list computes the part, which the form cannot show. */
export function takenFor(definition: Definition, part: Part): Taken | undefined {
  const entry = definition.mapping.find(isOf(definition, part));
  if (entry === undefined || entry === arrival) return { key: '' };
  const [, by, key] = plainEntry.exec(entry) ?? [];
  return key === undefined ? undefined : { key: unquoted(key), by: by && unquoted(by) };
}

export function withTaken(definition: Definition, part: Part, { key, by }: Taken): Definition {
  const others = definition.mapping.filter((entry) => !isOf(definition, part)(entry));
  const target = by ? `contact BY ${quoteName(by)}` : part === 'contact' && definition.into === 'contacts' ? 'id' : part;
  const without = part === 'time' ? [arrival] : [];
  const mapping = [...others, ...(key === '' && !by ? without : [`${target} = ${quoteName(key)}`])];
  const options = part === 'contact' && !by ? { ...definition.options, unmatched: undefined } : definition.options;
  return { ...definition, mapping, options };
}

export const createsUnmatched = ({ options }: Definition): boolean => options.unmatched === 'create';

/** Says whether an address that nobody has becomes a contact. Another way of the source with such messages stays. */
export function withCreating(definition: Definition, creates: boolean): Definition {
  if (creates === createsUnmatched(definition)) return definition;
  return { ...definition, options: { ...definition.options, unmatched: creates ? 'create' : 'park' } };
}

/** Gives a new webhook another target. Contacts and events have other parts. */
export function withTarget(definition: Definition, into: string): Definition {
  if ((into === 'contacts') === (definition.into === 'contacts')) return { ...definition, into };
  const contact = takenFor(definition, 'contact') ?? { key: '' };
  return withTaken({ ...definition, into, mapping: into === 'contacts' ? ['*'] : ['*', arrival] }, 'contact', contact);
}

/** Makes origins of what people write for sites, such as shop.example or https://shop.example/cart. */
export function originsOf(text: string): string[] {
  const sites = text.split(/[\s,]+/).filter((site) => site !== '');
  return sites.map((site) => {
    const url = site.includes('://') ? site : `https://${site}`;
    return site !== '*' && URL.canParse(url) ? new URL(url).origin : site;
  });
}
