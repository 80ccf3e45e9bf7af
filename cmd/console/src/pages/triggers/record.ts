// The events as which a trigger records its messages and its hold-out.
import { quoteText, type Declaration, type Schema } from '../../api';
import type { Options } from '../../mail/options';
import { unquote } from '../../mail/text';
import type { Definition } from '../../mail/triggers';
import { namesReadBy, type Candidate } from './segments';

export const usualRecord = 'trigger_message';
export const usualHoldOutRecord = 'trigger_holdout';

const followUpRecord = (depth: number) => `trigger_follow_up${depth > 1 ? `_${depth}` : ''}`;

/** Returns the event as which a trigger records. One that fires on recorded messages needs another, or it could fire itself. */
export function recordFor(on: Definition['on'], segments: Candidate[]): string {
  const read = on.kind === 'event' ? [on.event] : namesReadBy(on.segment, segments);
  const records = [usualRecord, ...[1, 2, 3, 4, 5].map(followUpRecord)];
  return records[records.findLastIndex((record) => read.includes(record)) + 1] ?? usualRecord;
}

/** Creates those of these event types that the base lacks. The server gives the others the properties that it records. */
export function recordDeclarations({ record, record_holdout }: Partial<Options>, schema: Schema | undefined): Declaration[] {
  const isLacking = (event: string) => schema?.event_types.every(({ name }) => name !== unquote(event));
  return [record, record_holdout].flatMap((event) =>
    event && isLacking(event)
      ? {
          statements: [`CREATE EVENT ${event} (trigger TEXT, step INT) WITH (passive = TRUE)`],
          undo: `DROP EVENT ${event}`,
          leftover: `the event “${unquote(event)}” was created all the same`,
        }
      : [],
  );
}

/** What stands behind DID for the recorded messages of a trigger. */
export const mailsOf = ({ name, options }: Pick<Definition, 'name' | 'options'>, ...tests: string[]): string =>
  `${options.record}[${[`trigger = ${quoteText(name)}`, ...tests].join(' AND ')}]`;
