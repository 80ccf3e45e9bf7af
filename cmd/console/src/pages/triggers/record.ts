// The events as which a trigger records its messages and its hold-out.
import { quoteText, type Declaration, type Schema } from '../../api';
import type { Options } from '../../mail/options';
import { unquote } from '../../mail/text';
import type { Definition } from '../../mail/triggers';

export const usualRecord = 'trigger_message';
export const usualHoldOutRecord = 'trigger_holdout';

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
export const mailsOf = ({ name, options }: Definition, ...tests: string[]): string =>
  `${options.record}[${[`trigger = ${quoteText(name)}`, ...tests].join(' AND ')}]`;
