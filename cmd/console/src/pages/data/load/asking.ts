// What a load of people is asked about their consent.
import { useRemote, type Client, type Remote, type Schema } from '../../../api';
import type { Channel } from '../../../mail/channels';
import { firstStore, needsNoConsent, storeOf, type ConsentStore } from '../../../mail/consent';
import { resultOf, runCopy } from './copy';
import { valuesOf, type Sample } from './guess';
import { agreementsOf, fieldsOf, type Answer, type Plan } from './plan';
import { valuesStatement } from './statement';

/** There is one for each attribute that a channel reads as its consent. */
export interface Question {
  store: ConsentStore;
  /** Empty as long as none reads the attribute. */
  channels: string[];
  /** The column of the file that would go into the attribute. */
  ownColumn?: string;
  /** The file brings addresses or consents for these channels, so no answer is chosen beforehand. */
  isRequired: boolean;
}

/** The different values of columns, or null where there are too many to ask about each. */
export type Values = Map<string, string[] | null>;

export interface Asking {
  questions: Question[];
  values: Remote<Values>;
  /** The channels that get addresses from the file, and whose consent no answer decides. */
  unasked: Channel[];
  isOpen: boolean;
}

const mostValues = 12;

function bringsAddress({ address }: Channel, plan: Plan, schema: Schema): boolean {
  const isComputed = schema.attributes.some(({ name, computed }) => name === address && computed);
  return isComputed || address === 'id'
    ? plan.address !== undefined
    : fieldsOf(plan, schema).some(({ name, isLeftOut }) => name === address && !isLeftOut);
}

export function questionsOf(plan: Plan, channels: Channel[], schema: Schema): Question[] {
  if (plan.event !== null) return [];
  const fields = fieldsOf({ ...plan, agreements: [] }, schema).filter(({ isLeftOut }) => !isLeftOut);
  const question = (store: ConsentStore, readers: Channel[]): Question => {
    const ownColumn = fields.find(({ name }) => name === store.attribute)?.column;
    const isRequired = ownColumn !== undefined || readers.length === 0 || readers.some((reader) => bringsAddress(reader, plan, schema));
    return { store, channels: readers.map(({ name }) => name), ownColumn, isRequired };
  };
  const stores = new Map(channels.flatMap((channel) => storeOf(channel, schema) ?? []).map((store) => [store.attribute, store]));
  const hasMailChannel = channels.some((channel) => !needsNoConsent(channel) && bringsAddress(channel, plan, schema));
  const awaitsChannel = plan.address?.isOwn ? !hasMailChannel : channels.every(needsNoConsent);
  if (plan.address?.kind === 'email' && awaitsChannel) stores.set(firstStore.attribute, firstStore);
  const readersOf = ({ attribute }: ConsentStore) => channels.filter((channel) => storeOf(channel, schema)?.attribute === attribute);
  // A computed column for the attribute is an answer already.
  const isComputed = ({ attribute }: ConsentStore) => plan.computed.some(({ name }) => name === attribute);
  return [...stores.values()].filter((store) => !isComputed(store)).map((store) => question(store, readersOf(store)));
}

export const answerTo = ({ store }: Question, plan: Plan): Answer | undefined =>
  agreementsOf(plan).find(({ attribute }) => attribute === store.attribute)?.answer;

/** Keeps the answers to these questions alone, since the channels may have changed after they were given. */
export function withAgreements(plan: Plan, questions: Question[]): Plan {
  const agreements = questions.flatMap((question) => {
    const answer = answerTo(question, plan);
    const isOutdated = answer?.kind === 'stored' && question.ownColumn === undefined;
    return answer && !isOutdated ? { ...question.store, answer } : [];
  });
  return { ...plan, agreements };
}

/** The sample has most values. The server finds those of later rows, since an unseen no would leave somebody subscribed. */
async function readValues(client: Client, { file, plan, sample }: Read, column: string, signal: AbortSignal): Promise<string[] | null> {
  const values = new Set(valuesOf(sample, column).map((value) => value.trim().toLowerCase()));
  while (values.size <= mostValues) {
    const statement = valuesStatement(file.name, column, [...values], plan.options);
    const ids = resultOf(await runCopy(client, statement, file, { signal })).columns?.[0]?.values ?? [];
    const before = values.size;
    for (const id of ids) values.add(id.slice(1));
    if (ids.length === 0) return [...values];
    if (values.size === before) break; // the answer shortens long values
  }
  return null;
}

function isComplete(answer: Answer, values: Values | undefined): boolean {
  if (answer.kind !== 'column') return answer.kind !== 'formerlyAll';
  const all = answer.column === undefined ? undefined : values?.get(answer.column);
  return answer.isAnyYes === true || (all?.every((value) => answer.meanings.some(([known]) => known === value)) ?? false);
}

interface Read {
  file: File;
  plan: Plan;
  sample: Sample;
}

interface Given extends Partial<Read> {
  file: File;
  schema: Schema;
  channels: Channel[];
  questions: Question[];
}

export function useAsking({ file, plan, sample, schema, channels, questions }: Given): Asking {
  const answers = plan ? agreementsOf(plan).map(({ answer }) => answer) : [];
  const columns = [...new Set(answers.flatMap((answer) => (answer.kind === 'column' ? (answer.column ?? []) : [])))];
  const values = useRemote(columns.length > 0 ? JSON.stringify([columns, plan?.options]) : null, async (client, signal) => {
    const found: Values = new Map();
    for (const column of columns)
      found.set(column, plan && sample ? await readValues(client, { file, plan, sample }, column, signal) : null);
    return found;
  });
  if (plan?.event !== null) return { questions, values, unasked: [], isOpen: false };
  const isOpen = questions.some((question) => {
    const answer = answerTo(question, plan);
    return answer ? !isComplete(answer, values.pending ? undefined : values.data) : question.isRequired;
  });
  const unasked = channels.filter((channel) => !storeOf(channel, schema) && bringsAddress(channel, plan, schema));
  return { questions, values, unasked, isOpen };
}
