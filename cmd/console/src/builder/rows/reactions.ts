// A mail provider reports opens, clicks and the like as one event type, so no name of an event finds them.
import { records, textOf, useRemote } from '../../api';
import { checkText, type Reading } from '../check';

/** The events of one type that have a role. */
export interface Reaction {
  event: string;
  role: string;
  /** The condition that a contact has one. */
  tree: Reading['tree'];
}

/** Spells ignore_if as the builder does, which would otherwise show it as text. */
const asRows = (selector: string): string => selector.replace(/NOT coalesce\(("?\w+"?), FALSE\)\]$/, '$1 IS DISTINCT FROM TRUE]');

export function useReactions(): Reaction[] {
  const reactions = useRemote('reactions', async (client, signal) => {
    const roles = records(await client.query('SHOW EVENT ROLES', { signal })).filter(({ role, filter }) => role && filter);
    return Promise.all(
      roles.map(async ({ event, role, selector }) => {
        const { tree } = await checkText(client, `DID ${asRows(textOf(selector))}`, signal);
        return { event: textOf(event), role: textOf(role), tree };
      }),
    );
  });
  return reactions.data ?? [];
}
