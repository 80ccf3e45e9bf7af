// Which attribute a column of addresses belongs to. Rows find their contacts by it, because ids tell capitals apart and are never masked.
import { quoteName, quoteText, type Client, type Schema } from '../../../api';
import { countEach, countOf } from '../../../builder/counting';
import { loadChannels, type Channel } from '../../../mail/channels';
import { addressColumn, hasEmails, isEmailName, isOwnEmailName, isPhoneName, lettersOf, type Sample } from './guess';
import type { Address, Plan } from './plan';

export type Attribute = Schema['attributes'][number];

/** What a base says about addresses. */
export interface Addressing {
  channels: Channel[];
  /** By kind, the attribute into which sources write such addresses, if it has another name than the kind. */
  ofBase: Record<string, string | undefined>;
  /** The attributes in which an e-mail address was found. */
  withEmails: string[];
  /** A channel mails to the contacts' ids, so a contact with a generated id would be mailed at no address. */
  areIdsMailed: boolean;
}

/** Whether the caller's roles allow finding contacts by an attribute, or without one, by an attribute that is yet to be made. */
export type MayFindBy = (attribute?: Attribute) => boolean;

const maxAttributesSearched = 20;
const idAttribute = { name: 'id', type: 'TEXT' } as Attribute;

export const isEmail = (value: string): string => `${value} MATCHES ${quoteText(String.raw`^\s*[^@\s]+@[^@\s]+\.[^@\s]+\s*$`)}`;

/** The condition that a contact's id is an address, or the hash that create_missing has made of one. */
export const lacksOwnId = `(${isEmail('id')} OR id MATCHES '^a[0-9a-f]{24}$')`;

const storedTexts = (schema: Schema): Attribute[] => schema.attributes.filter(({ type, computed }) => type === 'TEXT' && !computed);

export async function loadAddressing(client: Client, schema: Schema, mayFindBy: MayFindBy, signal: AbortSignal): Promise<Addressing> {
  const [channels, ofBase] = await Promise.all([loadChannels(client, signal), client.addressAttributes(signal)]);
  const texts = storedTexts(schema);
  const ofChannels = texts.filter(({ name }) => channels.some(({ address }) => address === name));
  // Values are read only where the names leave it open.
  const candidates = new Set([...ofChannels, ...(texts.some(({ name }) => isEmailName(name)) ? [] : texts)]);
  const names = [...candidates]
    .filter((attribute) => !isEmailName(attribute.name) && mayFindBy(attribute))
    .slice(0, maxAttributesSearched)
    .map(({ name }) => name);
  const counts = await countEach(
    client,
    names.map((name) => isEmail(quoteName(name))),
    signal,
  );
  const readsIds = channels.some(({ address }) => address === 'id');
  const areIdsMailed = readsIds && mayFindBy(idAttribute) && (await countOf(client, isEmail('id'), signal)) !== 0;
  return { channels, ofBase, withEmails: names.filter((_, i) => counts[i] !== 0), areIdsMailed };
}

/** Returns the attribute for one kind of address: a channel's or else the base's, and among equals the one that is called like `column`. */
function attributeFor(
  kind: Address['kind'],
  column: string,
  { channels, ofBase, withEmails }: Addressing,
  schema: Schema,
): string | undefined {
  const texts = storedTexts(schema).map(({ name }) => name);
  const isLikeColumn = (name: string) => lettersOf(name) === lettersOf(column);
  const isNamed = kind === 'email' ? isEmailName : isPhoneName;
  const byValues = kind === 'email' ? withEmails : [];
  const ofChannels = channels
    .map(({ address }) => address)
    .filter((name) => texts.includes(name) && (isNamed(name) || byValues.includes(name) || (kind === 'email' && /mail/i.test(name))));
  const byName = texts.filter((name) => isNamed(name) || isLikeColumn(name));
  const best =
    [ofChannels, texts.filter((name) => name === ofBase[kind]), byName, byValues.length === 1 ? byValues : []].find(
      ({ length }) => length > 0,
    ) ?? [];
  return best.find(isLikeColumn) ?? best[0];
}

/** Returns the attribute with the e-mail addresses of a base, or a free name for it. */
export function emailAttribute(addressing: Addressing, schema: Schema, column = 'email'): string {
  const free = [...(isOwnEmailName(column) ? [column] : []), 'email'].find((wanted) =>
    schema.attributes.every(({ name }) => name !== wanted),
  );
  return attributeFor('email', column, addressing, schema) ?? free ?? 'email_address';
}

function addressOf({ contact }: Plan, sample: Sample, addressing: Addressing, schema: Schema): Address | undefined {
  if (contact !== undefined && isPhoneName(contact)) {
    const isNumber = schema.attributes.some(({ name, type }) => lettersOf(name) === lettersOf(contact) && type !== 'TEXT');
    if (!isNumber)
      return { kind: 'phone', column: contact, attribute: attributeFor('phone', contact, addressing, schema) ?? contact, isOwn: true };
  }
  const named = addressColumn(sample);
  // Beside a column of addresses, one that is called id has ids, whatever they look like.
  const isKey = contact !== undefined && hasEmails(sample, contact) && (named === undefined || lettersOf(contact) !== 'id');
  const column = isKey ? contact : named;
  return column === undefined
    ? undefined
    : { kind: 'email', column, attribute: emailAttribute(addressing, schema, column), isOwn: isKey || isOwnEmailName(column) };
}

/** Gives a plan its column of addresses. If that names the contact, the rows find it by address, unless the user has chosen otherwise. */
export function withAddress(plan: Plan, sample: Sample, addressing: Addressing, schema: Schema, mayFindBy: MayFindBy): Plan {
  const address = addressOf(plan, sample, addressing, schema);
  const isChosen = plan.by !== undefined && plan.by !== plan.address?.attribute;
  if (!address || address.column !== plan.contact || isChosen) return { ...plan, address };
  if (addressing.areIdsMailed && address.kind === 'email') return { ...plan, address, by: null };
  if (mayFindBy(schema.attributes.find(({ name }) => name === address.attribute))) return { ...plan, address, by: address.attribute };
  // Taken for ids without asking, the addresses would make a second contact of each person.
  return { ...plan, address, contact: plan.isContactGuessed ? undefined : plan.contact, by: plan.isContactGuessed ? undefined : null };
}
