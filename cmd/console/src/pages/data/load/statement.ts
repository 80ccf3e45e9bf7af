// The COPY that does what a plan says.
import { quoteName, quoteText, type Schema } from '../../../api';
import { comparingOptions, isOfReading, optionText, withOption, type Option } from './options';
import { addsToLists, agreementsOf, canCreate, fieldsOf, hasOption, isNumber, newKeyOf, overwrites, rowsTypeOf, taggingOf } from './plan';
import type { Address, Agreement, Field, Formula, Meaning, Operand, Plan, StoredIds } from './plan';

function operandText(operand: Operand): string {
  if ('column' in operand) return quoteName(operand.column);
  return isNumber(operand.number) ? operand.number : quoteText(operand.number);
}

function formulaText(formula: Formula): string {
  switch (formula.kind) {
    case 'calculation':
      return `${operandText(formula.x)} ${formula.sign} ${operandText(formula.y)}`;
    case 'column':
      return quoteName(formula.column);
    case 'joined':
      return `trim(concat(${quoteName(formula.columns[0])}, ${quoteText(formula.between)}, ${quoteName(formula.columns[1])}))`;
    case 'constant':
      return quoteText(formula.text);
  }
}

export function columnsIn(formula: Formula): string[] {
  if (formula.kind === 'calculation') return [formula.x, formula.y].flatMap((operand) => ('column' in operand ? operand.column : []));
  return formula.kind === 'joined' ? formula.columns : formula.kind === 'column' ? [formula.column] : [];
}

function assignment({ name, column = '', formula, type, isLenient }: Field): string {
  const value = formula ? formulaText(formula) : quoteName(column);
  return `${quoteName(name)} = ${type ? `${isLenient ? 'TRY_CAST' : 'CAST'}(${value} AS ${type})` : value}`;
}

/** A cell as an answer's meanings have it. */
const folded = (column: string) => `lower(trim(${quoteName(column)}))`;

/** What the rows write as their consent. Undefined if they write none. */
function consentValue({ answer, yes, no }: Agreement): string | undefined {
  if (answer.kind === 'all') return yes;
  if (answer.kind !== 'column' || answer.column === undefined) return undefined;
  const cell = folded(answer.column);
  if (answer.isAnyYes) return `CASE WHEN ${cell} <> '' THEN ${yes} END`;
  const branch = (wanted: Meaning, literal: string) => {
    const values = answer.meanings.flatMap(([value, meaning]) => (meaning === wanted ? quoteText(value) : []));
    return values.length > 0 ? [`WHEN ${cell} IN (${values.join(', ')}) THEN ${literal}`] : [];
  };
  const branches = [...branch('yes', yes), ...branch('no', no)];
  return branches.length > 0 ? `CASE ${branches.join(' ')} END` : undefined;
}

function consentsOf(plan: Plan): { attribute: string; value: string; column?: string }[] {
  return agreementsOf(plan).flatMap((agreement) => {
    const { attribute, answer } = agreement;
    const value = consentValue(agreement);
    return value === undefined ? [] : { attribute, value, column: answer.kind === 'column' ? answer.column : undefined };
  });
}

function optionsOf(plan: Plan, schema: Schema, isStandIn: boolean): Option[] {
  const switches = {
    create_missing: plan.event === null && plan.by && !isStandIn && canCreate(plan, schema) && !hasOption(plan, 'only_existing'),
    skip_empty: overwrites(plan) && !plan.clearsEmpty && schema.attributes.length > 0,
    add_to_sets: addsToLists(plan, schema),
  };
  return [
    ...plan.options,
    ...Object.entries(switches).flatMap(([name, isOn]) => (isOn ? { name, value: 'true' } : [])),
    ...consentsOf(plan).map(({ attribute }) => ({ name: 'keep_opt_outs', value: attribute })),
  ];
}

/** The condition that a row is an opt-out. Undefined if no row can be one. */
function optOutCondition({ attribute, answer, no }: Agreement, plan: Plan, schema: Schema): string | undefined {
  if (answer.kind === 'stored') {
    const column = fieldsOf(plan, schema).find(({ name, isLeftOut }) => name === attribute && !isLeftOut)?.column;
    if (column === undefined) return undefined;
    return no.startsWith("'") ? `${folded(column)} = ${no}` : `NOT TRY_CAST(${folded(column)} AS BOOL)`;
  }
  if (answer.kind !== 'column' || answer.column === undefined || answer.isAnyYes) return undefined;
  const values = answer.meanings.flatMap(([value, meaning]) => (meaning === 'no' ? quoteText(value) : []));
  return values.length > 0 ? `${folded(answer.column)} IN (${values.join(', ')})` : undefined;
}

