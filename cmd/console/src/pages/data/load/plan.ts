// What a file is to become.
import type { Column, Schema } from '../../../api';
import type { ConsentStore } from '../../../mail/consent';
import type { Option } from './options';
import { meaningOf } from './usual';

export interface Plan {
  /** Those of the file. */
  columns: string[];
  /** The type of the events that its rows are; null if they are contacts. */
  event: string | null;
  /** The column that says whose a row is. */
  contact?: string;
  /** Nobody has chosen that column yet, so one that finds more contacts may take its place. */
  isContactGuessed?: boolean;
  /** The attribute whose values that column has, or null if they are ids. Without it the data decide. */
  by?: string | null;
  address?: Address;
  /** Of contacts: what the user has said about their consent. */
  agreements?: Agreement[];
  /** The column with the time of an event, or null for the time of the load. */
  time?: string | null;
  edits: Edit[];
  /** The columns with personal data that could not be masked. They are left out unless an edit says otherwise. */
  withheld?: string[];
  computed: Computed[];
  /** Set if the rows are lines of orders. */
  orders?: Orders;
  totals?: Totals;
  /** What the user has said about the stored lines of the file's orders that it lacks. It holds for one file. */
  storedOrders?: 'keep' | 'replace';
  /** Of contacts: an empty cell clears the stored value. */
  clearsEmpty?: boolean;
  /** Of contacts: a list such as the tags loses the values that its cell lacks. */
  replacesLists?: boolean;
  /** What each contact of the file is tagged with. */
  tag?: string;
  options: Option[];
}

/** A column of addresses, and the attribute that holds such addresses, which the base may still lack. */
export interface Address {
  kind: 'email' | 'phone';
  column: string;
  attribute: string;
  /** They are the contacts' own, so they are stored in that attribute, whatever the column is called. */
  isOwn: boolean;
}

/** A column with the ids that contacts have in another tool, and the attribute that holds them. */
export interface StoredIds {
  column: string;
  attribute: string;
}

export type Meaning = 'yes' | 'no' | 'neither';

export type Answer =
  /** With `stored`, the file's column for the attribute is loaded like any other. `formerlyAll` is open, but was `all` last time. */
  | { kind: 'all' | 'none' | 'stored' | 'formerlyAll' }
  /** Values are trimmed and in lower case. With `isAnyYes`, every value means yes. */
  | { kind: 'column'; column?: string; meanings: [string, Meaning][]; isAnyYes?: boolean };

/** Whether the rows have agreed, and where that is stored. */
export interface Agreement extends ConsentStore {
  answer: Answer;
}

/** What the user has said of a column of the file. */
export interface Edit {
  column: string;
  name?: string;
  type?: string;
  /** A value that does not fit the type is no value, and the rest of its row is loaded. */
  isLenient?: boolean;
  isLeftOut?: boolean;
}

export type Operand = { column: string } | { number: string };

export type Formula =
  | { kind: 'calculation'; x: Operand; sign: '*' | '/' | '+' | '-'; y: Operand }
  | { kind: 'column'; column: string }
  | { kind: 'joined'; columns: [string, string]; between: string }
  | { kind: 'constant'; text: string };

export interface Computed {
  name: string;
  formula: Formula;
}

export interface Orders {
  /** The column with the number of the order. */
  number: string;
  /** The key of the field with the value of a line. */
  amount?: string;
  /** The column with the total of an order, which one or all of its lines have. With null that is the sum of the lines. */
  total?: string | null;
}

/** What the user has said of a column of money: it has the amount of each line, or that of its order. */
export interface Totals {
  column: string;
  of: 'line' | 'order';
  /** An answer about an earlier file holds only as long as the rows do not contradict it. */
  isOfThisFile?: boolean;
}

/** A column of the file or a computed one, with the attribute or property that it fills. */
export interface Field extends Omit<Edit, 'column' | 'name'> {
  key: string;
  name: string;
  column?: string;
  formula?: Formula;
  /** What has that name already. */
  known?: Column;
  /** It goes where a * would put it. */
  isPlain: boolean;
  /** It has the addresses by which the rows find or create their contacts. */
  isSought?: boolean;
  /** It is left out because an agreement decides about its attribute. */
  isOverruled?: boolean;
}

