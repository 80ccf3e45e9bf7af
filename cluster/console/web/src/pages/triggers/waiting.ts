// The server lets every event of a trigger's type wait, also one that the trigger's filter on the event rejects.
import { quoteName, records, useRemote, useSchema, type Client, type Schema } from '../../api';
import { checkText } from '../../builder/check';
import { formatNumber } from '../../ui';
import { isReceiver } from '../campaigns/plan';
import { allOf, eventTermsOf } from './conditions';
import { dueOf, loadOutlooks } from './outlook';
import { sumOf, type Stored } from './stored';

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
  waiting && definition.on.kind === 'event' && !isReceiver(definition) ? eventTermsOf(definition.on) : [];

async function loadWaiting(client: Client, trigger: Stored, schema: Schema, signal: AbortSignal): Promise<Waiting> {
  const { name, on } = trigger.definition;
  const all = filterOf(trigger);
  if (on.kind !== 'event') return { count: trigger.waiting, isUpperBound: false };
  // A term that was written by hand may be about the contact, who can change until the message is due.
  const readings = await Promise.all(all.map((term) => checkText(client, `DID ${quoteName(on.event)}[${term}]`, signal)));
  const own = all.filter((_, i) => !readings[i]?.error);
  const due = dueOf(on, schema);
  if (own.length === 0 || !due || (trigger.waiting ?? 0) > mostListed) return { count: trigger.waiting, isUpperBound: own.length > 0 };
  const listed = records(await client.query(`SHOW HELD OF TRIGGER ${quoteName(name)}`, { signal }));
  const messages = listed.filter(({ state }) => state === 'waiting');
  const outlooks =
    messages.length > 0 ? [...(await loadOutlooks(client, { ...on, where: allOf(own) }, due, messages, signal)).values()] : [];
  return { count: outlooks.filter((outlook) => outlook !== 'fails').length, isUpperBound: outlooks.includes('unknown') };
}

/** How many messages wait in some triggers, without those for rejected events. Until that is known, it is the server's number as a bound. */
export function useWaiting(triggers: Stored[], isAsked = true): Waiting {
  const schema = useSchema().data;
  const isFiltered = triggers.some((trigger) => filterOf(trigger).length > 0);
  const key = JSON.stringify(triggers.map(({ definition, waiting, delivered, heldBack }) => [definition, waiting, delivered, heldBack]));
  const { data } = useRemote(isAsked && isFiltered && schema ? key : null, async (client, signal) => {
    const each = schema ? await Promise.all(triggers.map((trigger) => loadWaiting(client, trigger, schema, signal))) : [];
    const count = each.some(({ count }) => count === null) ? null : each.reduce((sum, { count }) => sum + (count ?? 0), 0);
    return { count, isUpperBound: each.some(({ isUpperBound }) => isUpperBound) };
  });
  return data ?? { count: sumOf(triggers, 'waiting'), isUpperBound: isFiltered };
}
