import { useEffect, useRef, useState } from 'react';
import {
  asRequestError,
  inSteps,
  quoteName,
  useAccess,
  useClient,
  useRefresh,
  type Client,
  type RequestError,
  type Schema,
} from '../../../api';
import { resultOf, runCopy, type Copied, type Progress } from './copy';
import { ordersOf, type OrdersFile } from './orders';
import { newKeyOf, secondPlanOf, taggingOf, type Plan } from './plan';
import { remember } from './remembered';
import { copyStatement, trial, type Manner } from './statement';
import { deleteMovedOrders, deleteOutdatedLines, type Overlap } from './storedOrders';

/** What the user has seen in the preview and agreed to. */
export interface Job {
  plan: Plan;
  /** The schema under which the plan was previewed. */
  schema: Schema;
  manner: Manner;
  /** New attributes that are personal. */
  personal: { name: string; type: string }[];
  /** The stored orders about which the plan has an answer. */
  overlap?: Overlap;
  /** The plan is offered for the next file with these columns. */
  isRemembered: boolean;
}

/** A load from its start on. */
export interface Load {
  job: Job;
  statement: string;
  state: 'loading' | 'grouping' | 'done' | 'cancelled' | 'failed';
  progress?: Progress;
  result?: Copied;
  error?: RequestError;
  /** The orders that the lines have made. Without a result they are not stored, because the user has to look at them first. */
  orders?: OrdersFile & { result?: Copied };
  /** The second load that gives the tag. It is not done if it would set off a trigger, which the user has to decide on. */
  second?: { plan: Plan; schema: Schema; isDone: boolean };
}

/** They run before the first row, so that no value is ever stored without its mask, and the rows can seek by their address. */
function declarationsOf({ personal, plan, schema }: Job): string[] {
  const key = newKeyOf(plan, schema);
  const isKeyPlain = key !== undefined && personal.every(({ name }) => name !== key);
  return [
    ...personal.map(({ name, type }) => `${quoteName(name)} ${type} PERSONAL`),
    ...(isKeyPlain ? [`${quoteName(key)} TEXT`] : []),
  ].map((attribute) => `CREATE ATTRIBUTE IF NOT EXISTS ${attribute}`);
}

/** Stores the orders, unless that would do anything but add events, or correct those of corrected lines. */
async function storeOrders(client: Client, { file, plan, number }: OrdersFile, mayDefine: boolean, signal: AbortSignal) {
  if (mayDefine) {
    const id = quoteName(number.name);
    await client.query(`CREATE EVENT IF NOT EXISTS ${quoteName(plan.event ?? '')} (${id} ${number.type}) ID ${id}`);
  }
  const schema = await client.schema(signal);
  const run = (manner: Manner) => runCopy(client, copyStatement(file.name, plan, schema, manner), file, { signal });
  const { result, error } = await run(trial);
  const needsLook = error !== undefined || result.rejected > 0 || result.compared?.differing || result.triggers?.length;
  return needsLook ? undefined : resultOf(await run({}));
}

/** Call it once the file is loaded. It leaves its orders with no other lines and no other contact than the file gives them. */
async function replaceOrders(client: Client, file: File, { plan, overlap }: Job, signal: AbortSignal) {
  if (!overlap || plan.storedOrders !== 'replace') return;
  const schema = await client.schema(signal);
  // The triggers have seen these rows before.
  const statement = copyStatement(file.name, plan, schema, { skip: true, silent: true });
  if (await deleteOutdatedLines(client, overlap, signal)) resultOf(await runCopy(client, statement, file, { signal }));
  if (plan.orders && plan.event !== null) await deleteMovedOrders(client, plan.event, overlap, signal);
}

async function giveTag(client: Client, file: File, job: Job, signal: AbortSignal): Promise<Load['second']> {
  const plan = secondPlanOf(job.plan, job.schema);
  const schema = plan && (await client.schema(signal));
  if (!plan || !schema || !taggingOf(plan, schema)) return undefined;
  const run = async (manner: Manner) => resultOf(await runCopy(client, copyStatement(file.name, plan, schema, manner), file, { signal }));
  const { silent } = job.manner;
  const isDone = silent === true || !(await run(trial)).triggers?.length;
  if (isDone) await run({ skip: true, silent });
  return { plan, schema, isDone };
}

export function useLoad(file: File) {
  const client = useClient();
  const refresh = useRefresh();
  const mayDefine = useAccess().can('define');
  const [load, setLoad] = useState<Load>();
  const abort = useRef<AbortController>(null);
  const running = load?.state === 'loading' || load?.state === 'grouping';
  useEffect(() => () => abort.current?.abort(), []);
  useEffect(() => {
    if (!running) return;
    const warn = (event: Event) => event.preventDefault();
    window.addEventListener('beforeunload', warn);
    return () => window.removeEventListener('beforeunload', warn);
  }, [running]);

  const start = async (job: Job) => {
    const { signal } = (abort.current = new AbortController());
    const statement = copyStatement(file.name, job.plan, job.schema, job.manner);
    const update = (news: Partial<Load>) => setLoad((before) => before && { ...before, ...news });
    setLoad({ job, statement, state: 'loading' });
    let hasCorrected = false;
    const loadRows = async () => {
      const { result, error } = await runCopy(client, statement, file, { signal, onProgress: (progress) => update({ progress }) });
      update({ result });
      if (error) throw error;
      hasCorrected = !!result.compared?.replaced || job.overlap !== undefined;
      if (job.isRemembered) remember(client.base, file.name, job.plan);
    };
    const finish = async () => {
      update({ second: await giveTag(client, file, job, signal) });
      if (job.plan.orders) update({ state: 'grouping' });
      await replaceOrders(client, file, job, signal);
      const orders = await ordersOf(client, job.plan, job.schema, hasCorrected, signal);
      update({ orders: orders && { ...orders, result: await storeOrders(client, orders, mayDefine, signal) }, state: 'done' });
    };
    try {
      await inSteps([
        ...declarationsOf(job).map((declaration) => ({ run: () => client.query(declaration), done: 'new attributes are created' })),
        { run: loadRows, done: 'the rows are loaded' },
        { run: finish, done: 'their tag or their orders are stored' },
      ]);
    } catch (thrown) {
      update(signal.aborted ? { state: 'cancelled' } : { state: 'failed', error: asRequestError(thrown) });
    }
    refresh();
  };
  return {
    load,
    running,
    start: (job: Job) => void start(job),
    cancel: () => abort.current?.abort(),
    forget: () => setLoad(undefined),
  };
}
