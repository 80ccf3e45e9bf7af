import { Pause, Pencil, Play, Send } from 'lucide-react';
import { useState } from 'react';
import { quoteName, useAccess, useChange, useZone, type Remote } from '../../api';
import { Unchecked } from '../../mail/Channels';
import { StateBadge } from '../../mail/StateBadge';
import { followsChannel, triggerLink, type Definition, type Stored } from '../../mail/triggers';
import { Button, Card, ErrorNote, Figures, LinkButton, MenuButton, Notice, Page, Plain } from '../../ui';
import { formatCount, formatDuration, formatTime, href, navigate, useWording } from '../../ui';
import { dialogs } from './dialogs';
import { useFieldOffers } from './fields';
import { Flow } from './Flow';
import { Held } from './Held';
import { Failed } from './Messages';
import { Report } from './Report';
import { splitLabel, splitOf } from './split';
import { Summary } from './Summary';
import { countText, useWaiting, waitingText } from './waiting';

/** A delay that is shorter is the usual time of a request. */
const notableLagSeconds = 5;

/** The page of a stored trigger. */
export function Trigger({ trigger, all }: { trigger: Stored; all: Remote<Stored[]> }) {
  const mayChange = useAccess().can('define', 'export');
  const [open, setOpen] = useState<keyof typeof dialogs>();
  const { definition, state } = trigger;
  const { name, on } = definition;
  const pause = useChange({ statement: `PAUSE TRIGGER ${quoteName(name)}`, settle: 'repeat' });
  const resend = useChange({ statement: `RESEND PARKED OF TRIGGER ${quoteName(name)}`, settle: 'repeat' });
  const error = pause.error ?? resend.error ?? all.error;
  const entry = (label: string, dialog: keyof typeof dialogs) => ({ label, onAction: () => setOpen(dialog) });
  const more = [
    { label: 'Duplicate', onAction: () => navigate(triggerLink(name, 'duplicate')) },
    ...(on.kind === 'segment' && on.direction !== 'left' ? [entry('Send to all current members…', 'SendToMembers')] : []),
    ...(definition.receiver.startsWith('kafka:') || followsChannel(definition) ? [] : [entry('New signing secret…', 'NewSecret')]),
    entry('Delete…', 'Delete'),
  ];
  const isPaused = state === 'paused';
  const actions = (
    <>
      <StateBadge state={state} />
      {mayChange && (
        <>
          <Button isPending={pause.pending} onPress={() => (isPaused ? setOpen('Resume') : pause.run())}>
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
      {error && <ErrorNote error={error} />}
      <Unchecked only={name} />
      <div className="with-side">
        <div className="stack">
          <Activity trigger={trigger} />
          {definition.steps.length > 0 && <Flow definition={definition} />}
          <Failed trigger={trigger}>
            {mayChange && (
              <div className="row">
                <Button isPending={resend.pending} onPress={() => resend.run()}>
                  Try them again
                </Button>
                <Button onPress={() => setOpen('GiveUp')}>Give them up…</Button>
              </div>
            )}
          </Failed>
          <Report trigger={trigger} />
          <Held trigger={trigger} />
        </div>
        <div className="stack">
          <Card title="What it does">
            <Summary {...definition} />
            <SentData definition={definition} />
          </Card>
        </div>
      </div>
      {Opened && <Opened trigger={trigger} onClose={() => setOpen(undefined)} />}
    </Page>
  );
}

function Activity({ trigger }: { trigger: Stored }) {
  const [zone, word] = [useZone(), useWording()];
  const { error, errorAt, lagSeconds, skipped } = trigger;
  const waiting = useWaiting(trigger);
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
      {(lagSeconds ?? 0) >= notableLagSeconds && <Notice>The next message has been ready for {formatDuration(`${lagSeconds}s`)}.</Notice>}
      {Boolean(skipped) && <Notice>{formatCount(skipped ?? 0, 'message')} left out: the contact was erased, or lacked a value.</Notice>}
      {error && (
        <Notice tone={trigger.state === 'active' ? 'neutral' : 'warning'}>
          Last problem{errorAt && ` at ${formatTime(errorAt, zone)} (${zone})`}: {word(error).message}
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
