// A load leaves out a row whose address several contacts have. For a suppression list that would keep them all subscribed,
// so a second load names them by their ids.
import type { Client, Schema } from '../../../api';
import { find } from '../../segments/lists/match';
import { resultOf, runCopy, type Copied, type Rejection } from './copy';
import type { Plan } from './plan';
import { copyStatement, sharersStatement, trial, type Manner } from './statement';

/** The second load, or its dry run. */
export interface Shared {
  /** The rows of the file that it has taken care of. */
  lines: ReadonlySet<number>;
  contacts: number;
  result: Copied;
}

const isAboutSeveral = ({ reason }: { reason: string }) => reason.includes('several contacts have ');

export const hasSharers = ({ reasons = [] }: Copied): boolean => reasons.some(isAboutSeveral);

/** Undefined if the reason has only the beginning of the address. Such a row stays among those that are left out. */
function addressIn({ reason }: Rejection): string | undefined {
  try {
    const address = (JSON.parse(/"(?:[^"\\]|\\.)*"$/.exec(reason)?.[0] ?? '') as string).trim();
    return address.includes('@') ? address.toLowerCase() : address;
  } catch {
    return undefined;
  }
}

interface Setting {
  client: Client;
  file: File;
  plan: Plan;
  schema: Schema;
  signal: AbortSignal;
}

export async function unsubscribeSharers({ client, file, plan, schema, signal }: Setting, manner: Manner): Promise<Shared | undefined> {
  const key = schema.attributes.find(({ name }) => name === plan.by);
  if (!key) return undefined;
  const parts: Rejection[][] = [];
  const onRejected = (rows: Rejection[]) => parts.push(rows.filter(isAboutSeveral));
  resultOf(await runCopy(client, copyStatement(file.name, plan, schema, trial), file, { signal, onRejected }));
  const rows = parts.flat().map((row) => ({ line: row.line, address: addressIn(row) }));
  const addresses = rows.flatMap(({ address }) => address ?? []);
  const found = await find(client, key, addresses, signal);
  const idsOf = ({ address }: { address?: string }) => (address === undefined ? [] : (found.get(address) ?? []));
  const ids = [...new Set(rows.flatMap(idsOf))];
  if (ids.length === 0) return undefined;
  const list = new File([ids.map((id) => JSON.stringify({ id })).join('\n')], 'sharers.ndjson');
  const result = resultOf(await runCopy(client, sharersStatement(list.name, schema, manner), list, { signal }));
  return { lines: new Set(rows.filter((row) => idsOf(row).length > 0).map(({ line }) => line)), contacts: ids.length, result };
}

function triggersOfBoth(first: Copied, second: Copied): Copied['triggers'] {
  const byName = new Map((first.triggers ?? []).map((one) => [one.trigger, one]));
  for (const one of second.triggers ?? []) {
    const { entered = 0, left = 0, ...before } = byName.get(one.trigger) ?? {};
    byName.set(one.trigger, { ...before, ...one, entered: entered + one.entered, left: left + one.left });
  }
  return [...byName.values()];
}

/** Counts both loads as one of the file. */
export function withShared(first: Copied, shared: Shared | undefined): Copied {
  if (!shared) return first;
  const { lines, result: second } = shared;
  const reasons = (first.reasons ?? []).map((reason) =>
    isAboutSeveral(reason)
      ? { ...reason, rows: reason.rows - lines.size, examples: reason.examples?.filter(({ line }) => !lines.has(line)) }
      : reason,
  );
  const changed = second.compared?.changed_records ?? 0;
  const { updated = 0, changed_records = 0 } = first.compared ?? {};
  return {
    ...first,
    stored: first.stored + lines.size,
    rejected: Math.max(0, first.rejected - lines.size),
    reasons: reasons.filter(({ rows }) => rows > 0),
    compared: { new: 0, ...first.compared, updated: updated + changed, changed_records: changed_records + changed },
    triggers: triggersOfBoth(first, second),
  };
}
