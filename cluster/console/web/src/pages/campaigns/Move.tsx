// Gives a planned campaign another time, pauses it, resumes it, or cancels it.
import { useState, type ReactNode } from 'react';
import { useAccess, useAction, useClient, useRefresh, useZone, type Schema } from '../../api';
import { CodeOnly, FormDialog, Loaded, Notice, Plain, Statement, formatCount, href, navigate } from '../../ui';
import { useTriggers } from '../triggers/stored';
import { testOf } from './abTest';
import { keepTiming } from './kept';
import { isOnPlans, isReceiver } from './plan';
import { barChanges, isPausedTerm, partsOf, pausing, replan, resuming, type Change, type Standing, type Target } from './replan';
import { propertiesOf, type Assignment } from './roles';
import { Schedule, useSchedule } from './Schedule';
import { hasSettings } from './settings';
import { whenWords } from './skipping';
import { dueOf, needsTime, problemsOfTiming, type Timing } from './timing';
import { nowIn, TimingFields } from './TimingFields';

const copied = ['campaign', 'held', 'due', 'via'];

/** A plan with further properties would lose them. */
export function canMove(schema: Schema): boolean {
  const properties = propertiesOf(schema, 'planned').flatMap((property) => (property.name === 'event_id' ? [] : property.name));
  return properties.toSorted().join() === copied.toSorted().join();
}

interface Props {
  assignment: Assignment;
  target: Target;
  standing: Standing;
  onClose: () => void;
}

const titleOf = ({ names: [name = '', other] }: Target) => (other === undefined ? name : (testOf(name) ?? name));

const ofVersions = ({ names }: Target) => names.length > 1 && ' That holds for both versions of the test.';

interface ChangeProps extends Props {
  /** Undefined while it is unfinished. */
  change: Change | undefined;
  title: string;
  submitLabel: string;
  onChanged?: () => Promise<unknown>;
  children: ReactNode;
}