/** A dry run cannot seek by an attribute that only the load will make. Nobody has an address yet, so each stands in as a new id. */
const needsStandIn = (plan: Plan, schema: Schema, { dryRun }: Manner) => dryRun === true && newKeyOf(plan, schema) !== undefined;

/** The condition that a cell has an e-mail address or a telephone number, as create_missing tells them. */
const hasAddress = (column: string) => `${folded(column)} MATCHES ${quoteText(String.raw`^[^@]+@.*\.|^([^@\d]*\d){6}[^@]*$`)}`;

function whoseOf({ event, by, contact }: Plan, isStandIn: boolean): string[] {
  if (contact === undefined) return [];
  const [key, column] = [event === null ? 'id' : 'contact', quoteName(contact)];
  if (!by) return [`${key} = ${column}`];
  if (!isStandIn) return [`${key} BY ${quoteName(by)} = ${column}`];
  const standIn = `${key} = CASE WHEN ${hasAddress(contact)} THEN concat('new ', ${folded(contact)}) END`;
  return event === null ? [standIn, `${quoteName(by)} = trim(${column})`] : [standIn];
}

function mappingOf(plan: Plan, schema: Schema, isStandIn: boolean, mentionedElsewhere: string[] = []): string[] {
  const time = plan.event === null ? undefined : plan.time;
  const keys = [...whoseOf(plan, isStandIn), ...(time === undefined ? [] : [`time = ${time === null ? 'now()' : quoteName(time)}`])];
  const consents = consentsOf(plan);
  const inExpressions = [...plan.computed.flatMap(({ formula }) => columnsIn(formula)), ...consents.map(({ column }) => column)];
  // A * passes over the columns that the list mentions, and takes all others. To leave one out by "= NULL" would clear its attribute.
  const mentioned = new Set([plan.contact, time, ...inExpressions, ...mentionedElsewhere]);
  const fields = fieldsOf(plan, schema).filter(({ isSought }) => !isSought);
  const hasStar = fields.every(({ column, isLeftOut }) => !isLeftOut || mentioned.has(column));
  const listed = fields.filter(({ column, isLeftOut, isPlain }) => !isLeftOut && !(hasStar && isPlain && !mentioned.has(column)));
  const tagging = taggingOf(plan, schema);
  const tags = tagging ? [`${quoteName(tagging.attribute)} = set(${quoteText(tagging.tag)})`] : [];
  const agreed = consents.map(({ attribute, value }) => `${quoteName(attribute)} = ${value}`);
  return [...(hasStar ? ['*'] : []), ...keys, ...listed.map(assignment), ...tags, ...agreed];
}

export interface Manner {
  dryRun?: boolean;
  /** Leaves out rows that do not fit, and does not stop at the first. */
  skip?: boolean;
  again?: boolean;
  /** No trigger sends what the rows cause. */
  silent?: boolean;
}

function statementOf(target: string, fileName: string, mapping: string[], given: Option[], manner: Manner, where = ''): string {
  // AGAIN compares nothing, whatever was said of the rows before.
  const compared = given.filter(({ name }) => !(manner.again && name in comparingOptions));
  const seeksBy = mapping.some((entry) => /^(id|contact) BY /.test(entry));
  const kept = compared.filter(({ name }) => seeksBy || name !== 'former_addresses');
  const options = [...kept.map(optionText), ...(manner.silent ? ['triggers = false'] : []), ...(manner.dryRun ? ['dry_run'] : [])];
  return [
    `COPY ${quoteName(target)} FROM ${quoteText(fileName)}`,
    mapping.length > 0 && `(${mapping.join(', ')})`,
    where && `WHERE ${where}`,
    options.length > 0 && `WITH (${options.join(', ')})`,
    manner.skip && 'ON ERROR SKIP',
    manner.again && 'AGAIN',
  ]
    .filter(Boolean)
    .join(' ');
}

export const trial: Manner = { dryRun: true, skip: true };

export function copyStatement(fileName: string, plan: Plan, schema: Schema, manner: Manner, where = ''): string {
  const isStandIn = needsStandIn(plan, schema, manner);
  return statementOf(
    rowsTypeOf(plan) ?? 'contacts',
    fileName,
    mappingOf(plan, schema, isStandIn),
    optionsOf(plan, schema, isStandIn),
    manner,
    where,
  );
}

