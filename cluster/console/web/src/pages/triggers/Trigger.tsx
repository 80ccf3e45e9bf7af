import { Pause, Pencil, Play, Send } from 'lucide-react';
import { useState } from 'react';
import { quoteName, useAccess, useAction, useClient, useRefresh, useZone } from '../../api';
import { Button, Card, ErrorNote, Figures, LinkButton, MenuButton, Notice, Page, Plain } from '../../ui';
import { formatCount, formatDuration, formatTime, href, navigate, sentence } from '../../ui';
import { isReceiver } from '../campaigns/plan';
import { dialogs } from './dialogs';
import { useFieldOffers } from './fields';
import { Held } from './Held';
import { LackingConsent } from './LackingConsent';
import { Failed } from './Messages';
import { Report } from './Report';
import { splitLabel, splitOf } from './split';
import { triggerLink, type Definition, type Stored } from './stored';
import { StateBadge } from './StateBadge';
import { Steps } from './Steps';
import { Summary } from './Summary';
import { countText, useWaiting, waitingText } from './waiting';

/** A delay that is shorter is the usual time of a request. */
const notableLagSeconds = 5;

/** The page of a stored trigger. `steps` are those of its flow, itself too. */
export function Trigger({ trigger, steps }: { trigger: Stored; steps: Definition[] }) {
  const [client, refresh] = [useClient(), useRefresh()];
  const mayChange = useAccess().can('define', 'export');
  const [open, setOpen] = useState<keyof typeof dialogs>();
  const { definition, state } = trigger;
  const { name, on } = definition;
  const change = useAction(async (verb: 'PAUSE' | 'RESEND PARKED OF') => {
    await client.query(`${verb} TRIGGER ${quoteName(name)}`);
    refresh();
  });
  const entry = (label: string, dialog: keyof typeof dialogs) => ({ label, onAction: () => setOpen(dialog) });
  const more = [
    ...(isReceiver(definition) ? [] : [{ label: 'Duplicate', onAction: () => navigate(triggerLink(name, 'duplicate')) }]),
    ...(on.kind === 'segment' && on.direction !== 'left' ? [entry('Send to all current members…', 'SendToMembers')] : []),
    ...(definition.receiver.startsWith('kafka:') ? [] : [entry('New signing secret…', 'NewSecret')]),
    entry('Delete…', 'Delete'),
  ];
  const isPaused = state === 'paused';
  const actions = (
    <>
      <StateBadge state={state} />
      {mayChange && (
        <>
          <Button isPending={change.pending} onPress={() => (isPaused ? setOpen('Resume') : change.run('PAUSE'))}>
            {isPaused ? <Play /> : <Pause />}
            {isPaused ? 'Resume…' : 'Pause'}
          </Button>
          <Button onPress={() => setOpen('Test')}>
            <Send /> Send a test…
          </Button>
          <MenuButton label="More" items={more} />
          <LinkButton variant="primary" href={triggerLink(name, 'edit')}>
            <Pencil /> Edit
          </LinkButton>
        </>
      )}
    </>
  );
  const Opened = open && dialogs[open];
  return (
    <Page title={name} parent={{ label: 'Triggers', href: href(['triggers']) }} actions={actions}>
      {change.error && <ErrorNote error={change.error} />}
      <LackingConsent only={name} />
      <div className="with-side">
        <div className="stack">
          <Activity trigger={trigger} />
          <Failed trigger={trigger}>
            {mayChange && (
              <div className="row">
                <Button isPending={change.pending} onPress={() => change.run('RESEND PARKED OF')}>
                  Try them again
                </Button>
                <Button onPress={() => setOpen('GiveUp')}>Give them up…</Button>
              </div>
            )}
          </Failed>
          {!isReceiver(definition) && <Report name={name} steps={[definition]} />}
          <Held trigger={trigger} />
        </div>
        <div className="stack">
          <Card title="What it does">
            <Summary {...definition} />
            <SentData definition={definition} />
          </Card>
          {!isReceiver(definition) && <Steps {...{ name, steps, mayChange }} />}
        </div>
      </div>
      {Opened && <Opened trigger={trigger} onClose={() => setOpen(undefined)} />}
    </Page>
  );
}

function Activity({ trigger }: { trigger: Stored }) {
  const zone = useZone();
  const { error, errorAt, lagSeconds, skipped } = trigger;
  const waiting = useWaiting([trigger]);
  const hasPlans = isReceiver(trigger.definition);
  const { on } = trigger.definition;
  const isChecked = on.kind === 'event' && on.where !== '';
  const figures = [
    { label: 'Delivered', value: countText(trigger.delivered), remark: 'the receiver accepted them' },
    { label: 'Waiting', value: waitingText(waiting), remark: isChecked ? 'are checked when due' : 'go out later' },
    { label: 'Held back', value: countText(trigger.heldBack), remark: 'never go out' },
    { label: 'Failed', value: countText(trigger.failed), remark: 'can be tried again' },
  ];
  return (
    <Card title="Messages" statement="SHOW TRIGGERS">
      <Figures figures={figures} />
      {(waiting.count ?? 0) < (trigger.waiting ?? 0) && (
        <p className="muted">
          “Waiting” leaves out the events that lack the properties asked for. They are listed below, and send nothing.
        </p>
      )}
      {hasPlans && (
        <p className="muted">
          It hands over the mails of{' '}
          <a className="contacts-link" href={href(['campaigns'])}>
            campaigns
          </a>
          , which have their own results. “Held back” includes hold-outs, and cancelled, moved or paused plans once their time has come.
        </p>
      )}
      {(lagSeconds ?? 0) >= notableLagSeconds && <Notice>The next message has been ready for {formatDuration(`${lagSeconds}s`)}.</Notice>}
      {Boolean(skipped) && <Notice>{formatCount(skipped ?? 0, 'message')} left out: the contact was erased, or lacked a value.</Notice>}
      {error && (
        <Notice tone={trigger.state === 'active' ? 'neutral' : 'warning'}>
          Last problem{errorAt && ` at ${formatTime(errorAt, zone)} (${zone})`}: {sentence(error)}
        </Notice>
      )}
    </Card>
  );
}

function SentData({ definition: { on, fields, headers } }: { definition: Definition }) {
  const { options, implied, idOf } = useFieldOffers()(on);
  const labels = (fields.length > 0 ? fields : implied).map((field) =>
    splitOf(field) ? splitLabel : (options.find(({ id }) => id === idOf(field))?.label ?? field),
  );
  return (
    <>
      <p className="muted small wrap">
        Data: <Plain>{["The contact's id", ...labels].join(', ')}</Plain>
      </p>
      {headers.length > 0 && (
        <p className="muted small wrap">
          Headers: <Plain>{headers.join(', ')}</Plain>
        </p>
      )}
    </>
  );
}
