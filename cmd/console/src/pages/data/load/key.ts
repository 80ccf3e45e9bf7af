// Finds out how the rows of a file name their contacts: by their ids, or by an attribute such as the e-mail address.
import { quoteName, quoteText, type Client, type Schema } from '../../../api';
import { countEach } from '../../../builder/counting';
import type { Copied, Outcome } from './copy';
import { addressColumn, lettersOf, type Sample } from './guess';
import type { Plan } from './plan';
import { copyStatement, idsStatement, trial } from './statement';

type Attribute = Schema['attributes'][number];

/** A dry run, with the plan that it was made of. */
export interface Previewed extends Outcome {
  plan: Plan;
  /** The contacts that the rows name and the base lacks. Undefined if the caller may not know. */
  created?: number;
  /** An attribute whose values the key column seems to have, although the plan takes them for ids. */
  resembles?: string;
}

export interface Setting {
  client: Client;
  signal: AbortSignal;
  schema: Schema;
  /** Whether the caller's roles allow finding contacts by an attribute. */
  mayFindBy: (attribute: Attribute) => boolean;
  /** Makes a dry run with the file, once for each statement. */
  run: (statement: string) => Promise<Outcome>;
  sample: Sample;
}

export const canBeKey = ({ type, computed }: Attribute): boolean => !computed && /^(TEXT|INT)$/.test(type);

const addressNames = /mail|phone|mobile/i;
const maxAttributesSearched = 20;
/** Of an attribute that identifies contacts, few contacts share a value. */
const maxContactsPerValue = 2;

const sameName = (a: string, b: string) => lettersOf(a) === lettersOf(b);

/**
 * Makes the dry run of a plan. What the plan leaves open about the key is chosen so that the rows find most contacts. It returns null
 * if the user has to say which column names the contact.
 */
export async function preview(plan: Plan, setting: Setting): Promise<Previewed | null> {
  const byAddress = async (contact: string) => withBestKey(await dryRun({ ...plan, contact }, setting), setting);
  const address = addressColumn(setting.sample);
  if (plan.contact !== undefined) {
    const asPlanned = await withBestKey(await dryRun(plan, setting), setting);
    const mayBeKnown = plan.isContactGuessed && asPlanned.created && setting.schema.attributes.length > 0;
    if (!mayBeKnown || address === undefined || address === plan.contact) return asPlanned;
    // The ids may be those of another tool, under which each contact would be made a second time.
    if ((await knownIds(plan, plan.contact, setting)) > 0) return asPlanned;
    const other = await byAddress(address);
    return other.plan.by && foundRows(other) > other.result.rejected + (other.created ?? 0) ? other : asPlanned;
  }

  // The file has no ids. A column of addresses is taken without asking only if contacts have addresses, as an attribute or as their ids.
  if (address === undefined) return null;
  const guessed = await byAddress(address);
  const found = guessed.plan.by ? foundRows(guessed) + (guessed.created ?? 0) : await knownIds(plan, address, setting);
  return found > 0 ? guessed : null;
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

/** Of a dry run by an attribute, the rows that have found their contact. */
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

  const attribute = await likelyAttribute(contact, columns?.[0]?.values ?? [], setting);
  if (!attribute) return asIds;
  const doubted = { ...asIds, resembles: attribute.name };
  if (plan.by === null || !setting.mayFindBy(attribute)) return doubted;
  const byAttribute = withCreated(await dryRun({ ...plan, contact, by: attribute.name }, setting));
  const known = await knownIds(plan, contact, setting);
  return known === 0 || foundRows(byAttribute) > known ? byAttribute : doubted;
}

/** The attribute that has the first values of a column, or else one that has its name or its kind of values. */
async function likelyAttribute(column: string, sample: string[], setting: Setting): Promise<Attribute | undefined> {
  const { client, signal, mayFindBy } = setting;
  const attributes = setting.schema.attributes.filter(canBeKey);
  const hasAddresses = sample.some((value) => /^\S+@\S+$/.test(value));
  const isAlike = ({ name, type }: Attribute) => sameName(name, column) || (hasAddresses && type === 'TEXT' && /mail/i.test(name));
  const alike = attributes.filter(isAlike);
  // Numbers are not searched: a new customer number is easily somebody's postcode.
  const texts = sample.filter((value) => /[^\d\s.,-]/.test(value)).map((value) => quoteText(value.toLowerCase()));
  const rank = (attribute: Attribute) => (isAlike(attribute) ? 0 : attribute.personal || addressNames.test(attribute.name) ? 1 : 2);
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
