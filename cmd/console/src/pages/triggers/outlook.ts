// What SHOW HELD does not tell: which waiting messages meet the conditions.
import { numberOf, quoteName, quoteText, textOf, type Client, type Row, type Schema } from '../../api';
import { readDuration } from '../../mail/guards';
import { typeOf } from '../../mail/roles';
import { unquote } from '../../mail/text';
import type { OnEvent } from '../../mail/triggers';

/** The expression for when an event is due, by which a message finds its event. Undefined if it may have changed since the event came. */
export function dueOf({ event, due }: OnEvent, schema: Schema): string | undefined {
  if (due === '') return 'time';
  if (readDuration(due)) return `time + ${due}`;
  return typeOf(schema, event, unquote(due)) === 'TIMESTAMP' ? `greatest(coalesce(${due}, time), time)` : undefined;
}

/** The messages of one contact that are due at one instant, such as those for the lines of an order. Nothing tells them apart. */
export interface Batch {
  /** Of the messages. */
  keys: string[];
  /** How many stored events of the contact are due then, and how many of them meet a condition. */
  events: number;
  matching: number;
}

const contactsOf = (messages: Row[]) => [...new Set(messages.map(({ contact }) => textOf(contact)))];

async function batchesOf(client: Client, on: OnEvent, due: string, condition: string, messages: Row[], signal: AbortSignal) {
  const batches = new Map<string, Batch>();
  const idOf = (contact: Row[string], instant: Row[string]) => `${Date.parse(textOf(instant))} ${textOf(contact)}`;
  for (const message of messages) {
    const id = idOf(message.contact, message.due);
    batches.set(id, { keys: [...(batches.get(id)?.keys ?? []), textOf(message.key)], events: 0, matching: 0 });
  }
  const instants = [...new Set(messages.map((message) => quoteText(textOf(message.due))))];
  // The server would warn of grouping by an instant, which is meant here.
  const { rows } = await client
    .withholding(() => true)
    .query(
      `SELECT contact, ${due}, count(*), count(*) FILTER (WHERE ${condition})\n` +
        `FROM ${quoteName(on.event)}${on.alias && ` AS ${on.alias}`}\n` +
        `WHERE contact IN $ids AND ${due} IN (${instants.join(', ')}) GROUP BY 1, 2`,
      { params: { ids: contactsOf(messages) }, signal },
    );
  for (const [contact, instant, events, matching] of rows) {
    const batch = batches.get(idOf(contact, instant));
    if (batch) Object.assign(batch, { events: numberOf(events), matching: numberOf(matching) });
  }
  return [...batches.values()];
}

export type Outlook = 'meets' | 'fails' | 'unknown';

/** With fewer events than messages, some were deleted or came under another delay. With more, some have fired nothing. */
export function outlooksOf({ keys, events, matching }: Batch): [key: string, outlook: Outlook][] {
  const isKnown = events === keys.length || (events > keys.length && (matching === 0 || matching === events));
  return keys.map((key, i) => [key, !isKnown ? 'unknown' : i < matching ? 'meets' : 'fails']);
}

/** Evaluates the trigger's own condition on the events of waiting messages, and gives the outlooks by the messages' keys. */
export async function loadOutlooks(client: Client, on: OnEvent, due: string, messages: Row[], signal: AbortSignal) {
  return new Map((await batchesOf(client, on, due, on.where, messages, signal)).flatMap(outlooksOf));
}