/** The dry run in which the lines that repeat one total of an order share a value of the property `part`. */
export function totalsStatement(fileName: string, plan: Plan, schema: Schema, part: string): string {
  const [number, total] = [plan.orders?.number ?? '', plan.orders?.total ?? ''];
  const ofReturn = plan.time ? `CASE WHEN ${folded(total)} MATCHES '[-(]' THEN ${folded(plan.time)} END` : "''";
  const isStandIn = needsStandIn(plan, schema, trial);
  const mapping = [
    ...mappingOf(plan, schema, isStandIn, [number, total]),
    `${quoteName(part)} = concat(${folded(number)}, '|', ${folded(total)}, '|', ${ofReturn})`,
  ];
  return statementOf(rowsTypeOf(plan) ?? '', fileName, mapping, plan.options.filter(isOfReading), { ...trial, again: true });
}

/**
 * The dry run whose rejections have the cells of a column, because none is both a yes or no and a time.
 * A strict base takes no further attribute, so there the cells that can be times are missing.
 */
export function cellsStatement(fileName: string, column: string, options: Option[], schema: Schema): string {
  const asAnswer = schema.mode === 'strict' ? [] : [`"is it so" = CAST(${quoteName(column)} AS BOOL)`];
  const mapping = ["id = 'any'", ...asAnswer, `created_at = ${quoteName(column)}`];
  return statementOf('contacts', fileName, mapping, options.filter(isOfReading), trial);
}

/** The dry run of the rows that opt out of one consent. Undefined if no row can. */
export function optOutsStatement(fileName: string, plan: Plan, schema: Schema, agreement: Agreement): string | undefined {
  const where = optOutCondition(agreement, plan, schema);
  return where && copyStatement(fileName, plan, schema, trial, where);
}

const hasBoth = (ids: StoredIds, address: Address) => `${folded(ids.column)} <> '' AND ${hasAddress(address.column)}`;

/** Gives the contacts who have the file's ids the file's addresses. */
export function readdressStatement(fileName: string, ids: StoredIds, address: Address, options: Option[], manner: Manner): string {
  const mapping = [
    `id BY ${quoteName(ids.attribute)} = ${quoteName(ids.column)}`,
    `${quoteName(address.attribute)} = trim(${quoteName(address.column)})`,
  ];
  return statementOf('contacts', fileName, mapping, options.filter(isOfReading), manner, hasBoth(ids, address));
}

/** The dry run whose unchanged rows are those whose id and address belong to one contact. */
export function agreeingStatement(fileName: string, ids: StoredIds, address: Address, options: Option[]): string {
  const mapping = [
    `id BY ${quoteName(address.attribute)} = ${quoteName(address.column)}`,
    `${quoteName(ids.attribute)} = ${quoteName(ids.column)}`,
  ];
  return statementOf('contacts', fileName, mapping, options.filter(isOfReading), trial, hasBoth(ids, address));
}

/** The dry run that reads nothing but one column, as the ids of contacts. */
export function idsStatement(fileName: string, column: string, options: Option[]): string {
  return statementOf('contacts', fileName, [`id = ${quoteName(column)}`], options.filter(isOfReading), trial);
}

/** The dry run whose first ids are values of a column other than the known ones, each after one character. */
export function valuesStatement(fileName: string, column: string, known: string[], options: Option[]): string {
  const where = `${folded(column)} NOT IN (${['', ...known].map(quoteText).join(', ')})`;
  const reading = withOption(options.filter(isOfReading), { name: 'ids', value: 'exact' });
  return statementOf('contacts', fileName, [`id = concat('=', ${folded(column)})`], reading, trial, where);
}

/** Creates the contacts whose addresses a file of events has, and changes no other. */
export function strangersStatement(fileName: string, plan: Plan, schema: Schema, manner: Manner): string {
  const isStandIn = needsStandIn(plan, schema, manner);
  const switches = [...(isStandIn ? [] : ['create_missing']), 'only_new'].map((name) => ({ name, value: 'true' }));
  const mapping = whoseOf({ ...plan, event: null }, isStandIn);
  return statementOf('contacts', fileName, mapping, [...plan.options.filter(isOfReading), ...switches], manner);
}

export function sampleStatement(fileName: string, options: Option[]): string {
  return statementOf('contacts', fileName, [], options, { dryRun: true });
}
