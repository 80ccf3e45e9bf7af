// The answers of a load, which the browser offers again for a file with the same columns, or nearly.
import { guessEventName, guessPlan, lettersOf, withOrders, type Sample, type Surroundings } from './guess';
import type { DateOrder } from './listDates';
import { columnOf, isOfLayout, isOfReading, type Option } from './options';
import { keyOfColumn, type Plan } from './plan';
import { columnsIn } from './statement';

export interface Remembered {
  fileName: string;
  plan: Plan;
  /** Of an answer of recall: the file has some other columns than that one. */
  isAlike?: boolean;
}

const mostRemembered = 30;

const keyOf = (base: string) => `muster.loads.${base}`;
const hasColumns = ({ plan }: Remembered, columns: string[]) =>
  JSON.stringify(plan.columns.toSorted()) === JSON.stringify(columns.toSorted());

function keep(key: string, value: unknown): void {
  try {
    localStorage.setItem(key, JSON.stringify(value));
  } catch {
    // The load has succeeded, even if the browser has no room for its answers.
  }
}

function read(base: string): Remembered[] {
  try {
    const all = JSON.parse(localStorage.getItem(keyOf(base)) ?? '[]') as Remembered[];
    return all.filter(({ plan }) => [plan.columns, plan.edits, plan.computed, plan.options].every(Array.isArray));
  } catch {
    return [];
  }
}

/** An option that deletes or brings back, or says whose the rows are or what they are to the stored events, was about one file. */
const isLasting = (option: Option) =>
  (isOfReading(option) && !isOfLayout(option) && !['reuse_ids', 'accept', 'former_addresses'].includes(option.name)) ||
  /^(only_.*|key)$/.test(option.name);

export function remember(base: string, fileName: string, plan: Plan): void {
  const totals = plan.totals && { ...plan.totals, isOfThisFile: undefined };
  const lasting = { ...plan, totals, storedOrders: undefined, tag: undefined, options: plan.options.filter(isLasting) };
  const others = read(base).filter((other) => !hasColumns(other, plan.columns));
  keep(keyOf(base), [{ fileName, plan: lasting }, ...others].slice(0, mostRemembered));
}

/** Of the columns that either of two files has, both have so many if they are exports of one table. */
const leastSharedColumns = 0.6;

/** The columns without which a plan means something else. */
function neededColumns({ contact, time, orders, computed }: Plan): string[] {
  const ofFormulas = computed.flatMap(({ formula }) => columnsIn(formula));
  return [contact, time, orders?.number, orders?.total, ...ofFormulas].filter((column) => typeof column === 'string');
}

function mostAlike(all: Remembered[], sample: Sample, surroundings: Surroundings): Remembered | undefined {
  const has = (column: string) => sample.columns.includes(column);
  const shared = ({ plan }: Remembered) => plan.columns.filter(has).length / new Set([...plan.columns, ...sample.columns]).size;
  const stemOf = (fileName: string) => lettersOf(fileName).replace(/\d/g, '');
  // One more column, the time, can make a file of people one of their orders.
  const isOfContacts = guessPlan(sample, surroundings).event === null;
  const isOfItsKind = ({ plan, fileName }: Remembered) =>
    (plan.event === null) === isOfContacts || stemOf(fileName) === stemOf(sample.fileName);
  const alike = all.filter((one) => shared(one) >= leastSharedColumns && neededColumns(one.plan).every(has) && isOfItsKind(one));
  return alike.toSorted((a, b) => shared(b) - shared(a))[0];
}

/** Drops what a plan says of columns that the file lacks. */
function within(plan: Plan, columns: string[]): Plan {
  const gone = plan.columns.filter((column) => !columns.includes(column));
  const isGone = (column = '') => gone.includes(column);
  const isAmountGone = gone.map(keyOfColumn).includes(plan.orders?.amount ?? '');
  return {
    ...plan,
    columns,
    edits: plan.edits.filter(({ column }) => !isGone(column)),
    options: plan.options.filter((option) => !isGone(columnOf(option))),
    agreements: plan.agreements?.filter(({ answer }) => answer.kind !== 'column' || !isGone(answer.column)),
    orders: plan.orders && isAmountGone ? { ...plan.orders, amount: undefined } : plan.orders,
  };
}

export function recall(base: string, sample: Sample, surroundings: Surroundings): Remembered | undefined {
  const [{ fileName, columns }, { schema }, all] = [sample, surroundings, read(base)];
  const found = all.find((one) => hasColumns(one, columns)) ?? mostAlike(all, sample, surroundings);
  if (!found) return undefined;
  const isAlike = !hasColumns(found, columns);
  const kept = within(found.plan, columns);
  // A plan without a total is of a console that always summed the lines.
  const plan = kept.orders && kept.orders.total === undefined ? withOrders(kept, sample, kept.orders.number) : kept;
  const isKeyGone = !!plan.by && schema.attributes.every(({ name }) => name !== plan.by);
  // Another list with the same columns may be of other people, so that all have agreed is said of one file only.
  const agreements = plan.agreements?.map((one) =>
    one.answer.kind === 'all' && (fileName !== found.fileName || isAlike) ? { ...one, answer: { kind: 'formerlyAll' as const } } : one,
  );
  // Opens and clicks have the same columns, and only the names of their files tell them apart.
  const guessed = guessEventName(sample, schema);
  const isOtherEvent = plan.event !== null && guessed !== guessEventName({ ...sample, fileName: found.fileName }, schema);
  const event = isOtherEvent ? guessed : plan.event;
  return { ...found, isAlike, plan: { ...plan, event, agreements, by: plan.isContactGuessed || isKeyGone ? undefined : plan.by } };
}

/** The answers for a suppression list. Columns are given by their places. */
export interface ListAnswers {
  column?: string;
  dateColumn?: string;
  dateOrder?: DateOrder;
  reason?: string;
}

const listKeyOf = (base: string, headings: string[]) => `muster.suppression.${JSON.stringify([base, ...headings])}`;

export function rememberList(base: string, fileName: string, headings: string[], answers: ListAnswers): void {
  // A first row with an address is no heading, and the browser is not to keep it.
  if (!headings.some((heading) => /@|\d{6}/.test(heading.replace(/[\s()./-]/g, ''))))
    keep(listKeyOf(base, headings), { ...answers, fileName });
}

/** Bounces and unsubscribes may have the same columns, so the reason is offered only for a file of the same name. */
export function recallList(base: string, fileName: string, headings: string[]): ListAnswers {
  try {
    const found = JSON.parse(localStorage.getItem(listKeyOf(base, headings)) ?? '{}') as ListAnswers & { fileName?: string };
    return { ...found, reason: found.fileName === fileName ? found.reason : undefined };
  } catch {
    return {};
  }
}
