// What can be done to a stored trigger, each after a question.
import { useState } from 'react';
import { quoteName, textOf, useAction, useClient, useQuery, useRefresh } from '../../api';
import { CodeOnly, FormDialog, Loaded, Plain, Select, Statement, formatCount, href, navigate } from '../../ui';
import { Confirm } from '../../ui/Confirm';
import { SecretDialog, secretIn } from './Secret';
import type { Flow } from './series';
import { sumOf, type Stored } from './stored';
import { TestRequest } from './TestRequest';
import { useStatements } from './useStatements';
import { useWaiting } from './waiting';

interface Props {
  trigger: Stored;
  onClose: () => void;
}

const starts = [
  { id: 'stop', label: 'Where it stopped', clause: '', effect: 'It sends what waits, and all that has happened during the pause.' },
  { id: 'now', label: 'From now on', clause: ' FROM NOW', effect: 'It gives up all that is not sent yet, also what waits or has failed.' },
] as const;

/** `triggers` are one, or the paused steps of a flow. */
export function Resume({ name, triggers, onClose }: { name: string; triggers: Stored[]; onClose: () => void }) {
  const [refresh, waiting] = [useRefresh(), useWaiting(triggers)];
  // One that has sent nothing yet may have been paused since its test, and then what has piled up is not meant to go out.
  const [chosen, setChosen] = useState(sumOf(triggers, 'delivered') === 0 ? null : 'stop');
  const start = starts.find(({ id }) => id === chosen);
  const statements = triggers.map(({ definition }) => `RESUME TRIGGER ${quoteName(definition.name)}${start?.clause ?? ''}`);
  const action = useStatements(statements, { onDone: onClose, onChanged: refresh });
  const remark = triggers.length > 1 && chosen === 'stop' ? ' A contact may then get several steps at once.' : '';
  return (
    <FormDialog title={<Plain>{`Resume ${name}`}</Plain>} submitLabel="Resume" isDisabled={!start} action={action} onClose={onClose}>
      {Boolean(waiting.count) && (
        <p>
          Waiting now: {waiting.isUpperBound && 'up to '}
          {formatCount(waiting.count ?? 0, 'message')}.
        </p>
      )}
      <Select label="Go on" options={starts} value={start?.id ?? null} onChange={setChosen} description={start && start.effect + remark} />
      <CodeOnly>
        <Statement text={statements.join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}

const ResumeOne = ({ trigger, onClose }: Props) => <Resume name={trigger.definition.name} triggers={[trigger]} onClose={onClose} />;

function SendToMembers({ trigger: { definition }, onClose }: Props) {
  const { name, on } = definition;
  const members = useQuery(on.kind === 'segment' ? `COUNT IN SEGMENT ${quoteName(on.segment)}` : null);
  return (
    <Confirm
      title="Send to all current members?"
      statement={`RESUME TRIGGER ${quoteName(name)} FROM START`}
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
    </Confirm>
  );
}

function Delete({ trigger: { definition }, onClose }: Props) {
  return (
    <Confirm
      title={<Plain>{`Delete ${definition.name}?`}</Plain>}
      statement={`DROP TRIGGER ${quoteName(definition.name)}`}
      submitLabel="Delete"
      danger
      onClose={onClose}
      onDone={() => navigate(href(['triggers']))}
    >
      <p>It sends nothing more, and what waits or has failed is given up. It forgets who has had a message.</p>
    </Confirm>
  );
}

export function DeleteFlow({ flow: { name, steps }, onClose }: { flow: Flow; onClose: () => void }) {
  const refresh = useRefresh();
  const statements = steps.map(({ definition }) => `DROP TRIGGER ${quoteName(definition.name)}`);
  const action = useStatements(statements, { onDone: () => navigate(href(['triggers'])), onChanged: refresh });
  return (
    <FormDialog title={<Plain>{`Delete ${name}?`}</Plain>} submitLabel="Delete" danger action={action} onClose={onClose}>
      <p>All {steps.length} steps send nothing more, and what waits or has failed is given up. They forget who has had a message.</p>
    </FormDialog>
  );
}

function GiveUp({ trigger: { definition, failed }, onClose }: Props) {
  const statement = `DROP PARKED OF TRIGGER ${quoteName(definition.name)}`;
  return (
    <Confirm title="Give up what has failed?" statement={statement} submitLabel="Give up" danger onClose={onClose}>
      <p>The receiver will never get {formatCount(failed ?? 0, 'message')}.</p>
    </Confirm>
  );
}

function NewSecret({ trigger: { definition }, onClose }: Props) {
  const client = useClient();
  const [secret, setSecret] = useState<string>();
  const action = useAction(async () => setSecret(secretIn(await client.query(`ROTATE SECRET OF TRIGGER ${quoteName(definition.name)}`))));
  if (secret) return <SecretDialog title="The new signing secret" secret={secret} onClose={onClose} />;
  return (
    <FormDialog title="Make a new signing secret?" submitLabel="Make a new secret" action={action} onClose={onClose}>
      <p>For one day, requests are signed with both the old and the new secret. Give the receiver the new one within that time.</p>
    </FormDialog>
  );
}

const Test = ({ trigger, onClose }: Props) => <TestRequest definition={trigger.definition} onClose={onClose} />;

export const dialogs = { Resume: ResumeOne, SendToMembers, Delete, GiveUp, NewSecret, Test };
