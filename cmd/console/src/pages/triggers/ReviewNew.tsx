// What a new trigger meets, shown before it is saved.
import { useState } from 'react';
import { quoteName, textOf, useQuery, useSchema, useZone } from '../../api';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { SecretDialog, newSecret } from '../../mail/Secret';
import { triggerIs, useTriggers, type Schedule, type Definition } from '../../mail/triggers';
import { Checkbox, Loaded, Notice, Plain, formatCount, useNames } from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { creation, type Draft } from './draft';
import { recordDeclarations } from './record';
import { audienceOf } from './schedule';
import type { Preparation } from './segments';
import { Wait } from './Summary';
import { TestRequest } from './TestRequest';
import { recording, useDryRun } from './trial';

/** Says whether a stored trigger sends for the same occasion after the same wait. */
function coincides({ on, options }: Draft, other: Definition): boolean {
  const moment = (source: Definition['on']) =>
    JSON.stringify(source.kind === 'event' ? [source.event, source.due] : [source.segment, source.direction]);
  return moment(on) === moment(other.on) && options.after === other.options.after;
}

interface NewProps {
  ignoresConsent: boolean;
  draft: Draft;
  preparation: Preparation | undefined;
  onSaved: () => void;
  onClose: () => void;
}

export function ReviewNew({ draft, preparation, ignoresConsent, onSaved, onClose }: NewProps) {
  const names = useNames();
  const [secret] = useState(() => (draft.sameReceiverAs === undefined && draft.url.trim().startsWith('http') ? newSecret() : ''));
  const [step, setStep] = useState<'asking' | 'secret' | 'test'>('asking');
  const [testsFirst, setTestsFirst] = useState(false);
  const { on } = draft;
  const name = draft.name.trim();
  const final = preparation && on.kind === 'segment' ? { ...draft, on: { ...on, segment: preparation.segment } } : draft;
  const ofRecords = recordDeclarations(draft.options, useSchema().data);
  const triggers = useTriggers();
  const isTaken = triggers.data?.some(({ definition }) => definition.name === name);
  const twins = (triggers.data ?? []).map(({ definition }) => definition).filter((other) => coincides(final, other));
  // The server tries a trigger only on a segment that is live already.
  const trial = useDryRun(
    preparation || step !== 'asking' ? undefined : creation(ofRecords.length > 0 ? recording(final, {}) : final, { dryRun: true }),
  );
  const change = {
    ...creation(final, { paused: testsFirst, secret }),
    declarations: [...ofRecords, ...(preparation?.declarations ?? [])],
    settle: triggerIs(name, () => true),
  };
  const afterSecret = testsFirst ? () => setStep('test') : onSaved;
  if (step === 'secret')
    return (
      <SecretDialog
        title={testsFirst ? 'The trigger is ready for a test' : 'The trigger is running'}
        secret={secret}
        onClose={afterSecret}
      />
    );
  if (step === 'test')
    return (
      <TestRequest
        definition={{ name, on, steps: draft.steps }}
        hasAddress={!draft.url.trim() && draft.sameReceiverAs === undefined}
        isUnstarted
        onClose={onSaved}
      />
    );
  return (
    <ChangeDialog
      title={<Plain>{`Start ${name}?`}</Plain>}
      submitLabel={testsFirst ? 'Save and test' : preparation ? 'Make it live and start' : 'Start the trigger'}
      isDisabled={trial.pending || trial.error !== undefined || triggers.pending || isTaken}
      change={change}
      onDone={secret ? () => setStep('secret') : afterSecret}
      onClose={onClose}
    >
      {on.kind === 'segment' && on.schedule && preparation ? (
        <Scheduled name={on.segment} schedule={on.schedule} members={preparation.members} />
      ) : on.kind === 'segment' ? (
        <PresentMembers condition={preparation?.members ?? `IN SEGMENT ${quoteName(on.segment)}`} entersOnly={on.direction === 'entered'} />
      ) : (
        <p>
          It sends for each <Plain>{`“${names.event(on.event)}”`}</Plain> from now on, and for none that has happened already.
        </p>
      )}
      <Wait on={on} options={draft.options} />
      {on.kind === 'event' && !['once', 'every', 'cap'].some((guard) => guard in draft.options) && (
        <Notice tone="warning">
          A contact gets it again each time that they do this and the conditions hold. You can limit that under “How often”.
        </Notice>
      )}
      {ignoresConsent && <Notice tone="warning">It also sends for contacts who have not agreed to mail, or have unsubscribed.</Notice>}
      {isTaken && preparation && <Notice tone="warning">There is a trigger of this name. Choose another.</Notice>}
      {twins.length > 0 && (
        <Notice tone="warning">
          <Plain>{`A contact may get several messages at once. These triggers send at the same moment: ${twins.map((twin) => twin.name).join(', ')}.`}</Plain>
        </Notice>
      )}
      {preparation && (
        <Notice>
          <Plain>{preparation.words}</Plain>
        </Notice>
      )}
      <Loaded remote={trial}>{() => null}</Loaded>
      <Checkbox isSelected={testsFirst} onChange={setTestsFirst}>
        Let me send a test before it starts
      </Checkbox>
    </ChangeDialog>
  );
}

function Scheduled({ name, schedule, members }: { name: string; schedule: Schedule; members: string }) {
  const zone = useZone();
  const condition = audienceOf(members, schedule, zone);
  return (
    <Loaded remote={useQuery(`COUNT ${condition}`)}>
      {({ rows }) => (
        <p>
          It sends every {name} ({zone}) to all who match then. Now that would be{' '}
          <ContactsLink condition={condition}>{formatCount(textOf(rows[0]?.[0]), 'contact')}</ContactsLink>. Starting sends them nothing.
        </p>
      )}
    </Loaded>
  );
}

function PresentMembers({ condition, entersOnly }: { condition: string; entersOnly: boolean }) {
  return (
    <Loaded remote={useQuery(`COUNT ${condition}`)}>
      {({ rows }) => (
        <p>
          It sends what happens from now on. The segment has{' '}
          <ContactsLink condition={condition}>{formatCount(textOf(rows[0]?.[0]), 'contact')}</ContactsLink>, and starting sends them
          nothing.
          {entersOnly && ' The trigger’s page can send to them afterwards.'}
        </p>
      )}
    </Loaded>
  );
}