export const keyOfColumn = (column: string): string => `file:${column}`;
export const keyOfComputed = (name: string): string => `computed:${name}`;

export const linesTypeOf = (event: string): string => `${event}_line`;

/** The type of events that the rows themselves go to, or null for contacts. */
export function rowsTypeOf({ event, orders }: Plan): string | null {
  return event !== null && orders ? linesTypeOf(event) : event;
}

/** The attributes or properties that rows can fill without a new one. */
export function knownFields(plan: Plan, schema: Schema): Column[] {
  const event = rowsTypeOf(plan);
  if (event === null) return [...schema.attributes, { name: 'created_at', type: 'TIMESTAMP' }];
  const type = schema.event_types.find(({ name }) => name === event);
  return [...(type?.properties ?? []), ...(type?.id === 'event_id' ? [{ name: 'event_id', type: 'KEY' }] : [])];
}

/** The names that say whose a row is, and when. */
export const reservedNames = (plan: Plan): string[] => (plan.event === null ? ['id'] : ['contact', 'time', 'event_id']);

const wordsOf = (name: string) => name.toLowerCase().replace(/[ -]/g, '_');
const isAddressName = (name: string) => /mail|phone|mobile/i.test(name);

/** Where a * puts a column: to its own name, or to the only one that differs in nothing but capitals and separators. */
function plainName(column: string, columns: string[], known: Column[]): string {
  const isAlike = (name: string) => wordsOf(name) === wordsOf(column);
  const [only, second] = known.filter(({ name }) => isAlike(name));
  return only && !second && columns.filter(isAlike).length === 1 ? only.name : column;
}

/** The attribute that a column such as Vorname means, if neither another attribute nor another column may be meant. */
function usualName(column: string, { event, columns, edits, computed }: Plan, known: Column[]): string | undefined {
  const meaning = meaningOf(column);
  if (event !== null || meaning === undefined) return undefined;
  const isAlike = (name: string) => meaningOf(name) === meaning;
  const [only, second] = known.filter(({ name }) => isAlike(name));
  const isTaken = columns.filter(isAlike).length > 1 || [...edits, ...computed].some(({ name }) => name === only?.name);
  return only?.type === 'TEXT' && !only.computed && !second && !isTaken ? only.name : undefined;
}

/** The attribute for a column of the contacts' own addresses, unless another column goes there. */
function addressName(column: string, { event, address, columns, edits, computed }: Plan, known: Column[]): string | undefined {
  if (event !== null || address?.column !== column || !address.isOwn) return undefined;
  const others = columns.filter((other) => other !== column).map((other) => plainName(other, columns, known));
  return [...others, ...[...edits, ...computed].map(({ name }) => name)].includes(address.attribute) ? undefined : address.attribute;
}

export const agreementsOf = ({ event, agreements = [] }: Plan): Agreement[] => (event === null ? agreements : []);

export const isByAddress = ({ by, contact, address }: Plan): boolean => by === address?.attribute && contact === address?.column && !!by;

/** The attribute by which the rows find their contacts, if that is yet to be made. */
export const newKeyOf = (plan: Plan, schema: Schema): string | undefined =>
  isByAddress(plan) && schema.attributes.every(({ name }) => name !== plan.by) ? plan.address?.attribute : undefined;

export const isOfOrders = ({ orders }: Plan, column: string): boolean => column === orders?.number || column === orders?.total;

