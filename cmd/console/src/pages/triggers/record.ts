// The events as which a trigger records its messages and its hold-out.
import { quoteText, type Schema } from '../../api';
import type { Options } from '../../mail/options';
import { typeOf } from '../../mail/roles';
import { unquote } from '../../mail/text';
import type { Definition } from '../../mail/triggers';

export const usualRecord = 'trigger_message';
export const usualHoldOutRecord = 'trigger_holdout';

const properties = { trigger: 'TEXT', step: 'INT' };

/** The statements that give the base these event types, with places for the trigger's name and the step, as far as it lacks them. */
export function recordDeclarations({ record, record_holdout }: Partial<Options>, schema: Schema | undefined): string[] {
  return [record, record_holdout].flatMap((event) => {
    if (!event || !schema) return [];
    const lacking = Object.entries(properties).filter(([name]) => !typeOf(schema, unquote(event), name));
    const list = `(${lacking.map((pair) => pair.join(' ')).join(', ')})`;
    if (!schema.event_types.some(({ name }) => name === unquote(event)))
      return `CREATE EVENT IF NOT EXISTS ${event} ${list} WITH (passive = TRUE)`;
    return lacking.length > 0 ? `ALTER EVENT ${event} ADD ${list}` : [];
  });
}

/** What stands behind DID for the recorded messages of a trigger. */
export const mailsOf = ({ name, options }: Definition, ...tests: string[]): string =>
  `${options.record}[${[`trigger = ${quoteText(name)}`, ...tests].join(' AND ')}]`;
