// Makes a first plan of the names and the first rows of a file. The form shows each guess, and nothing is written on one alone.
import type { Schema } from '../../../api';
import { isOfReading } from './options';
import { keyOfColumn, keyOfComputed, linesTypeOf, type Computed, type Formula, type Plan, type Totals } from './plan';
import { meaningOf } from './usual';

export interface Sample {
  fileName: string;
  columns: string[];
  rows: string[][];
}

export const lettersOf = (name: string): string => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');

// Each list has the likeliest name first. They are matched with lettersOf.
const named = {
  contact: [
    /^contact$/,
    /^(contact|customer|user|client|member|subscriber|person|profile|external|distinct)(id|no|nr|number)$/,
    /^(kunden(id|nr|nummer)|klant(id|nr|nummer)|(id|num[eé]ro)(de)?cliente?)$/,
    /^(customer|user|client)$/,
  ],
  email: [/^e?mail(address)?$/, /^(customer|user|contact|recipient|billing)e?mail(address)?$/],
  time: [/^(time|timestamp|datetime|date|when)$/, /^(order|invoice|purchase|transaction|event|payment|sent)/, /^created/, /^paid/, /./],
  order: [/^(order|invoice|receipt|transaction|basket)(id|no|nr|number|name)?$/],
  quantity: [/^(lineitem|item|line)?(quantity|qty|units)$/],
  price: [/^(lineitem|item|unit)?price$/],
  ofLine: [/^(lineitem|item|product|article)|^(sku|stockcode|variant)/],
  amount: [/^(line(item)?|item|row)(amount|total|value)$/, /^(amount|revenue|sales|total|value|total(price|amount))$/],
  /** The first says of what it is the total. The second may also be that of a line. */
  total: [/^((order|invoice|grand)total(amount)?|order(amount|value)|totalpaid)$/, /^total(price|amount)?$/],
};
/** Such times are facts about a person, and do not say when a row happened. */
const timesOfContacts = /birth|dob|updated|modified|changed|^last|^first|signup|joined|registered|since|expir/;
/** A list of contacts has a few duplicates too. */
const leastShareOfRepeats = 0.2;

function columnNamed(columns: string[], patterns: RegExp[]): string | undefined {
  return patterns.map((pattern) => columns.find((column) => pattern.test(lettersOf(column)))).find((column) => column !== undefined);
}

export function valuesOf({ columns, rows }: Sample, column: string): string[] {
  const at = columns.indexOf(column);
  return rows.map((row) => row[at] ?? '').filter((value) => value.trim() !== '');
}

function columnsLike(sample: Sample, isLike: (value: string, column: string) => boolean): string[] {
  return sample.columns.filter((column) => {
    const values = valuesOf(sample, column);
    return values.filter((value) => isLike(value.trim(), column)).length > values.length / 2;
  });
}

const writtenDay =
  /^(\d{4}-\d\d?-\d\d?|\d\d?[./-]\d\d?[./-]\d{2,4}|\d{4}\/\d\d?\/\d\d?|\d\d?[ -]\p{L}{3,}\.?[ -]\d{2,4}|\p{L}{3,}\.? \d\d?,? \d{4})/u;
const countedTime = /^(\d{5}([.,]\d+)?|\d{8}|\d{10}|\d{13})$/;
export const isWrittenDay = (value: string): boolean => writtenDay.test(value);
const isTime = (value: string, column: string) => isWrittenDay(value) || (countedTime.test(value) && /time|date/i.test(column));
const isAmount = (value: string) => /^[-(]?\p{Sc}?\s?-?\d[\d.,\s]*\p{Sc}?\)?$/u.test(value);

export function timeColumn(sample: Sample): string | undefined {
  const times = columnsLike(sample, isTime).filter((column) => !timesOfContacts.test(lettersOf(column)));
  // A row without a time is left out, and an export may give some times only in an order's first line.
  const mostFilled = Math.max(...times.map((column) => valuesOf(sample, column).length));
  const [likeliest] = named.time;
  const complete = times.filter((column) => likeliest?.test(lettersOf(column)) || valuesOf(sample, column).length === mostFilled);
  return columnNamed(complete, named.time);
}

