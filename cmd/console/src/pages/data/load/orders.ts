// Makes an event for each order out of its stored lines. The orders are then a file like any other, so they too count only once.
import { quoteName, type Client, type Column, type Schema } from '../../../api';
import type { Summed } from './copy';
import { amountKey, isNameOfLine, type Sample } from './guess';
import { takingFile } from './options';
import { fieldsOf, keyOfColumn, linesTypeOf, type Plan } from './plan';

/** Of texts, and as many of numbers. */
const mostSharedProperties = 20;

/** The names of an order's own properties, beside its number. */
const ofOrder = ['amount', 'lines'];

export interface OrdersFile {
  file: File;
  plan: Plan;
  /** The property with the number of an order, and its type. */
  number: { name: string; type: string };
}

/** The order's own figures, which an export may repeat in each line. Others, such as a discount, may be equal only by chance. */
const figuresOfOrder = /refund|shipping|subtotal|order/i;

/** Of some properties, those that have one value in each order, such as the country or the refunded amount. */
async function sharedProperties(client: Client, grouped: string, candidates: Column[], signal: AbortSignal): Promise<string[]> {
  if (candidates.length === 0) return [];
  const differing = candidates.map(({ name, type }, i) => {
    const value = quoteName(name);
    return `${type === 'TEXT' || figuresOfOrder.test(name) ? `min(${value}) <> max(${value})` : `count(${value}) > 1`} AS differs${i}`;
  });
  const counts = candidates.map((_, i) => `count(*) FILTER (WHERE differs${i}) AS orders${i}`);
  const statement = `WITH each_order AS (SELECT ${differing.join(', ')} ${grouped}) SELECT ${counts.join(', ')} FROM each_order`;
  const [row] = (await client.query(statement, { signal })).rows;
  return candidates.flatMap(({ name }, i) => (row?.[i] === '0' ? name : []));
}

/** Says which property has the money of a file of events, so that the dry run adds it up as the orders will. */
export function summedOf(plan: Plan, sample: Sample, schema: Schema): Summed | undefined {
  const { event, orders } = plan;
  if (event === null) return undefined;
  const fields = fieldsOf(plan, schema).filter(({ isLeftOut }) => !isLeftOut);
  const nameOf = (key: string | undefined) => fields.find((field) => field.key === key)?.name;
  const sum = nameOf(orders?.total ? keyOfColumn(orders.total) : orders ? orders.amount : amountKey(plan, sample));
  return sum === undefined ? undefined : { sum, per: orders?.total ? nameOf(keyOfColumn(orders.number)) : undefined };
}

/**
 * Call it once the lines of the plan are stored. It returns undefined if the plan has no orders. `hasCorrected` says that the user has
 * agreed to change the lines of stored orders, and with that these orders.
 */
export async function ordersOf(
  client: Client,
  plan: Plan,
  before: Schema,
  hasCorrected: boolean,
  signal: AbortSignal,
): Promise<OrdersFile | undefined> {
  const { event, orders } = plan;
  if (event === null || !orders) return undefined;
  const schema = await client.schema(signal);
  const stored = schema.event_types.find(({ name }) => name === linesTypeOf(event))?.properties ?? [];
  const fields = fieldsOf(plan, before).filter(({ isLeftOut }) => !isLeftOut);
  const number = stored.find(({ name }) => name === fields.find(({ column }) => column === orders.number)?.name);
  if (!number) return undefined;
  const ofLine = fields.find(({ key }) => key === orders.amount);
  const total = fields.find(({ column }) => column === orders.total);

  // Lines without a number are one order if they have one time.
  const numberName = quoteName(number.name);
  const grouped = `FROM ${quoteName(linesTypeOf(event))} GROUP BY contact, ${numberName}, CASE WHEN ${numberName} IS NULL THEN time END`;
  const leftOut = fieldsOf(plan, before).flatMap(({ name, isLeftOut }) => (isLeftOut ? name : []));
  const taken = [number.name, ofLine?.name, total?.name, ...ofOrder, ...leftOut];
  const others = stored.filter(({ name }) => !taken.includes(name) && !isNameOfLine(name));
  const candidates = [/^TEXT$/, /^(INT|DECIMAL|FLOAT)/].flatMap((types) =>
    others.filter(({ type }) => types.test(type)).slice(0, mostSharedProperties),
  );
  const shared = await sharedProperties(client, grouped, candidates, signal);

  // A total counts once, however many lines repeat it. A return has its own, which counts again at another time.
  const totalName = total && quoteName(total.name);
  const byTotal = totalName ? `, ${totalName}, CASE WHEN ${totalName} < 0 THEN time END` : '';
  const ofPart = [
    'contact',
    'min(time) AS "part time"',
    numberName,
    'count(*) AS "part lines"',
    ...(totalName ? [`${totalName} AS "part total"`] : []),
    ...(ofLine ? [`sum(${quoteName(ofLine.name)}) AS "part sum"`] : []),
    ...shared.map((name, i) => `min(${quoteName(name)}) AS "part ${i}"`),
  ];
  const [sum, given] = [ofLine && 'sum("part sum")', total && 'sum("part total")'];
  // The lines of an earlier file may have no total.
  const amount = given && sum ? `coalesce(${given}, ${sum})` : (given ?? sum);
  const values = [
    { name: 'contact', value: 'contact' },
    { name: 'time', value: 'min("part time")' },
    { name: number.name, value: numberName },
    ...(amount ? [{ name: 'amount', value: amount }] : []),
    { name: 'lines', value: 'CAST(sum("part lines") AS INT)' },
    ...shared.map((name, i) => ({ name, value: `min("part ${i}")` })),
  ];
  const select = [
    `WITH parts AS (SELECT ${ofPart.join(', ')} ${grouped}${byTotal})`,
    `SELECT ${values.map(({ name, value }) => `${value} AS ${quoteName(name)}`).join(', ')}`,
    `FROM parts GROUP BY contact, ${numberName}, CASE WHEN ${numberName} IS NULL THEN "part time" END`,
  ].join(' ');
  const file = new File([await client.export(select, 'parquet', { signal })], 'orders.parquet');
  const columns = values.map(({ name }) => name);
  const options = [{ name: 'ids', value: 'exact' }, ...(hasCorrected ? [takingFile] : [])];
  return { file, number, plan: { columns, event, contact: 'contact', by: null, time: 'time', edits: [], computed: [], options } };
}
