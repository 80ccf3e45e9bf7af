// Finds the attributes in which the members of a segment differ most from everybody.

import { RequestError, quoteName, textOf, type Client } from '../api';
import type { KnownField } from './model/vocabulary';
import { frequentValues, valuesAtMost, valuesStatement, type Frequent } from './values';

/** The values of an attribute among all contacts. */
export interface Baseline {
  field: KnownField;
  values: Frequent[];
}

export interface Share {
  value: string;
  ofMembers: number;
  ofAll: number;
}

export interface Difference {
  field: KnownField;
  statement: string;
  /** The values that differ most, the most frequent among the members first. */
  shares: Share[];
  /** The greatest difference between the two shares of a value. */
  gap: number;
}

const attributesAtMost = 12;
const probedRows = 200;
const sharesAtMost = 4;

/** Leaves out the attributes in which most contacts have a value of their own. To group by one would cost much and tell nothing. */
async function withFewValues(client: Client, fields: KnownField[], signal: AbortSignal): Promise<KnownField[]> {
  const columns = fields.map(({ path }) => path.map(quoteName).join('.')).join(', ');
  const { rows } = await client.query(`SELECT ${columns} FROM contacts LIMIT ${probedRows}`, { signal });
  return fields.filter(({ kind }, i) => kind !== 'text' || new Set(rows.map((row) => textOf(row[i]))).size < valuesAtMost);
}

/** In a small base even addresses are few. They are told by this: most contacts have a value that nobody else has. */
export function areShared(values: Frequent[]): boolean {
  const single = values.filter(({ count }) => count === 1).length;
  return single * 2 <= values.reduce((sum, { count }) => sum + count, 0);
}

export async function baselines(client: Client, attributes: KnownField[], mayRead: boolean, signal: AbortSignal): Promise<Baseline[]> {
  let fields = attributes.filter(({ kind, personal }) => !personal && (kind === 'text' || kind === 'bool' || kind === 'set')).slice(0, 100);
  if (mayRead && fields.length > 0) fields = await withFewValues(client, fields, signal);
  const found: Baseline[] = [];
  for (const field of fields.slice(0, attributesAtMost)) {
    try {
      const answer = await client.query(valuesStatement(field), { signal });
      const values = frequentValues(answer);
      if (answer.rows.length < valuesAtMost && areShared(values)) found.push({ field, values });
    } catch (error) {
      if (!(error instanceof RequestError && error.code === 'LIMIT')) throw error; // too many values
    }
  }
  return found;
}

export function compareShares(members: Frequent[], count: number, all: Frequent[], total: number): Pick<Difference, 'shares' | 'gap'> {
  const gapOf = (share: Share) => Math.abs(share.ofMembers - share.ofAll);
  const shares = members
    .map(({ value, count: n }) => ({
      value,
      ofMembers: n / count,
      ofAll: (all.find((other) => other.value === value)?.count ?? 0) / total,
    }))
    .sort((a, b) => gapOf(b) - gapOf(a))
    .slice(0, sharesAtMost);
  return { gap: Math.max(0, ...shares.map(gapOf)), shares: shares.sort((a, b) => b.ofMembers - a.ofMembers) };
}

/** Returns the greatest differences first. */
export async function differences(
  client: Client,
  known: Baseline[],
  segment: { where: string; count: number; total: number },
  signal: AbortSignal,
) {
  const found: Difference[] = [];
  for (const { field, values } of known) {
    const statement = valuesStatement(field, { where: segment.where });
    const members = frequentValues(await client.query(statement, { signal }));
    if (members.length > 0) found.push({ field, statement, ...compareShares(members, segment.count, values, segment.total) });
  }
  return found.sort((a, b) => b.gap - a.gap);
}
