// A trigger in words.
import { quoteName, useZone } from '../../api';
import { durationWords, guardSentences, millisecondsOf, readDuration } from '../../mail/guards';
import { terms, unquote, allOf } from '../../mail/text';
import type { Definition, OnEvent, Step } from '../../mail/triggers';
import { Plain, segmentLink, useNames, useSentence } from '../../ui';
import type { Names } from '../../ui/names';
import { contactConditionOf, eventTermsOf, repeatIn, unlessOf } from './conditions';
import { splitIn } from './split';

const verbs = { entered: 'enters', left: 'leaves', both: 'enters or leaves' };

export function Occasion({ on }: Pick<Definition, 'on'>) {
  const names = useNames();
  if (on.kind === 'event') return <Plain>{`At each “${on.event ? names.event(on.event) : '…'}”`}</Plain>;
  if (on.made === 'signUp') return 'When a contact is new';
  if (on.made === 'schedule') return `Every ${on.segment}`;
  if (on.made) return <Plain>{`At each “${on.segment}”`}</Plain>;
  return (
    <>
      When a contact {verbs[on.direction]}{' '}
      {on.segment === '' ? (
        '…'
      ) : (
        <a href={segmentLink(on.segment)}>
          <Plain>{on.segment}</Plain>
        </a>
      )}
    </>
  );
}

interface SummaryProps extends Pick<Definition, 'on' | 'options' | 'receiver'> {
  fields?: string[];
  /** The condition by which its segment is yet to be narrowed. */
  only?: string;
  steps: Pick<Step, 'after' | 'channel'>[];
}

/** The steps from the occasion to the receiver. */
export function Summary({ on, options, receiver, fields = [], only, steps }: SummaryProps) {
  const split = splitIn(fields);
  const sentences = guardSentences(options, useNames(), useZone());
  return (
    <ol className="trigger-steps" aria-label="What it does">
      <li>
        <Occasion on={on} />
      </li>
      {on.kind === 'event' && <EventSteps on={on} />}
      {on.kind === 'segment' && only && <Only condition={only} />}
      {sentences.map((words) => (
        <li key={words}>
          <Plain>{words}</Plain>
        </li>
      ))}
      {split && 'since' in split && <li>Sends version A or B at random</li>}
      {split && 'condition' in split && (
        <>
          <Only lead="Sends version A to" condition={split.condition} />
          <li>Sends version B to the others</li>
        </>
      )}
      <li>
        Sends to <Plain>{receiver || '…'}</Plain>
      </li>
      {steps.map(({ after, channel }, i) => (
        <li key={i}>
          <Plain>{`Sends step ${i + 2}${channel ? ` by ${unquote(channel)}` : ''} after another ${durationWords(after)}`}</Plain>
        </li>
      ))}
    </ol>
  );
}

/** With `isOfEvent` the condition is a DID that stands for the trigger's own event, and for no earlier one. */
function Only({ lead = 'Only for', condition, isOfEvent = false }: { lead?: string; condition: string; isOfEvent?: boolean }) {
  const { data, pending } = useSentence(condition);
  const words = (isOfEvent ? data?.replace(/^Contacts who did/, 'the event') : data)?.replace(/^Contacts/, 'contacts');
  return (
    <li aria-busy={pending}>
      {lead} <Plain>{words ? words.replace(/\.$/, '') : pending ? '…' : condition}</Plain>
    </li>
  );
}

function dueWords({ event, due }: OnEvent, names: Names): string {
  return readDuration(due) ? `${durationWords(due)} later` : `at “${/^\w+$/.test(due) ? names.property(event, unquote(due)) : due}”`;
}

/** Says how long a message waits, if it does. */
export function Wait({ on, options: { after = '' } }: Pick<Definition, 'on' | 'options'>) {
  const names = useNames();
  const steps = [
    ...(on.kind === 'event' && on.due ? [`is due ${dueWords(on, names)}`] : []),
    ...(millisecondsOf(after) > 0 ? [`waits ${durationWords(after)}`] : []),
  ];
  if (steps.length === 0) return null;
  return (
    <p>
      Each message{' '}
      <strong>
        <Plain>{steps.join(', and then ')}</Plain>
      </strong>
      .
    </p>
  );
}

function EventSteps({ on }: { on: OnEvent }) {
  const { event, due, where } = on;
  const names = useNames();
  const all = terms(where);
  const unless = all.flatMap((term) => unlessOf(term) ?? []);
  const ofContact = all.flatMap((term) => contactConditionOf(term) ?? []);
  const rest = eventTermsOf(on);
  return (
    <>
      {due && (
        <li>
          Is due <Plain>{dueWords(on, names)}</Plain>
        </li>
      )}
      {rest.length > 0 && <Only isOfEvent condition={`DID ${quoteName(event)}[${allOf(rest)}]`} />}
      {ofContact.length > 0 && <Only condition={allOf(ofContact)} />}
      {repeatIn(on) && <li>Is called off if the contact does the same again</li>}
      {unless.length > 0 && (
        <li>
          Is called off by a later <Plain>{unless.map((name) => `“${names.event(name)}”`).join(' or ')}</Plain>
        </li>
      )}
    </>
  );
}
