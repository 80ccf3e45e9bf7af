// Stores a new trigger.
import { quoteName, type Client } from '../../api';
import { creation, type Draft } from './draft';
import { secretIn } from './Secret';

/** Returns the signing secret, if the trigger has a new one. */
export async function create(client: Client, draft: Draft, { replace = false } = {}): Promise<string | undefined> {
  const { statement, params } = creation(draft, { replace });
  return secretIn(await client.query(statement, { params }));
}

/** A new trigger is active. So it is made with a wait that never ends, and gets its own options once it is paused. */
export async function createPaused(client: Client, draft: Draft): Promise<string | undefined> {
  const name = quoteName(draft.name.trim());
  const secret = await create(client, { ...draft, options: { after: '3650d' } });
  try {
    await client.query(`PAUSE TRIGGER ${name}`);
    await create(client, draft, { replace: true });
  } catch (error) {
    await client.query(`DROP TRIGGER ${name}`);
    throw error;
  }
  return secret;
}
