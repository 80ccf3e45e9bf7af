// What can be done to a stored trigger, each after a question.
import { useState } from 'react';
import { quoteName, textOf, useQuery } from '../../api';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { SecretDialog, newSecret } from '../../mail/Secret';
import { followsChannel, triggerIs, type Stored } from '../../mail/triggers';
import { Loaded, Plain, Select, formatCount, href, navigate } from '../../ui';
import { TestRequest } from './TestRequest';
import { useWaiting } from './waiting';

interface Props {
  trigger: Stored;
  onClose: () => void;
}

const starts = [
  { id: 'stop', label: 'Where it stopped', clause: '', effect: 'It sends what waits, and all that has happened during the pause.' },
  { id: 'now', label: 'From now on', clause: ' FROM NOW', effect: 'It gives up all that is not sent yet, also what waits or has failed.' },
] as const;

function Resume({ trigger, onClose }: Props) {
  const { name } = trigger.definition;
  const waiting = useWaiting(trigger);
  // One that has sent nothing yet may have been paused since its test, and then what has piled up is not meant to go out.
  const [chosen, setChosen] = useState(trigger.delivered === 0 ? null : 'stop');
  const start = starts.find(({ id }) => id === chosen);
  const change = {
    statement: `RESUME TRIGGER ${quoteName(name)}${start?.clause ?? ''}`,
    settle: triggerIs(name, ({ state }) => state !== 'paused'),
  };
  return (
    <ChangeDialog title={<Plain>{`Resume ${name}`}</Plain>} submitLabel="Resume" isDisabled={!start} change={change} onClose={onClose}>
      {Boolean(waiting.count) && (
        <p>
          Waiting now: {waiting.isUpperBound && 'up to '}
          {formatCount(waiting.count ?? 0, 'message')}.
        </p>
      )}
      <Select label="Go on" options={starts} value={start?.id ?? null} onChange={setChosen} description={start?.effect} />
    </ChangeDialog>
  );
}

function SendToMembers({ trigger: { definition }, onClose }: Props) {
  const { name, on } = definition;
  const members = useQuery(on.kind === 'segment' ? `COUNT IN SEGMENT ${quoteName(on.segment)}` : null);
  return (
    <ChangeDialog
      title="Send to all current members?"
      change={{
        statement: `RESUME TRIGGER ${quoteName(name)} FROM START`,
        settle: triggerIs(name, (now) => now.definition.version !== definition.version),
      }}
      submitLabel="Send"
      onClose={onClose}
    >
      <Loaded remote={members}>
        {({ rows }) => (
          <p>
            <strong>{formatCount(textOf(rows[0]?.[0]), 'contact')}</strong> will be sent to <Plain>{definition.receiver}</Plain> as if they
            entered now. That includes those who were sent before, unless the trigger's limits hold them back. What waits now is given up,
            and a pause ends.
          </p>
        )}
      </Loaded>
    </ChangeDialog>
  );
}

function Delete({ trigger: { definition }, onClose }: Props) {
  return (
    <ChangeDialog
      title={<Plain>{`Delete ${definition.name}?`}</Plain>}
      change={{ statement: `DROP TRIGGER IF EXISTS ${quoteName(definition.name)}`, settle: 'repeat' }}
      submitLabel="Delete"
      danger
      onClose={onClose}
      onDone={() => navigate(href(['triggers']))}
    >
      <p>It sends nothing more, and what waits or has failed is given up. It forgets who has had a message.</p>
    </ChangeDialog>
  );
}

function GiveUp({ trigger: { definition, failed }, onClose }: Props) {
  const statement = `DROP PARKED OF TRIGGER ${quoteName(definition.name)}`;
  return (
    <ChangeDialog title="Give up what has failed?" change={{ statement, settle: 'repeat' }} submitLabel="Give up" danger onClose={onClose}>
      <p>The receiver will never get {formatCount(failed ?? 0, 'message')}.</p>
    </ChangeDialog>
  );
}

function NewSecret({ trigger: { definition }, onClose }: Props) {
  const [secret] = useState(newSecret);
  const [isMade, setMade] = useState(false);
  const statement = `ROTATE SECRET OF TRIGGER ${quoteName(definition.name)} TO $secret`;
  if (isMade) return <SecretDialog title="The new signing secret" secret={secret} onClose={onClose} />;
  return (
    <ChangeDialog
      title="Make a new signing secret?"
      submitLabel="Make a new secret"
      change={{ statement, params: { secret }, settle: 'repeat' }}
      onDone={() => setMade(true)}
      onClose={onClose}
    >
      <p>For one day, requests are signed with both the old and the new secret. Give the receiver the new one within that time.</p>
    </ChangeDialog>
  );
}

const Test = ({ trigger, onClose }: Props) => (
  <TestRequest definition={trigger.definition} hasAddress={followsChannel(trigger.definition)} onClose={onClose} />
);

export const dialogs = { Resume, SendToMembers, Delete, GiveUp, NewSecret, Test };
