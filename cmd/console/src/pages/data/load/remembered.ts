// The answers of a load, which the browser offers again for a file with the same columns.
import type { Schema } from '../../../api';
import { guessEventName, type Sample } from './guess';
import { isOfLayout, isOfReading, type Option } from './options';
import type { Plan } from './plan';

export interface Remembered {
  fileName: string;
  plan: Plan;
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

/** An option that deletes or brings back, or says what the rows are to the stored events, was about one file. */
const isLasting = (option: Option) =>
  (isOfReading(option) && !isOfLayout(option) && option.name !== 'reuse_ids') || /^(only_.*|key)$/.test(option.name);

export function remember(base: string, fileName: string, plan: Plan): void {
  const lasting = { ...plan, tag: undefined, options: plan.options.filter(isLasting) };
  const others = read(base).filter((other) => !hasColumns(other, plan.columns));
  keep(keyOf(base), [{ fileName, plan: lasting }, ...others].slice(0, mostRemembered));
}

export function recall(base: string, sample: Sample, schema: Schema): Remembered | undefined {
  const { fileName, columns } = sample;
  const found = read(base).find((one) => hasColumns(one, columns));
  if (!found) return undefined;
  const { plan } = found;
  const isKeyGone = !!plan.by && schema.attributes.every(({ name }) => name !== plan.by);
  // Another list with the same columns may be of other people, so that all have agreed is said of one file only.
  const agreements = plan.agreements?.map((one) =>
    one.answer.kind === 'all' && fileName !== found.fileName ? { ...one, answer: { kind: 'formerlyAll' as const } } : one,
  );
  // Opens and clicks have the same columns, and only the names of their files tell them apart.
  const guessed = guessEventName(sample, schema);
  const isOtherEvent = plan.event !== null && guessed !== guessEventName({ ...sample, fileName: found.fileName }, schema);
  const event = isOtherEvent ? guessed : plan.event;
  return { ...found, plan: { ...plan, columns, event, agreements, by: plan.isContactGuessed || isKeyGone ? undefined : plan.by } };
}

/** The answers for a suppression list. Columns are given by their places. */
export interface ListAnswers {
  column?: string;
  dateColumn?: string;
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
