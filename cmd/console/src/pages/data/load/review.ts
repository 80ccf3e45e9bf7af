// What a dry run of orders leaves open.
import { isWhole, readCells, type Reader } from './cells';
import { resultOf, runCopy } from './copy';
import { cellsOfOrders, isNegative, type Sample } from './guess';
import type { Previewed } from './key';
import { fieldsOf, type Plan } from './plan';
import { totalsStatement } from './statement';
import { findOverlap, type Overlap } from './storedOrders';
import { isInDoubt, moneyOf, type Money } from './totals';

export interface Reviewed extends Previewed {
  /** The user has to say how this column is meant. */
  doubted?: Money;
  overlap?: Overlap;
}

async function allRowsOf(reader: Reader, { options }: Plan, { number, column }: Money): Promise<Sample> {
  if (isWhole(reader.sample)) return reader.sample;
  const [numbers, cells] = [await readCells(reader, number, options), await readCells(reader, column, options)];
  const rows = [...numbers].map(([line, order]) => [order, cells.get(line) ?? '']);
  return { ...reader.sample, columns: [number, column], rows };
}

/** The dry run has `counted` one total of each order. If an order has several, this adds them up as orders.ts will. */
async function sumOfTotals({ client, file, schema, signal }: Reader, plan: Plan, money: Money, all: Sample, counted?: string) {
  const hasSeveral = (cells: string[]) => new Set(cells.filter(Boolean)).size > 1 || cells.some(isNegative);
  if (money.of === 'line' || !cellsOfOrders(all, money.number, money.column).some(hasSeveral)) return counted;
  // A strict base takes no further property, and no figure is better than a wrong one.
  if (schema.mode === 'strict') return undefined;
  const sum = fieldsOf(plan, schema).find(({ column }) => column === money.column)?.name;
  const per = 'part of the order';
  return resultOf(await runCopy(client, totalsStatement(file.name, plan, schema, per), file, { signal, sum, per })).sum;
}

export async function reviewOrders(reader: Reader, previewed: Previewed, mayRead: boolean): Promise<Reviewed> {
  const { plan, result, error } = previewed;
  if (error || plan.event === null) return previewed;
  const overlap = mayRead ? await findOverlap(reader, plan, result) : undefined;
  const money = moneyOf(plan, reader.sample);
  if (!money) return { ...previewed, overlap };
  const all = await allRowsOf(reader, plan, money);
  if (isInDoubt(money, plan.totals, reader.sample, all)) return { ...previewed, result: { ...result, sum: undefined }, doubted: money };
  const sum = await sumOfTotals(reader, plan, money, all, result.sum);
  return { ...previewed, result: { ...result, sum }, overlap };
}
