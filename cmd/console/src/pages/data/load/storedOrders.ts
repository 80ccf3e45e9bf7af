// The orders of a file that are stored with other lines, or for another contact. Lines have no key, so COPY takes such rows for new ones.
import { quoteName, quoteText, type Client } from '../../../api';
import { isWhole, readCells, type Reader } from './cells';
import { runCopy, type Copied, type Rejection } from './copy';
import { amountKey, orderColumn, valuesOf } from './guess';
import { fieldsOf, rowsTypeOf, type Plan } from './plan';
import { copyStatement, trial } from './statement';

export interface Overlap {
  /** The type that the rows go to, and its property with the number of an order. */
  type: string;
  number: string;
  /** The stored lines of the file's orders that no row matches. */
  unmatched: number;
  /** The file's lines of each stored order. An order is missing if a row of it is left out, because the file then cannot replace it. */
  lines: Map<string, number>;
}

const mostInList = 5000;

function* listsOf(numbers: string[]): Generator<string> {
  for (let i = 0; i < numbers.length; i += mostInList) {
    const some = numbers.slice(i, i + mostInList);
    yield `(${some.map(quoteText).join(', ')})`;
  }
}

const asText = (name: string) => `CAST(${quoteName(name)} AS TEXT)`;
const countsOf = (values: string[]) => new Map([...Map.groupBy(values, (value) => value)].map(([value, all]) => [value, all.length]));

async function storedLines(client: Client, type: string, number: string, numbers: string[], signal: AbortSignal) {
  const counts = new Map<string, number>();
  for (const list of listsOf(numbers)) {
    const statement = `SELECT ${asText(number)}, count(*) FROM ${quoteName(type)} WHERE ${asText(number)} IN ${list} GROUP BY 1`;
    for (const [order, count] of (await client.query(statement, { signal })).rows) counts.set(String(order), Number(count));
  }
  return counts;
}

/** The numbers in the rows that the load takes, and in those that it leaves out. */
async function numbersOf(reader: Reader, plan: Plan, column: string, hasRejected: boolean) {
  const { client, file, sample, schema, signal } = reader;
  if (isWhole(sample) && !hasRejected) return { taken: valuesOf(sample, column).map((cell) => cell.trim()), leftOut: [] };
  const rejected = new Set<number>();
  const onRejected = (rows: Rejection[]) => rows.forEach(({ line }) => rejected.add(line));
  if (hasRejected) await runCopy(client, copyStatement(file.name, plan, schema, trial), file, { signal, onRejected });
  const cells = [...(await readCells(reader, column, plan.options))];
  const those = (isRejected: boolean) => cells.flatMap(([line, cell]) => (rejected.has(line) === isRejected ? cell : []));
  return { taken: those(false), leftOut: those(true) };
}

/** Returns undefined if the file has every stored line of its orders. `result` is that of the plan's dry run. */
export async function findOverlap(reader: Reader, plan: Plan, result: Copied): Promise<Overlap | undefined> {
  const { client, sample, schema, signal } = reader;
  const type = schema.event_types.find(({ name }) => name === rowsTypeOf(plan));
  // Events without money, such as the steps of a delivery, only mention their order.
  const column = plan.orders?.number ?? (amountKey(plan, sample) === undefined ? undefined : orderColumn(sample));
  const field = fieldsOf(plan, schema).find((one) => column !== undefined && one.column === column && !one.isLeftOut);
  // With an id, a key or a range to replace, COPY itself knows which events are meant.
  const isDecided = (type?.id ?? 'event_id') !== 'event_id' || plan.options.some(({ name }) => /^(key|replace_)/.test(name));
  // Such rows match no stored event, by the user's own choice.
  const areAllNew = plan.time === null || plan.options.some(({ name, value }) => name === 'rows' && value === 'new');
  if (!type || !field?.known || column === undefined || !result.compared || isDecided || areAllNew) return undefined;
  const { already_in = 0, differing = 0, replaced = 0 } = result.compared;
  const matched = already_in + differing + replaced;
  const [all] = (await client.query(`SELECT count(*) FROM ${quoteName(type.name)}`, { signal })).rows;
  if (Number(all?.[0]) <= matched) return undefined;

  const { taken, leftOut } = await numbersOf(reader, plan, column, result.rejected > 0);
  const asStored = (cell: string) => (field.known?.type === 'INT' ? cell.replace(/^0+(?=\d)/, '') : cell);
  const inFile = countsOf(taken.map(asStored));
  const stored = await storedLines(client, type.name, field.name, [...inFile.keys()], signal);
  const unmatched = [...stored.values()].reduce((sum, count) => sum + count, 0) - matched;
  const incomplete = new Set(leftOut.map(asStored));
  const lines = new Map([...inFile].filter(([order]) => stored.has(order) && !incomplete.has(order)));
  return unmatched > 0 ? { type: type.name, number: field.name, unmatched, lines } : undefined;
}

/**
 * Call it once the file is loaded. An order then has more lines than in the file only if some are outdated. Nothing tells these from
 * the others, so all its lines are deleted. It returns whether there was such an order, and the file has to be loaded again.
 */
export async function deleteOutdatedLines(client: Client, { type, number, lines }: Overlap, signal: AbortSignal): Promise<boolean> {
  const stored = await storedLines(client, type, number, [...lines.keys()], signal);
  const outdated = [...lines].flatMap(([order, count]) => ((stored.get(order) ?? 0) > count ? order : []));
  for (const list of listsOf(outdated)) await client.query(`DELETE FROM ${quoteName(type)} WHERE ${asText(number)} IN ${list}`, { signal });
  return outdated.length > 0;
}

/** Deletes the orders whose lines have all gone to another contact. */
export async function deleteMovedOrders(client: Client, event: string, { type, number, lines }: Overlap, signal: AbortSignal) {
  const stored = (await client.schema(signal)).event_types.find(({ name }) => name === event)?.properties ?? [];
  if (![number, 'lines'].every((wanted) => stored.some(({ name }) => name === wanted))) return;
  for (const list of listsOf([...lines.keys()])) {
    const ownersIn = async (from: string, condition: string) => {
      const where = `${asText(number)} IN ${list} AND ${condition}`;
      const statement = `SELECT contact, ${asText(number)} FROM ${quoteName(from)} WHERE ${where} GROUP BY 1, 2`;
      const { rows } = await client.query(statement, { signal });
      return rows.map(([contact, order]) => `contact = ${quoteText(String(contact))} AND ${asText(number)} = ${quoteText(String(order))}`);
    };
    const ofLines = new Set(await ownersIn(type, 'TRUE'));
    // An order without a count of lines came from elsewhere.
    const moved = (await ownersIn(event, 'lines IS NOT NULL')).filter((owner) => !ofLines.has(owner));
    for (const owner of moved) await client.query(`DELETE FROM ${quoteName(event)} WHERE ${owner}`, { signal });
  }
}
