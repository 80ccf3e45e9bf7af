// Makes an event for each order out of its stored lines. The orders are then a file like any other, so they too count only once.
import { quoteName, type Client, type Schema } from '../../../api';
import type { Summed } from './copy';
import { amountKey, type Sample } from './guess';
import { takingFile } from './options';
import { fieldsOf, keyOfColumn, linesTypeOf, type Plan } from './plan';

const mostSharedProperties = 20;

/** The names of an order's own properties, beside its number. */
const ofOrder = ['amount', 'lines'];

export interface OrdersFile {
  file: File;
  plan: Plan;
  /** The property with the number of an order, and its type. */
  number: { name: string; type: string };
}

/** Of some properties, those that have one value in all lines of each order, such as the country. */
async function sharedProperties(client: Client, grouped: string, candidates: string[], signal: AbortSignal): Promise<string[]> {
  if (candidates.length === 0) return [];
  const differing = candidates.map((name, i) => `min(${quoteName(name)}) <> max(${quoteName(name)}) AS differs${i}`);
  const counts = candidates.map((_, i) => `count(*) FILTER (WHERE differs${i}) AS orders${i}`);
  const statement = `WITH each_order AS (SELECT ${differing.join(', ')} ${grouped}) SELECT ${counts.join(', ')} FROM each_order`;
  const [row] = (await client.query(statement, { signal })).rows;
  return candidates.filter((_, i) => row?.[i] === '0');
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
 * agreed to replace stored lines, and with that their orders.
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
  const [sum, given] = [ofLine && `sum(${quoteName(ofLine.name)})`, total && `max(${quoteName(total.name)})`];
  // The lines of an earlier file may have no total.
  const amount = given && sum ? `coalesce(${given}, ${sum})` : (given ?? sum);

  // Lines without a number are one order if they have one time.
  const numberName = quoteName(number.name);
  const grouped = `FROM ${quoteName(linesTypeOf(event))} GROUP BY contact, ${numberName}, CASE WHEN ${numberName} IS NULL THEN time END`;
  const leftOut = fieldsOf(plan, before).flatMap(({ name, isLeftOut }) => (isLeftOut ? name : []));
  const texts = stored
    .filter(({ name, type }) => type === 'TEXT' && name !== number.name && !ofOrder.includes(name) && !leftOut.includes(name))
    .map(({ name }) => name);
  const shared = await sharedProperties(client, grouped, texts.slice(0, mostSharedProperties), signal);
  const values = [
    { name: 'contact', value: 'contact' },
    { name: 'time', value: 'min(time)' },
    { name: number.name, value: numberName },
    ...(amount ? [{ name: 'amount', value: amount }] : []),
    { name: 'lines', value: 'count(*)' },
    ...shared.map((name) => ({ name, value: `min(${quoteName(name)})` })),
  ];
  const select = `SELECT ${values.map(({ name, value }) => `${value} AS ${quoteName(name)}`).join(', ')} ${grouped}`;
  const file = new File([await client.export(select, 'parquet', { signal })], 'orders.parquet');
  const columns = values.map(({ name }) => name);
  const options = [{ name: 'ids', value: 'exact' }, ...(hasCorrected ? [takingFile] : [])];
  return { file, number, plan: { columns, event, contact: 'contact', by: null, time: 'time', edits: [], computed: [], options } };
}
