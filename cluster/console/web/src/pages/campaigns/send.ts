// Stores a plan under an ID that the server takes.
import { RequestError, numberOf, quoteText, type Client } from '../../api';
import { idOf, namesOf, plannedFor, trackStatement, type Plan } from './plan';
import type { Assignment } from './roles';

/** How often one name may be planned and cancelled. */
const mostUses = 20;

const nameIsUsed = (message: string) =>
  new RequestError({ code: 'EXISTS', message: `${message}, so nothing more is planned`, hint: 'choose another name' });

/** The contacts that have the plan's campaigns: in all, and under the ID of each use. */
async function countPlanned(client: Client, plan: Plan): Promise<{ all: number; byUse: number[] }> {
  const counts = Array.from(
    { length: mostUses },
    (_, i) => `count(*) FILTER (WHERE DID planned[event_id = ${quoteText(idOf(plan, i + 1))}])`,
  );
  const { rows } = await client.query(`SELECT count(*), ${counts.join(', ')} FROM contacts WHERE DID ${plannedFor(namesOf(plan))}`);
  const [all = 0, ...byUse] = (rows[0] ?? []).map((cell) => numberOf(cell) ?? 0);
  return { all, byUse };
}

/** Says whether the server knows the ID as that of a complete send, or of another one. */
async function track(client: Client, statement: string): Promise<'stored' | 'complete' | 'other'> {
  try {
    const { message = '' } = await client.query(statement);
    return message.startsWith('nothing changed') ? 'complete' : 'stored';
  } catch (error) {
    if (error instanceof RequestError && error.message.includes('was made with another condition')) return 'other';
    throw error;
  }
}

/** A plan that is there is finished under its own ID. The IDs of cancelled ones are passed over. */
export async function storePlan(client: Client, assignment: Assignment, plan: Plan): Promise<void> {
  for (let use = 1; use <= mostUses; use++) {
    // It is asked each time, since a colleague may be planning the same name.
    const { all, byUse } = await countPlanned(client, plan);
    if (all > 0) {
      const own = byUse.findIndex((count) => count > 0) + 1;
      if (own === 0 || (await track(client, trackStatement(assignment, plan, own))) === 'other')
        throw nameIsUsed('another campaign of this name is planned already');
      return;
    }
    if ((await track(client, trackStatement(assignment, plan, use))) === 'stored') return;
  }
  throw nameIsUsed(`this name has been used ${mostUses} times`);
}
