// A stored trigger as the editor holds it.
import type { Client } from '../../api';
import { checkText } from '../../builder/check';
import { read } from '../../builder/model/read';
import { followsChannel, type Definition } from '../../mail/triggers';
import { noConditions, readConditions } from './conditions';
import type { Draft } from './draft';
import { splitIn, splitOf } from './split';
import { openStep } from './steps';

export async function openDraft(client: Client, definition: Definition, signal: AbortSignal): Promise<Draft> {
  const { name, on, fields, options } = definition;
  const draft: Draft = {
    name,
    on,
    fields,
    options,
    url: '',
    isUnchecked: true,
    conditions: on.kind === 'event' ? await readConditions(client, on, signal) : noConditions(),
    headers: definition.headers.map((header) => ({ name: header, value: '', isStored: true })),
    steps: await Promise.all(definition.steps.map((step) => openStep(client, step, definition, signal))),
  };
  const split = splitIn(fields);
  if (!split) return draft;
  const others = fields.filter((field) => !splitOf(field));
  if ('since' in split) return { ...draft, fields: others, split };
  const { tree, error } = await checkText(client, split.condition, signal);
  // One that was written by hand, about the event, stays a field like any other.
  return error ? draft : { ...draft, fields: others, split: { rows: read(tree) } };
}

/** A topic's login is asked for again. */
export const canShareReceiver = (original: Definition): boolean => !original.receiver.startsWith('kafka:') && !followsChannel(original);

/** A new trigger like the `original`, whose draft it is given. */
export function copyOf(draft: Draft, original: Definition): Draft {
  return {
    ...draft,
    name: `Copy of ${original.name}`,
    isUnchecked: false,
    sameReceiverAs: canShareReceiver(original) ? original.name : undefined,
    headers: draft.headers.map((header) => ({ ...header, isStored: false })),
    // With the original's draw, the copy's versions would be judged by what those of the original have brought.
    split: draft.split && 'since' in draft.split ? { since: new Date().toISOString() } : draft.split,
  };
}