export const isEmailName = (name: string): boolean => columnNamed([name], named.email) !== undefined;
/** A billing address need not be the one at which a contact is mailed. */
export const isOwnEmailName = (name: string): boolean => isEmailName(name) && !lettersOf(name).startsWith('billing');
export const isPhoneName = (name: string): boolean =>
  /^\p{L}*(phone|mobile)(no|number)?$/u.test(lettersOf(name)) || meaningOf(name) === 'phone';
export const isIdName = (name: string): boolean => columnNamed([name], [/^(own)?id$/, ...named.contact]) !== undefined;

/** A column that is called mail may also say yes or no. */
export function hasEmails(sample: Sample, column: string): boolean {
  const values = valuesOf(sample, column);
  const fitsName = isEmailName(column) && (values.length === 0 || values.some((value) => value.includes('@')));
  return fitsName || values.filter((value) => /^\S+@\S+\.\S+$/.test(value.trim())).length > values.length / 2;
}

export function addressColumn(sample: Sample): string | undefined {
  const candidates = sample.columns.filter((column) => hasEmails(sample, column));
  return columnNamed(candidates, named.email) ?? (candidates.length === 1 ? candidates[0] : undefined);
}

/** The share of the rows whose values in these columns an earlier row has. */
function shareOfRepeats({ columns, rows }: Sample, ...keys: string[]): number {
  const places = keys.map((key) => columns.indexOf(key));
  const filled = rows.map((row) => places.map((at) => row[at] ?? '')).filter((cells) => !cells.includes(''));
  return filled.length === 0 ? 0 : 1 - new Set(filled.map((cells) => JSON.stringify(cells))).size / filled.length;
}

const isOfShopify = ({ columns }: Sample) => columns.includes('Lineitem name');

// Shopify calls it Name.
export const orderColumn = (sample: Sample): string | undefined =>
  columnNamed(sample.columns, isOfShopify(sample) ? [/^name$/] : named.order);

/** Says whether a name is that of something which each line of an order has for itself, such as its product. */
export const isNameOfLine = (name: string): boolean =>
  columnNamed([name], [...named.ofLine, ...named.quantity, ...named.price]) !== undefined;

/** The column with the number of an order, if several rows have one order. The next export of sold products will, even if this one does not. */
export function repeatedOrderColumn(sample: Sample): string | undefined {
  const column = orderColumn(sample);
  const hasMoney = columnNamed(sample.columns, [...named.price, ...named.amount, ...named.total]) !== undefined;
  const isOfProducts = isOfShopify(sample) || (hasMoney && sample.columns.some(isNameOfLine));
  return column !== undefined && (shareOfRepeats(sample, column) > 0 || isOfProducts) ? column : undefined;
}

/** The cells of a column in each order that has several lines. */
export function cellsOfOrders({ columns, rows }: Sample, number: string, column: string): string[][] {
  const [key, at] = [columns.indexOf(number), columns.indexOf(column)];
  const numbered = rows.filter((row) => row[key]);
  const orders = [...Map.groupBy(numbered, (row) => row[key]).values()].filter((lines) => lines.length > 1);
  return orders.map((lines) => lines.map((row) => row[at]?.trim() ?? ''));
}

