// The COPY that does what a plan says.
import { quoteName, quoteText, type Schema } from '../../../api';
import { comparingOptions, isOfReading, optionText, withOption, type Option } from './options';
import { addsToLists, canCreate, fieldsOf, hasOption, isNumber, overwrites, rowsTypeOf, taggingOf } from './plan';
import type { Field, Formula, Operand, Plan } from './plan';

function operandText(operand: Operand): string {
  if ('column' in operand) return quoteName(operand.column);
  return isNumber(operand.number) ? operand.number : quoteText(operand.number);
}

function formulaText(formula: Formula): string {
  switch (formula.kind) {
    case 'calculation':
      return `${operandText(formula.x)} ${formula.sign} ${operandText(formula.y)}`;
    case 'joined':
      return `trim(concat(${quoteName(formula.columns[0])}, ${quoteText(formula.between)}, ${quoteName(formula.columns[1])}))`;
    case 'constant':
      return quoteText(formula.text);
  }
}

function columnsIn(formula: Formula): string[] {
  if (formula.kind === 'calculation') return [formula.x, formula.y].flatMap((operand) => ('column' in operand ? operand.column : []));
  return formula.kind === 'joined' ? formula.columns : [];
}

function assignment({ name, column = '', formula, type, isLenient }: Field): string {
  const value = formula ? formulaText(formula) : quoteName(column);
  return `${quoteName(name)} = ${type ? `${isLenient ? 'TRY_CAST' : 'CAST'}(${value} AS ${type})` : value}`;
}

function optionsOf(plan: Plan, schema: Schema): Option[] {
  const switches = {
    create_missing: plan.event === null && plan.by && canCreate(plan, schema) && !hasOption(plan, 'only_existing'),
    skip_empty: overwrites(plan) && !plan.clearsEmpty && schema.attributes.length > 0,
    add_to_sets: addsToLists(plan, schema),
  };
  return [...plan.options, ...Object.entries(switches).flatMap(([name, isOn]) => (isOn ? { name, value: 'true' } : []))];
}

function mappingOf(plan: Plan, schema: Schema): string[] {
  const whose = plan.by ? `contact BY ${quoteName(plan.by)}` : plan.event === null ? 'id' : 'contact';
  const time = plan.event === null ? undefined : plan.time;
  const keys = [
    ...(plan.contact === undefined ? [] : [`${whose} = ${quoteName(plan.contact)}`]),
    ...(time === undefined ? [] : [`time = ${time === null ? 'now()' : quoteName(time)}`]),
  ];
  // A * passes over the columns that the list mentions, and takes all others. To leave one out by "= NULL" would clear its attribute.
  const mentioned = new Set([plan.contact, time, ...plan.computed.flatMap(({ formula }) => columnsIn(formula))]);
  const fields = fieldsOf(plan, schema);
  const hasStar = fields.every(({ column, isLeftOut }) => !isLeftOut || mentioned.has(column));
  const listed = fields.filter(({ column, isLeftOut, isPlain }) => !isLeftOut && !(hasStar && isPlain && !mentioned.has(column)));
  const tagging = taggingOf(plan, schema);
  const tags = tagging ? [`${quoteName(tagging.attribute)} = set(${quoteText(tagging.tag)})`] : [];
  return [...(hasStar ? ['*'] : []), ...keys, ...listed.map(assignment), ...tags];
}

export interface Manner {
  dryRun?: boolean;
  /** Leaves out rows that do not fit, and does not stop at the first. */
  skip?: boolean;
  again?: boolean;
  /** No trigger sends what the rows cause. */
  silent?: boolean;
  /** What the preview has found the rows to be to the stored events. */
  rows?: string;
}

function statementOf(target: string, fileName: string, mapping: string[], given: Option[], manner: Manner): string {
  const declared = manner.rows ? withOption(given, { name: 'rows', value: manner.rows }) : given;
  // AGAIN compares nothing, whatever was said of the rows before.
  const kept = declared.filter(({ name }) => !(manner.again && name in comparingOptions));
  const options = [...kept.map(optionText), ...(manner.silent ? ['triggers = false'] : []), ...(manner.dryRun ? ['dry_run'] : [])];
  return [
    `COPY ${quoteName(target)} FROM ${quoteText(fileName)}`,
    mapping.length > 0 && `(${mapping.join(', ')})`,
    options.length > 0 && `WITH (${options.join(', ')})`,
    manner.skip && 'ON ERROR SKIP',
    manner.again && 'AGAIN',
  ]
    .filter(Boolean)
    .join(' ');
}

export const trial: Manner = { dryRun: true, skip: true };

export function copyStatement(fileName: string, plan: Plan, schema: Schema, manner: Manner): string {
  return statementOf(rowsTypeOf(plan) ?? 'contacts', fileName, mappingOf(plan, schema), optionsOf(plan, schema), manner);
}

/** The dry run that reads nothing but one column, as the ids of contacts. */
export function idsStatement(fileName: string, column: string, options: Option[]): string {
  return statementOf('contacts', fileName, [`id = ${quoteName(column)}`], options.filter(isOfReading), trial);
}

/** Creates the contacts whose addresses a file of events has, and changes no other. */
export function strangersStatement(fileName: string, { by, contact = '', options }: Plan, manner: Manner): string {
  const switches = ['create_missing', 'only_new'].map((name) => ({ name, value: 'true' }));
  const mapping = [`contact BY ${quoteName(by ?? '')} = ${quoteName(contact)}`];
  return statementOf('contacts', fileName, mapping, [...options.filter(isOfReading), ...switches], manner);
}

export function sampleStatement(fileName: string, options: Option[]): string {
  return statementOf('contacts', fileName, [], options, { dryRun: true });
}
