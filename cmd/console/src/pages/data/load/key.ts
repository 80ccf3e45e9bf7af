// Finds out what the ids or numbers of a file are: the contacts' ids, or the values of an attribute. Addresses are left to address.ts.
import { quoteName, quoteText, type Client, type Schema } from '../../../api';
import { countEach, countOf } from '../../../builder/counting';
import { lacksOwnId, type Attribute, type MayFindBy } from './address';
import type { Copied, Outcome } from './copy';
import { isIdName, lettersOf, valuesOf, type Sample } from './guess';
import { fieldsOf, isByAddress, type Address, type Plan, type StoredIds } from './plan';
import { agreeingStatement, copyStatement, idsStatement, readdressStatement, trial } from './statement';

/** A dry run, with the plan that it was made of. */
export interface Previewed extends Outcome {
  plan: Plan;
  /** The contacts that the rows name and the base lacks. Undefined if the caller may not know. */
  created?: number;
  /** An attribute whose values the key column seems to have, although the plan takes them for ids. */
  resembles?: string;
  /** Some of the new ids come with an address that a contact has already. */
  sharesAddresses?: boolean;
  readdressed?: Readdressed;
}

/** Rows that seek their contact by address, although their id is stored with a contact who has another address. */
export interface Readdressed {
  ids: StoredIds;
  address: Address;
  rows: number;
}

export interface Setting {
  client: Client;
  signal: AbortSignal;
  schema: Schema;
  mayFindBy: MayFindBy;
  /** Makes a dry run with the file, once for each statement. */
  run: (statement: string) => Promise<Outcome>;
  sample: Sample;
}

export const canBeKey = ({ type, computed }: Attribute): boolean => !computed && /^(TEXT|INT)$/.test(type);

const maxAttributesSearched = 20;
/** Of an attribute that identifies contacts, few contacts share a value. */
const maxContactsPerValue = 2;

/** Among fewer contacts, ages and postcodes are all different too. */
const leastIdentified = 20;

const sameName = (attribute: string, column: string) => [column, `own_${column}`].map(lettersOf).includes(lettersOf(attribute));

/** Makes the dry run of a plan, with the key that the plan leaves open. It returns null if the user has to say which column that is. */
export async function preview(plan: Plan, setting: Setting): Promise<Previewed | null> {
  if (plan.contact === undefined) return null;
  const previewed = await byIdsOrAddress(plan, setting);
  return { ...previewed, readdressed: await findReaddressed(previewed, setting) };
}

async function findReaddressed({ plan, error }: Previewed, setting: Setting): Promise<Readdressed | undefined> {
  const { run, sample, schema } = setting;
  const { address, options } = plan;
  if (error || !address || !isByAddress(plan) || schema.attributes.every(({ name }) => name !== address.attribute)) return undefined;
  for (const ids of await storedIdsOf(plan, setting)) {
    const byId = await run(readdressStatement(sample.fileName, ids, address, options, trial));
    const { updated = 0, unchanged = 0 } = byId.result.compared ?? {};
    if (byId.error || updated === 0) continue;
    // An address in other capitals counts as updated, but still finds the contact who has the id.
    const agreeing = (await run(agreeingStatement(sample.fileName, ids, address, options))).result.compared?.unchanged ?? 0;
    const rows = Math.min(updated, updated + unchanged - agreeing);
    if (rows > 0) return { ids, address, rows };
  }
  return undefined;
}

/** Pairs the file's columns of ids with each attribute in which an earlier file may have left them, the likeliest first. */
async function storedIdsOf(plan: Plan, setting: Setting): Promise<StoredIds[]> {
  const attributes = setting.schema.attributes.filter((one) => canBeKey(one) && setting.mayFindBy(one));
  // In a file of events, id is that of the event.
  const isOfContact = (column: string) => isIdName(column) && (plan.event === null || lettersOf(column) !== 'id');
  const pairs = fieldsOf(plan, setting.schema).flatMap(({ column, name: target }) => {
    if (column === undefined || column === plan.contact) return [];
    return attributes.map(({ name }) => ({ column, attribute: name, isAlike: name === target || sameName(name, column) }));
  });
  const named = pairs.filter(({ column }) => isOfContact(column));
  const unnamed = pairs.filter(({ column, isAlike }) => isAlike && !isIdName(column) && looksLikeIds(valuesOf(setting.sample, column)));
  const alike = [...named.filter(({ isAlike }) => isAlike), ...(await identifying(unnamed, setting))];
  const others = named.filter(({ attribute, isAlike }) => !isAlike && isIdName(attribute));
  return [...alike, ...(others.length > 0 && !(await hasOwnIds(setting)) ? others : [])];
}

