// A stored trigger as the editor holds it.
import type { Client } from '../../api';
import { checkText } from '../../builder/check';
import { read } from '../../builder/model/read';
import { noConditions, readConditions } from './conditions';
import { draftOf, type Draft } from './draft';
import { splitIn, splitOf } from './split';
import type { Definition } from './stored';

export async function openDraft(client: Client, definition: Definition, signal: AbortSignal): Promise<Draft> {
  const { on, fields } = definition;
  const draft = draftOf(definition, on.kind === 'event' ? await readConditions(client, on, signal) : noConditions());
  const split = splitIn(fields);
  if (!split) return draft;
  const others = fields.filter((field) => !splitOf(field));
  if ('since' in split) return { ...draft, fields: others, split };
  const { tree, error } = await checkText(client, split.condition, signal);
  // One that was written by hand, about the event, stays a field like any other.
  return error ? draft : { ...draft, fields: others, split: { rows: read(tree) } };
}
