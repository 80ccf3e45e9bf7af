// What a new trigger meets, shown before it is saved.
import { useState } from 'react';
import { quoteName, textOf, useAction, useClient, useQuery, useRefresh, useSchema, useZone } from '../../api';
import { Checkbox, CodeOnly, FormDialog, Loaded, Notice, Plain, Statement, formatCount, navigate, useNames } from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { Warnings } from '../../ui/Warnings';
import { create, createPaused } from './create';
import { creation, recordDeclaration, type Draft } from './draft';
import { audienceOf, type Schedule } from './schedule';
import { SecretDialog } from './Secret';
import type { Preparation } from './segments';
import { triggerLink, useTriggers, type Definition } from './stored';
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
  onClose: () => void;
}

export function ReviewNew({ draft, preparation, ignoresConsent, onClose }: NewProps) {
  const [client, refresh, names] = [useClient(), useRefresh(), useNames()];
  const [secret, setSecret] = useState<string>();
  const [isStored, setStored] = useState(false);
  const [testsFirst, setTestsFirst] = useState(false);
  const { on } = draft;
  const name = draft.name.trim();
  const final = preparation && on.kind === 'segment' ? { ...draft, on: { ...on, segment: preparation.segment } } : draft;
  const { statement } = creation(final);
  const declaration = recordDeclaration(draft.options, useSchema().data);
  const before = [declaration, ...(preparation?.statements ?? [])].filter((one) => one !== undefined);
  const twins = (useTriggers().data ?? []).map(({ definition }) => definition).filter((other) => coincides(final, other));
  // The server tries a trigger only on a segment that is live already.
  const trial = useDryRun(
    preparation || isStored ? undefined : creation(declaration ? recording(final, undefined) : final, { dryRun: true }),
  );
  const leave = () => {
    refresh();
    navigate(triggerLink(name), { replace: true });
  };
  const action = useAction(async () => {
    try {
      for (const needed of before) await client.query(needed);
      const shown = await (testsFirst ? createPaused : create)(client, final);
      setSecret(shown);
      if (shown || testsFirst) setStored(true);
      else leave();
    } catch (error) {
      if (before.length > 0) refresh(); // what has been made must not be made again
      throw error;
    }
  });
  if (secret !== undefined) {
    const title = testsFirst ? 'The trigger is ready for a test' : 'The trigger is running';
    return <SecretDialog title={title} secret={secret} onClose={testsFirst ? () => setSecret(undefined) : leave} />;
  }
  if (isStored) return <TestRequest definition={{ name, on }} isUnstarted onClose={leave} />;
  return (
    <FormDialog
      title={<Plain>{`Start ${name}?`}</Plain>}
      submitLabel={testsFirst ? 'Save and test' : preparation ? 'Make it live and start' : 'Start the trigger'}
      isDisabled={trial.pending || trial.error !== undefined}
      action={action}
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
      <Loaded remote={trial}>{({ warnings }) => <Warnings warnings={warnings} />}</Loaded>
      <Checkbox isSelected={testsFirst} onChange={setTestsFirst}>
        Let me send a test before it starts
      </Checkbox>
      <CodeOnly>
        <Statement text={[...before, statement].join(';\n')} />
      </CodeOnly>
    </FormDialog>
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