function ChangeDialog({ target, standing, change, title, submitLabel, onChanged, onClose, children }: ChangeProps) {
  const [client, refresh, triggers] = [useClient(), useRefresh(), useTriggers()];
  const [seen] = useState(standing);
  const [hasTried, setTried] = useState(false);
  const others = triggers.data?.map(({ definition }) => definition).filter((other) => isOnPlans(other) && !isReceiver(other));
  const action = useAction(async () => {
    if (!change) return;
    setTried(true);
    try {
      await replan(client, target, seen, change, hasTried);
      await onChanged?.();
      onClose();
    } finally {
      refresh();
    }
  });
  const statements = [
    ...(change && change.kind !== 'resume' ? pausing(target, seen, false) : []),
    ...(change && change.kind !== 'pause'
      ? resuming(target, change.kind === 'move' ? { ...seen, pauses: ['the time of that pause'] } : seen, change.due, false)
      : []),
  ];
  return (
    <FormDialog
      title={<Plain>{title}</Plain>}
      submitLabel={submitLabel}
      isDisabled={!change || others?.length !== 0}
      action={action}
      onClose={onClose}
    >
      {children}
      <Loaded remote={triggers}>
        {() =>
          Boolean(others?.length) && (
            <Notice tone="warning">
              <Plain>{`The plan cannot be changed, because other triggers see every plan and would send again: ${others?.map((other) => other.name).join(', ')}.`}</Plain>
            </Notice>
          )
        }
      </Loaded>
      <CodeOnly>
        <Statement text={statements.join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}

export function PauseDialog(props: Props) {
  const { target } = props;
  return (
    <ChangeDialog {...props} change={{ kind: 'pause' }} title={`Pause ${titleOf(target)}?`} submitLabel="Pause the campaign">
      <p>
        Mails that are due in more than a minute wait until you resume it. The recipients and the hold-out stay the same, and other
        campaigns go on.{ofVersions(target)}
      </p>
      {!target.trigger && <Notice tone="warning">If you have exported its contacts already, stop the mail in your mail tool too.</Notice>}
    </ChangeDialog>
  );
}

interface TimeProps extends Props {
  kind: 'move' | 'resume';
  /** What it is planned for, or was before its pause. */
  present: Timing;
  /** How many recipients it is about. */
  count: number;
}

/** Moves a campaign, or resumes it. */
export function TimeDialog({ kind, present, count, ...props }: TimeProps) {
  const { assignment, target } = props;
  const [client, zone] = [useClient(), useZone()];
  const [timing, setTiming] = useState(present);
  const name = titleOf(target);
  const [problem] = problemsOfTiming(timing, zone, nowIn);
  const { own, isPaused, isWaiting } = partsOf(target.names);
  const recipients = `${kind === 'move' ? isWaiting : isPaused} AND DID planned[${own} AND NOT held]`;
  const schedule = useSchedule(assignment, timing, name, problem ? undefined : recipients);
  const isReady =
    !problem && !schedule.pending && !schedule.error && (kind === 'resume' || JSON.stringify(timing) !== JSON.stringify(present));
  const stored = useTriggers().data?.find(({ definition }) => definition.name === target.trigger);
  const when = whenWords(timing, zone, stored?.definition.options ?? {}, stored?.state === 'paused');
  const sends = target.trigger !== '' && !needsTime(timing);
  return (
    <ChangeDialog
      {...props}
      change={isReady ? { kind, due: dueOf(timing, name, assignment) } : undefined}
      title={kind === 'move' ? `Change the time of ${name}` : `Resume ${name}?`}
      submitLabel={sends ? 'Send now' : kind === 'move' ? 'Change the time' : 'Resume the campaign'}
      onChanged={async () => hasSettings(assignment.schema) && keepTiming(client, assignment.schema, name, timing)}
    >
      <TimingFields assignment={assignment} isOneTime={!target.trigger} value={timing} onChange={setTiming} />
      {problem ? (
        timing.time !== '' && <Notice tone="warning">{problem}</Notice>
      ) : (
        <p>
          At most <strong>{formatCount(count, 'contact')}</strong>{' '}
          <Plain>{target.trigger ? `will be sent to ${target.trigger} ${when}` : `will be listed for you to mail ${when}`}</Plain>.
        </p>
      )}
      <Schedule timing={timing} schedule={schedule} />
      <p className="muted">
        The recipients and the hold-out stay the same.{ofVersions(target)}
        {kind === 'move' && ' Mails that are due within a minute keep their time.'}
        {target.trigger && ' The trigger checks its conditions, such as consent, when a mail is due.'}
      </p>
    </ChangeDialog>
  );
}

/** `count` is the number of recipients who are still to get it. */
export function CancelDialog({ assignment: { schema }, target, count, onClose }: Omit<Props, 'standing'> & { count: number }) {
  const [client, refresh, mayPlan] = [useClient(), useRefresh(), useAccess().can('ingest')];
  const [hasTried, setTried] = useState(false);
  const hasPauses = propertiesOf(schema, 'planned').some(({ name }) => name === 'via');
  const statement = `DELETE FROM planned WHERE ${partsOf(target.names).own} AND (due > now()${hasPauses ? ` OR ${isPausedTerm}` : ''})`;
  const action = useAction(async () => {
    setTried(true);
    // A change that has failed keeps its ID for good, and must not make a campaign impossible to cancel.
    if (mayPlan && canMove(schema) && !hasTried) await barChanges(client, target.names);
    await client.query(statement);
    navigate(href(['campaigns']));
    refresh();
  });
  return (
    <FormDialog
      title={<Plain>{`Cancel ${titleOf(target)}?`}</Plain>}
      submitLabel="Cancel the campaign"
      cancelLabel="Keep it"
      danger
      action={action}
      onClose={onClose}
    >
      <p>
        The mails to {formatCount(count, 'contact')} that are not due yet are deleted, and never go out.{ofVersions(target)}
      </p>
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}
