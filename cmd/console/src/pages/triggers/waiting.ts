// The server lets every event of a trigger's type wait, also one that the trigger's filter on the event rejects.
import { quoteName, records, useRemote, useSchema, type Client, type Schema } from '../../api';
import { checkText } from '../../builder/check';
import { allOf } from '../../mail/text';
import type { Stored } from '../../mail/triggers';
import { formatNumber } from '../../ui';
import { eventTermsOf } from './conditions';
import { dueOf, loadOutlooks } from './outlook';

/** SHOW HELD lists so many of those that wait. */
const mostListed = 1000;

export interface Waiting {
  count: number | null;
  /** Some that the filter rejects may be among them. */
  isUpperBound: boolean;
}

export const countText = (count: number | null): string => (count === null ? '–' : formatNumber(count));

export const waitingText = ({ count, isUpperBound }: Waiting): string => `${isUpperBound && count ? 'up to ' : ''}${countText(count)}`;

const filterOf = ({ definition, waiting }: Stored): string[] =>
  waiting && definition.on.kind === 'event' ? eventTermsOf(definition.on) : [];

async function loadWaiting(client: Client, trigger: Stored, schema: Schema, signal: AbortSignal): Promise<Waiting> {
  const { name, on } = trigger.definition;
  const all = filterOf(trigger);
  if (on.kind !== 'event') return { count: trigger.waiting, isUpperBound: false };
  // A term that was written by hand may be about the contact, who can change until the message is due.
  const readings = await Promise.all(all.map((term) => checkText(client, `DID ${quoteName(on.event)}[${term}]`, signal)));
  const own = all.filter((_, i) => !readings[i]?.error);
  const due = dueOf(on, schema);
  if (own.length === 0 || !due || trigger.definition.steps.length > 0 || (trigger.waiting ?? 0) > mostListed)
    return { count: trigger.waiting, isUpperBound: own.length > 0 };
  const listed = records(await client.query(`SHOW HELD OF TRIGGER ${quoteName(name)}`, { signal }));
  const messages = listed.filter(({ state }) => state === 'waiting');
  const outlooks =
    messages.length > 0 ? [...(await loadOutlooks(client, { ...on, where: allOf(own) }, due, messages, signal)).values()] : [];
  return { count: outlooks.filter((outlook) => outlook !== 'fails').length, isUpperBound: outlooks.includes('unknown') };
}

export const waitingBound = (trigger: Stored): Waiting => ({ count: trigger.waiting, isUpperBound: filterOf(trigger).length > 0 });

/** How many messages wait, without those for rejected events. Until that is known, it is the server's number as a bound. */
export function useWaiting(trigger: Stored): Waiting {
  const schema = useSchema().data;
  const bound = waitingBound(trigger);
  const key = JSON.stringify([trigger.definition, trigger.waiting, trigger.delivered, trigger.heldBack]);
  const { data } = useRemote(
    bound.isUpperBound && schema ? key : null,
    async (client, signal) => schema && loadWaiting(client, trigger, schema, signal),
  );
  return data ?? bound;
}