const looksLikeIds = (values: string[]) => values.length > 0 && values.every((value) => /^[\w#-]*\d[\w-]*$/.test(value.trim()));

/** Keeps the pairs whose attribute has another value for each contact, whatever it is called. */
async function identifying(pairs: StoredIds[], { client, signal }: Setting): Promise<StoredIds[]> {
  if (pairs.length === 0) return [];
  const tests = pairs.map(({ attribute }, i) => {
    const name = quoteName(attribute);
    return `count(DISTINCT ${name}) = count(${name}) AND count(${name}) >= ${leastIdentified} AS identifies${i}`;
  });
  const [row] = (await client.query(`SELECT ${tests.join(', ')} FROM contacts`, { signal })).rows;
  return pairs.filter((_, i) => row?.[i] === true);
}

const hasOwnIds = async ({ client, signal }: Setting) => (await countOf(client, `NOT ${lacksOwnId}`, signal)) !== 0;

async function byIdsOrAddress(plan: Plan, setting: Setting): Promise<Previewed> {
  const { contact, address } = plan;
  const byIds = await withBestKey(await dryRun(plan, setting), setting);
  const stored = setting.schema.attributes.find(({ name }) => name === address?.attribute);
  const namesStrangers = byIds.created !== 0 || byIds.result.rejected > 0;
  if (!address || address.column === contact || !stored || !setting.mayFindBy(stored) || byIds.error || !namesStrangers) return byIds;

  // The file has both. Its people may be known by their addresses alone, and would be made a second time under its ids.
  const byAddress = withCreated(await dryRun({ ...plan, contact: address.column, by: stored.name }, setting));
  if (byAddress.error) return byIds;
  if (plan.isContactGuessed && (await isKnownByAddress(byIds, byAddress, setting))) return byAddress;
  const ambiguous = byAddress.result.reasons?.find(({ several_contacts }) => several_contacts)?.rows ?? 0;
  return { ...byIds, sharesAddresses: plan.event === null && !byIds.plan.by && foundRows(byAddress) + ambiguous > foundRows(byIds) };
}

async function isKnownByAddress(byIds: Previewed, byAddress: Previewed, setting: Setting): Promise<boolean> {
  const { event, contact = '', by } = byIds.plan;
  const found = foundRows(byAddress);
  if (event !== null) return found > foundRows(byIds) || (found > 0 && (await knownIds(byIds.plan, contact, setting)) === 0 && !by);
  // An earlier file has left its ids in an attribute, by which no contact can be created.
  if (by) return byIds.result.reasons?.some(({ no_contact }) => no_contact) ?? false;
  if (found === 0 || (await knownIds(byIds.plan, contact, setting)) > 0) return false;
  // Either the ids are those of another tool, or they are the first that the base sees.
  const isMostlyKnown = found > byAddress.result.rejected + (byAddress.created ?? 0);
  return isMostlyKnown || !(await hasOwnIds(setting));
}

async function knownIds(plan: Plan, column: string, setting: Setting): Promise<number> {
  return (await readIds(plan, column, setting)).compared?.unchanged ?? 0;
}

async function dryRun(plan: Plan, { run, sample, schema }: Setting): Promise<Previewed> {
  return { ...(await run(copyStatement(sample.fileName, plan, schema, trial))), plan };
}

/** The dry run of events does not say whom they name. That of the key column alone does, and its unchanged rows are the known ids. */
async function readIds(plan: Plan, column: string, { run, sample }: Setting): Promise<Copied> {
  return (await run(idsStatement(sample.fileName, column, plan.options))).result;
}

/** Adds to a dry run by an attribute how many contacts it creates. Events create none. */
function withCreated(previewed: Previewed): Previewed {
  return { ...previewed, created: previewed.plan.event === null ? previewed.result.compared?.new : 0 };
}

/** The rows of a dry run that have found their contact. */
function foundRows({ result: { stored, compared }, created = 0 }: Previewed): number {
  return stored - created + (compared?.already_in ?? 0) + (compared?.differing ?? 0);
}

async function withBestKey(asPlanned: Previewed, setting: Setting): Promise<Previewed> {
  const { plan, result, error } = asPlanned;
  const { contact } = plan;
  if (error || contact === undefined) return asPlanned;
  if (plan.by) return withCreated(asPlanned);

  const idsOfEvents = plan.event === null ? undefined : await readIds(plan, contact, setting);
  const { compared, columns } = idsOfEvents ?? result;
  const asIds = { ...asPlanned, created: compared?.new };
  if (compared && compared.new + (compared.missing ?? 0) === 0) return asIds;
  if (plan.address?.column === contact) {
    return { ...asIds, resembles: setting.schema.attributes.find(({ name }) => name === plan.address?.attribute)?.name };
  }

  const attribute = await likelyAttribute(contact, columns?.[0]?.values ?? [], setting);
  if (!attribute) return plan.by === null ? asIds : ((await byStoredIds(plan, contact, setting)) ?? asIds);
  const doubted = { ...asIds, resembles: attribute.name };
  if (plan.by === null || !setting.mayFindBy(attribute)) return doubted;
  const byAttribute = withCreated(await dryRun({ ...plan, contact, by: attribute.name }, setting));
  const known = await knownIds(plan, contact, setting);
  return known === 0 || foundRows(byAttribute) > known ? byAttribute : doubted;
}

/** A file that was loaded by address has left its customer numbers in an attribute, which the next file may call otherwise. */
async function byStoredIds(plan: Plan, contact: string, setting: Setting): Promise<Previewed | undefined> {
  const candidates = setting.schema.attributes.filter((one) => canBeKey(one) && isIdName(one.name) && setting.mayFindBy(one));
  if (!isIdName(contact) || candidates.length === 0 || (await knownIds(plan, contact, setting)) > 0) return undefined;
  // Beside ids of their own, such numbers are those of another tool, and agree with the file's only by chance.
  if (await hasOwnIds(setting)) return undefined;
  for (const { name } of candidates) {
    const tried = withCreated(await dryRun({ ...plan, by: name }, setting));
    if (!tried.error && foundRows(tried) > 0) return tried;
  }
  return undefined;
}

/** The attribute that has the first values of a column, or else one that has its name. */
async function likelyAttribute(column: string, sample: string[], setting: Setting): Promise<Attribute | undefined> {
  const { client, signal, mayFindBy } = setting;
  const attributes = setting.schema.attributes.filter(canBeKey);
  const isAlike = ({ name }: Attribute) => sameName(name, column);
  const alike = attributes.filter(isAlike);
  // Numbers are not searched: a new customer number is easily somebody's postcode.
  const texts = sample.filter((value) => /[^\d\s.,-]/.test(value)).map((value) => quoteText(value.toLowerCase()));
  const rank = (attribute: Attribute) => (isAlike(attribute) ? 0 : attribute.personal ? 1 : 2);
  const searched = (texts.length > 0 ? attributes.filter((attribute) => attribute.type === 'TEXT' && mayFindBy(attribute)) : [])
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, maxAttributesSearched);
  const readable = alike.filter(mayFindBy);

  // An attribute that only repeats the ids finds nobody else than they do, and could create nobody.
  const differsFromId = ({ name }: Attribute) => `lower(CAST(${quoteName(name)} AS TEXT)) <> lower(id)`;
  const hasSample = (attribute: Attribute) =>
    `lower(${quoteName(attribute.name)}) IN (${texts.join(', ')}) AND ${differsFromId(attribute)}`;
  const counts = await countEach(client, [...searched.map(hasSample), ...readable.map(differsFromId)], signal);
  const byValues = searched
    .map((attribute, i) => ({ attribute, hits: counts[i] ?? 0 }))
    .filter(({ hits }) => hits > 0 && hits <= texts.length * maxContactsPerValue)
    .toSorted((a, b) => b.hits - a.hits);
  const byName = readable.find((_, i) => counts[searched.length + i] !== 0);
  return byValues[0]?.attribute ?? byName ?? alike.find((attribute) => !mayFindBy(attribute));
}