export const isNegative = (cell: string): boolean => /[-(]/.test(cell);

/** A return has an amount of its own, also where the lines repeat the total of their order. */
const isSteady = (cells: string[]) => new Set(cells.filter((cell) => cell && !isNegative(cell))).size <= 1;

function productOf(sample: Sample): Extract<Formula, { kind: 'calculation' }> | undefined {
  const numbers = columnsLike(sample, isAmount);
  const [quantity, price] = [columnNamed(numbers, named.quantity), columnNamed(numbers, named.price)];
  if (quantity === undefined || price === undefined) return undefined;
  return { kind: 'calculation', x: { column: quantity }, sign: '*', y: { column: price } };
}

const numberIn = (cell = '') =>
  parseFloat(
    cell
      .replace(/[.,](?=.*[.,])/g, '')
      .replace(',', '.')
      .replace(/[^\d.-]/g, ''),
  );
const isSameMoney = (a: number, b: number) => Math.abs(a - b) < 0.005;

/** The quantity times the price of a row. NaN if the file has no such columns. */
function productIn(sample: Sample): (row: string[]) => number {
  const product = productOf(sample);
  const places = [product?.x, product?.y].map((operand) => (operand && 'column' in operand ? sample.columns.indexOf(operand.column) : -1));
  return (row) => places.reduce((all, at) => all * numberIn(row[at]), 1);
}

/** Says whether a column has the quantity times the price in each row. */
export function equalsProduct(sample: Sample, column: string): boolean {
  const [product, at] = [productIn(sample), sample.columns.indexOf(column)];
  return sample.rows.every((row) => isSameMoney(product(row), numberIn(row[at])));
}

/** Says whether lines of different worth repeat a figure that is nearer to their sum than to any of them, as no discount of a line is. */
export function showsOrderTotals(sample: Sample, number: string, column: string): boolean {
  const [product, key, at] = [productIn(sample), sample.columns.indexOf(number), sample.columns.indexOf(column)];
  const filled = sample.rows.filter((row) => row[key] && row[at]);
  return [...Map.groupBy(filled, (row) => JSON.stringify([row[key], row[at]])).values()].some((lines) => {
    const [worths, total] = [lines.map(product), numberIn(lines[0]?.[at])];
    const offSum = Math.abs(total - worths.reduce((sum, worth) => sum + worth, 0));
    return new Set(worths).size > 1 && worths.every((worth) => offSum < Math.abs(total - worth));
  });
}

/** Of what a column has the amount, if its name says so. */
export function meaningByName(sample: Sample, column: string): Totals['of'] | undefined {
  if (columnNamed([column], named.amount.slice(0, 1)) !== undefined || isNameOfLine(column)) return 'line';
  return columnNamed([column], isOfShopify(sample) ? named.total : named.total.slice(0, 1)) === undefined ? undefined : 'order';
}

/** The column with the total of an order. Unlike the sum of the lines, it has the discounts and the shipping. */
function orderTotalColumn(sample: Sample, number: string): string | undefined {
  const steady = columnsLike(sample, isAmount).filter((column) => cellsOfOrders(sample, number, column).every(isSteady));
  // Lines of one price have equal totals too.
  const mayBeOfOrder = (column: string) => isOfShopify(sample) || !equalsProduct(sample, column);
  return columnNamed(steady, named.total.slice(0, 1)) ?? columnNamed(steady.filter(mayBeOfOrder), named.total);
}

/** The column with the money of one row. An order's total counts as that only if the rows are not grouped, and one line alone has it. */
function amountColumn(sample: Sample, isGrouped: boolean): string | undefined {
  const number = orderColumn(sample);
  const total = number === undefined ? undefined : orderTotalColumn(sample, number);
  const isOnce = (cells: string[]) => cells.filter(Boolean).length <= 1;
  if (number !== undefined && total !== undefined && !isGrouped && cellsOfOrders(sample, number, total).every(isOnce)) return total;
  const others = columnsLike(sample, isAmount).filter((column) => column !== total);
  return columnNamed(others, named.amount);
}

/** A file with a price gets the property amount. Its own figure goes before the product, which knows no discount. */
function computedAmount(sample: Sample, isGrouped: boolean): Computed[] {
  const [product, column] = [productOf(sample), amountColumn(sample, isGrouped)];
  if (!product || columnNamed(sample.columns, [/^amount$/]) !== undefined) return [];
  return [{ name: 'amount', formula: column === undefined ? product : { kind: 'column', column } }];
}

/** Has a guessed amount of a line be a column, or without one the quantity times the price. A formula of the user's stays. */
export function withComputedAmount(plan: Plan, sample: Sample, column: string | undefined): Plan {
  const product = productOf(sample);
  const formula: Formula | undefined = column === undefined ? product : { kind: 'column', column };
  const isGuessed = (one: Computed) =>
    one.name === 'amount' && (one.formula.kind === 'column' || JSON.stringify(one.formula) === JSON.stringify(product));
  return { ...plan, computed: plan.computed.map((one) => (formula && isGuessed(one) ? { ...one, formula } : one)) };
}

/** The key of the field with the money of one row. */
export function amountKey({ computed, orders }: Plan, sample: Sample): string | undefined {
  const own = computed.find(({ name }) => name === 'amount') ?? computed.find(({ formula }) => formula.kind === 'calculation');
  const column = amountColumn(sample, orders !== undefined);
  return own ? keyOfComputed(own.name) : column === undefined ? undefined : keyOfColumn(column);
}

/** Groups the rows by the column with the number of an order, or without one ends that. An amount that was guessed is guessed again. */
export function withOrders(plan: Plan, sample: Sample, number: string | undefined): Plan {
  const guessed = JSON.stringify(computedAmount(sample, plan.orders !== undefined));
  const computed = plan.computed.flatMap((one) => (JSON.stringify([one]) === guessed ? computedAmount(sample, number !== undefined) : one));
  if (number === undefined) return { ...plan, computed, orders: undefined };
  const grouped = { ...plan, computed, orders: { number } };
  return { ...grouped, orders: { number, amount: amountKey(grouped, sample), total: orderTotalColumn(sample, number) ?? null } };
}

export function guessEventName(sample: Sample, schema: Schema): string {
  const stem = sample.fileName.replace(/\..*/s, '');
  const known = schema.event_types.find(({ name }) => lettersOf(stem).replace(/s?\d*$/, '') === lettersOf(name).replace(/s$/, ''));
  const isOfMoney = columnNamed(sample.columns, [...named.order, ...named.price, ...named.amount]) !== undefined;
  const words =
    stem
      .toLowerCase()
      .match(/\p{L}+/gu)
      ?.join('_') ?? '';
  return known?.name ?? (isOfMoney ? 'purchase' : /^(contacts?|events?|)$/.test(words) ? 'activity' : words);
}

export interface Surroundings {
  schema: Schema;
  /** Whether the caller's roles allow making orders of lines. */
  mayGroup: boolean;
}

export function asContacts(plan: Plan): Plan {
  return { ...plan, event: null, orders: undefined, computed: [], options: plan.options.filter(isOfReading) };
}

export const seemsOfUnsubscribed = ({ fileName }: Sample): boolean =>
  /unsub|suppress|opt(ed)?out|donot(e?mail|contact)/.test(lettersOf(fileName));

export function asEvents(plan: Plan, event: string, sample: Sample, { schema, mayGroup }: Surroundings): Plan {
  const time = plan.time === undefined ? timeColumn(sample) : plan.time;
  const events = { ...asContacts(plan), event, time, computed: computedAmount(sample, false) };
  const exists = (wanted: string) => schema.event_types.some(({ name }) => name === wanted);
  // An earlier load may have stored the lines themselves under this name. Orders beside them would count the money twice.
  const number = mayGroup && (!exists(event) || exists(linesTypeOf(event))) ? repeatedOrderColumn(sample) : undefined;
  return withOrders(events, sample, number);
}

export function guessPlan(sample: Sample, surroundings: Surroundings): Plan {
  const { columns } = sample;
  const blank: Plan = { columns, event: null, edits: [], computed: [], options: [] };
  const [ownId, contactId] = [columnNamed(columns, [/^id$/]), columnNamed(columns, named.contact)];
  const address = addressColumn(sample);
  // In a file of events, id is that of the event unless it repeats.
  const whose = contactId ?? address ?? ownId;
  const isOfEvents =
    whose !== undefined &&
    timeColumn(sample) !== undefined &&
    (lettersOf(whose) === 'contact' || orderColumn(sample) !== undefined || shareOfRepeats(sample, whose) >= leastShareOfRepeats);
  const contact = isOfEvents ? whose : (ownId ?? whose);
  const plan = { ...blank, contact, isContactGuessed: true };
  return isOfEvents ? asEvents(plan, guessEventName(sample, surroundings.schema), sample, surroundings) : plan;
}
