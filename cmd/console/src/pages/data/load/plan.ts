// What a file is to become.
import type { Column, Schema } from '../../../api';
import { isAddress } from '../../contacts/find';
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
  /** The column with the time of an event, or null for the time of the load. */
  time?: string | null;
  edits: Edit[];
  computed: Computed[];
  /** Set if the rows are lines of orders. */
  orders?: Orders;
  /** Of contacts: an empty cell clears the stored value. */
  clearsEmpty?: boolean;
  /** Of contacts: a list such as the tags loses the values that its cell lacks. */
  replacesLists?: boolean;
  /** What each contact of the file is tagged with. */
  tag?: string;
  options: Option[];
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

export function fieldsOf(plan: Plan, schema: Schema): Field[] {
  const known = knownFields(plan, schema);
  const knownAs = (wanted: string) => known.find(({ name }) => name === wanted);
  const ofFile = plan.columns.map((column) => {
    const edit = plan.edits.find((other) => other.column === column);
    const plain = plainName(column, plan.columns, known);
    const isReserved = reservedNames(plan).includes(plain.toLowerCase()) && !knownAs(plain);
    const name = edit?.name ?? usualName(column, plan, known) ?? (isReserved ? `own_${plain}` : plain);
    // Addresses that serve as ids are stored as an attribute too, which triggers and later files need.
    const isAlsoStored = plan.event === null && !plan.by && isAddressName(column);
    const isUsedUp = (column === plan.contact && !isAlsoStored) || (plan.event !== null && column === plan.time);
    const isLeftOut = isUsedUp || (edit?.isLeftOut === true && column !== plan.orders?.number);
    const type = knownAs(name) ? undefined : edit?.type;
    const isPlain = name === plain && type === undefined;
    return { key: keyOfColumn(column), column, name, type, isLenient: edit?.isLenient, isLeftOut, known: knownAs(name), isPlain };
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
export function canCreate({ by }: Plan, schema: Schema): boolean {
  return !by || schema.attributes.some(({ name, type }) => name === by && type === 'TEXT' && isAddress(name));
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