export function fieldsOf(plan: Plan, schema: Schema): Field[] {
  const known = knownFields(plan, schema);
  const knownAs = (wanted: string) => known.find(({ name }) => name === wanted);
  const ofFile = plan.columns.map((column) => {
    const edit = plan.edits.find((other) => other.column === column);
    const plain = plainName(column, plan.columns, known);
    const isReserved = reservedNames(plan).includes(plain.toLowerCase()) && !knownAs(plain);
    const isSought = plan.event === null && column === plan.contact && isByAddress(plan);
    const usual = addressName(column, plan, known) ?? usualName(column, plan, known) ?? (isReserved ? `own_${plain}` : plain);
    const name = isSought ? (plan.by ?? usual) : (edit?.name ?? usual);
    // Addresses that serve as ids are stored as an attribute too, which triggers and later files need.
    const isAlsoStored = plan.event === null && !plan.by && (isAddressName(column) || column === plan.address?.column);
    const isUsedUp = (column === plan.contact && !isAlsoStored && !isSought) || (plan.event !== null && column === plan.time);
    const isOverruled = agreementsOf(plan).some(({ attribute, answer }) => attribute === name && answer.kind !== 'stored');
    const isUnwanted = edit?.isLeftOut ?? plan.withheld?.includes(column) === true;
    const isLeftOut = isUsedUp || isOverruled || (isUnwanted && !isSought && !isOfOrders(plan, column));
    const type = knownAs(name) ? undefined : edit?.type;
    const isPlain = name === plain && type === undefined;
    return {
      key: keyOfColumn(column),
      column,
      name,
      type,
      isLenient: edit?.isLenient,
      isLeftOut,
      known: knownAs(name),
      isPlain,
      isSought,
      isOverruled,
    };
  });
  const computed = plan.computed.map(({ name, formula }) => ({
    key: keyOfComputed(name),
    name,
    formula,
    known: knownAs(name),
    isPlain: false,
  }));
  return [...ofFile, ...computed];
}

export const isNumber = (text: string): boolean => /^-?\d+(\.\d+)?$/.test(text);

export const hasOption = ({ options }: Plan, wanted: string): boolean => options.some(({ name }) => name === wanted);

/** Says whether rows of contacts can make new ones: by their ids, or of addresses that nobody has. */
export function canCreate(plan: Plan, schema: Schema): boolean {
  const { by } = plan;
  return !by || isByAddress(plan) || schema.attributes.some(({ name, address }) => name === by && address);
}

/** The attribute that takes the plan's tag. Undefined if the name has another use. */
export function tagsOf(plan: Plan, schema: Schema): string | undefined {
  const known = schema.attributes.find(({ name, type, computed }) => type === 'SET' && !computed && /^(tags?|labels?)$/i.test(name));
  const name = known?.name ?? (schema.attributes.some((other) => other.name.toLowerCase() === 'tags') ? undefined : 'tags');
  return plan.event === null ? name : undefined;
}

/** The column or the computed value that fills that attribute. */
export function ownTagsOf(plan: Plan, schema: Schema): Field | undefined {
  return fieldsOf(plan, schema).find(({ name, isLeftOut }) => !isLeftOut && name.toLowerCase() === tagsOf(plan, schema)?.toLowerCase());
}

/** The tag that the load itself gives, with its attribute. */
export function taggingOf(plan: Plan, schema: Schema): { attribute: string; tag: string } | undefined {
  const [attribute, tag] = [tagsOf(plan, schema), plan.tag?.trim()];
  return attribute !== undefined && tag && !ownTagsOf(plan, schema) ? { attribute, tag } : undefined;
}

/** A load fills an attribute from one place only. So beside the file's own tags, the plan's takes a second load, which leaves those out. */
export function secondPlanOf(plan: Plan, schema: Schema): Plan | undefined {
  const own = ownTagsOf(plan, schema);
  if (own?.column === undefined || !plan.tag?.trim() || !overwrites(plan)) return undefined;
  return withEdit(plan, { column: own.column, isLeftOut: true });
}

/** The lists of known contacts that columns fill. */
export const listsOf = (plan: Plan, schema: Schema): Field[] =>
  fieldsOf(plan, schema).filter(({ known, isLeftOut }) => plan.event === null && known?.type === 'SET' && !isLeftOut);

export const overwrites = (plan: Plan): boolean => plan.event === null && !hasOption(plan, 'only_empty') && !hasOption(plan, 'only_new');

export function addsToLists(plan: Plan, schema: Schema): boolean {
  return taggingOf(plan, schema) !== undefined || (overwrites(plan) && !plan.replacesLists && listsOf(plan, schema).length > 0);
}

/** Adds to what was said of a column. */
export function withEdit(plan: Plan, edit: Edit): Plan {
  const isSame = ({ column }: Edit) => column === edit.column;
  return { ...plan, edits: [...plan.edits.filter((other) => !isSame(other)), { ...plan.edits.find(isSame), ...edit }] };
}
