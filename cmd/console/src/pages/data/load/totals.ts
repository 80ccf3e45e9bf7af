// A column such as total may have the amount of each line, or repeat that of the order. This file says when the user has to tell.
import { amountKey, cellsOfOrders, equalsProduct, isNegative, meaningByName, orderColumn, showsOrderTotals } from './guess';
import { withComputedAmount, withOrders, type Sample } from './guess';
import { keyOfColumn, keyOfComputed, type Plan, type Totals } from './plan';

/** The columns with the number of an order and with the money, and how the plan reads the latter. */
export interface Money extends Pick<Totals, 'column' | 'of'> {
  number: string;
}

export function moneyOf(plan: Plan, sample: Sample): Money | undefined {
  const { event, orders, computed, columns } = plan;
  const number = orders?.number ?? orderColumn(sample);
  if (event === null || number === undefined) return undefined;
  if (orders?.total) return { number, column: orders.total, of: 'order' };
  const key = orders ? orders.amount : amountKey(plan, sample);
  const formula = computed.find(({ name }) => keyOfComputed(name) === key)?.formula;
  const column = formula?.kind === 'column' ? formula.column : columns.find((name) => keyOfColumn(name) === key);
  return column === undefined ? undefined : { number, column, of: 'line' };
}

/**
 * Says whether both readings fit the file and give other amounts, or the file contradicts the plan's.
 * `all` has the two columns in all rows of the file.
 */
export function isInDoubt({ number, column, of }: Money, said: Totals | undefined, sample: Sample, all = sample): boolean {
  const isSaid = said?.column === column && said.of === of;
  if (isSaid && said.isOfThisFile) return false;
  // A return has an amount of its own in either reading.
  const orders = cellsOfOrders(all, number, column).map((cells) => cells.filter((cell) => /[1-9]/.test(cell) && !isNegative(cell)));
  const varies = orders.some((cells) => new Set(cells).size > 1);
  const repeats = orders.some((cells) => new Set(cells).size < cells.length);
  if (varies) return of === 'order';
  if (!repeats || meaningByName(sample, column) === of) return false;
  const shown = equalsProduct(sample, column) ? 'line' : showsOrderTotals(sample, number, column) ? 'order' : undefined;
  return shown === undefined ? !isSaid : shown !== of;
}

/** Gives the plan the user's reading of the money. */
export function withTotals(plan: Plan, sample: Sample, { number, column, of }: Money): Plan {
  const totals = { column, of, isOfThisFile: true };
  if (of === 'line' && !plan.orders) return { ...plan, totals };
  const grouped = withComputedAmount(plan.orders ? plan : withOrders(plan, sample, number), sample, of === 'line' ? column : undefined);
  // The lines of earlier files have the column too, whatever was computed of it then.
  if (of === 'line') return { ...grouped, totals, orders: { number, amount: keyOfColumn(column), total: null } };
  const amount = amountKey(grouped, sample);
  return { ...grouped, totals, orders: { number, amount: amount === keyOfColumn(column) ? undefined : amount, total: column } };
}
