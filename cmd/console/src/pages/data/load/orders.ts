// Makes an event for each order out of its stored lines. The orders are then a file like any other, so they too count only once.
import { quoteName, type Client, type Schema } from '../../../api';
import { fieldsOf, linesTypeOf, type Plan } from './plan';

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

/** Call it once the lines of the plan are stored. It returns undefined if the plan has no orders. */
export async function ordersOf(client: Client, plan: Plan, before: Schema, signal: AbortSignal): Promise<OrdersFile | undefined> {
  const { event, orders } = plan;
  if (event === null || !orders) return undefined;
  const schema = await client.schema(signal);
  const stored = schema.event_types.find(({ name }) => name === linesTypeOf(event))?.properties ?? [];
  const fields = fieldsOf(plan, before).filter(({ isLeftOut }) => !isLeftOut);
  const number = stored.find(({ name }) => name === fields.find(({ column }) => column === orders.number)?.name);
  if (!number) return undefined;
  const amount = fields.find(({ key }) => key === orders.amount);

  // Lines without a number are one order if they have one time.
  const numberName = quoteName(number.name);
  const grouped = `FROM ${quoteName(linesTypeOf(event))} GROUP BY contact, ${numberName}, CASE WHEN ${numberName} IS NULL THEN time END`;
  const texts = stored
    .filter(({ name, type }) => type === 'TEXT' && name !== number.name && !ofOrder.includes(name))
    .map(({ name }) => name);
  const shared = await sharedProperties(client, grouped, texts.slice(0, mostSharedProperties), signal);
  const values = [
    { name: 'contact', value: 'contact' },
    { name: 'time', value: 'min(time)' },
    { name: number.name, value: numberName },
    ...(amount ? [{ name: 'amount', value: `sum(${quoteName(amount.name)})` }] : []),
    { name: 'lines', value: 'count(*)' },
    ...shared.map((name) => ({ name, value: `min(${quoteName(name)})` })),
  ];
  const select = `SELECT ${values.map(({ name, value }) => `${value} AS ${quoteName(name)}`).join(', ')} ${grouped}`;
  const file = new File([await client.export(select, 'parquet', { signal })], 'orders.parquet');
  const columns = values.map(({ name }) => name);
  const options = [{ name: 'ids', value: 'exact' }];
  return { file, number, plan: { columns, event, contact: 'contact', by: null, time: 'time', edits: [], computed: [], options } };
}
