import { useState } from 'react';
import { textOf, useAccess, useAction, useClient, useQuery, useRefresh, useZone, type Remote } from '../../api';
import { Checkbox, CodeOnly, FormDialog, Loaded, Notice, Plain, Sentence, Statement, formatCount, navigate, useNames } from '../../ui';
import { creation } from '../triggers/draft';
import { guardSentences } from '../triggers/guards';
import { SecretDialog, secretIn } from '../triggers/Secret';
import type { Options, Stored } from '../triggers/stored';
import { Summary } from '../triggers/Summary';
import type { Consent } from './consent';
import { campaignLink } from './days';
import { keepPlan } from './kept';
import { declarations, isOnPlans, isReceiver, namesOf, receiverOf, recipientsOf, trackStatement, viaOf, withoutTies } from './plan';
import type { Plan } from './plan';
import { useCampaigns } from './report';
import type { Assignment } from './roles';
import { Schedule, useSchedule } from './Schedule';
import { storePlan } from './send';
import { hasSettings } from './settings';
import { cappedOf, maySkip, whenWords } from './skipping';
import { needsTime } from './timing';

export interface Split {
  mailed: number;
  held: number;
  /** The members of the segment who do not match the further conditions. */
  leftOut: number;
}

interface Props {
  assignment: Assignment;
  plan: Plan;
  consent: Consent;
  split: Remote<Split>;
  triggers: Remote<Stored[]>;
  onChange: (plan: Plan) => void;
  onClose: () => void;
}

/** What was chosen for a new trigger, whose form the dialog covers. */
function Guards({ options }: { options: Options }) {
  const sentences = guardSentences(options, useNames(), useZone());
  if (sentences.length === 0) return null;
  return (
    <ol className="trigger-steps" aria-label="What the new trigger does">
      {sentences.map((words) => (
        <li key={words}>
          <Plain>{words}</Plain>
        </li>
      ))}
    </ol>
  );
}

/** Whom the trigger's limits leave out. */
function Skipped({ plan, options }: { plan: Plan; options: Options }) {
  const capped = cappedOf(options);
  const counted = useQuery(capped ? `COUNT ${recipientsOf(plan)} AND ${capped}` : null);
  if (!['cap', 'every', 'once'].some((guard) => guard in options)) return null;
  return (
    <Notice tone="warning">
      <div>
        Fewer may get it: the trigger skips whoever has had too many messages lately, and does not send to them later.
        <Loaded remote={counted}>
          {({ rows }) => (
            <p>
              As of now, its cap skips <strong>{formatCount(textOf(rows[0]?.[0]), 'contact')}</strong> of these.
            </p>
          )}
        </Loaded>
        {!capped && ' How many is known only when the mails are due.'}
      </div>
    </Notice>
  );
}

/** Says what a send meets, and then stores it. After a failure it can be sent again, and does what is left. */
export function Review({ assignment, plan, consent, split, triggers, onChange, onClose }: Props) {
  const [client, refresh, zone, access] = [useClient(), useRefresh(), useZone(), useAccess()];
  const mayKeep = hasSettings(assignment.schema) || access.can('define');
  const [secret, setSecret] = useState<string>();
  const [isStored, setStored] = useState(false);
  const [acceptsOthers, setAcceptsOthers] = useState(false);
  const name = plan.name.trim();
  const names = namesOf(plan);
  const earlier = useCampaigns(assignment, 1, names);
  const namesake = earlier.data?.[0];
  const trigger = typeof plan.via === 'object' ? creation(receiverOf(plan.via, consent.rows)) : undefined;
  const chosen = triggers.data?.find(({ definition }) => definition.name === plan.via);
  const others = (triggers.data ?? []).map(({ definition }) => definition).filter((other) => isOnPlans(other) && !isReceiver(other));
  const { options = {} } = (typeof plan.via === 'object' ? plan.via : chosen?.definition) ?? {};
  const schedule = useSchedule(assignment, plan.timing, name, recipientsOf(plan));
  const leave = () => {
    refresh();
    navigate(campaignLink(names[0] ?? name), { replace: true });
  };
  const action = useAction(async () => {
    let shown = secret;
    try {
      for (const statement of declarations(assignment, plan)) await client.query(statement);
      // A trigger sends only the events that come after it.
      if (trigger) {
        shown = secretIn(await client.query(trigger.statement, { params: trigger.params }));
        setSecret(shown);
        onChange({ ...plan, via: viaOf(plan) });
      }
      if (mayKeep && !namesake) await keepPlan(client, assignment.schema, plan);
      await storePlan(client, assignment, plan);
    } catch (error) {
      refresh();
      throw error;
    }
    if (shown) setStored(true);
    else leave();
  });
  if (isStored && secret) return <SecretDialog title="The campaign is planned" secret={secret} onClose={leave} />;

  const isTaken = namesake !== undefined && namesake.planned === undefined;
  const isChecked = [earlier, split, triggers, schedule].every(({ pending, error }) => !pending && !error);
  const sends = plan.via !== undefined && !needsTime(plan.timing);
  const when = whenWords(plan.timing, zone, options, chosen?.state === 'paused');
  const statements = [...declarations(assignment, plan), ...(trigger ? [trigger.statement] : []), trackStatement(assignment, plan)];
  return (
    <FormDialog
      title={<Plain>{`${sends ? 'Send' : 'Plan'} ${name}?`}</Plain>}
      submitLabel={namesake && !isTaken ? 'Finish it' : sends ? 'Send now' : 'Plan it'}
      isDisabled={!isChecked || isTaken || (!namesake && split.data?.mailed === 0) || (others.length > 0 && !acceptsOthers)}
      action={action}
      onClose={onClose}
    >
      <Loaded remote={earlier}>
        {() =>
          namesake ? (
            <Notice tone="warning">
              {isTaken
                ? 'A campaign of this name has been sent. Choose another name, so that their results stay apart.'
                : `This campaign is planned already, for ${formatCount(namesake.planned ?? 0, 'contact')}. If that was cut off, this does the rest. Nobody gets it twice.`}
            </Notice>
          ) : (
            <Loaded remote={split}>
              {({ mailed, held }) => (
                <p>
                  {maySkip(options) && 'At most '}
                  <strong>{formatCount(mailed, 'contact')}</strong>{' '}
                  <Plain>
                    {plan.via === undefined ? `will be listed for you to mail ${when}` : `will be sent to ${viaOf(plan)} ${when}`}
                  </Plain>
                  {held > 0 && (
                    <>
                      , and <strong>{formatCount(held, 'contact')}</strong> held out
                    </>
                  )}
                  . Whoever enters the segment later gets nothing.
                </p>
              )}
            </Loaded>
          )
        }
      </Loaded>
      {!namesake && <Schedule timing={plan.timing} schedule={schedule} />}
      {names.length > 1 && (
        <p>
          <Plain>{`They are parted at random into the campaigns “${names.join('” and “')}”. Your mail tool tells the versions apart by these names.`}</Plain>
        </p>
      )}
      <Loaded remote={triggers}>{() => chosen && <Summary {...withoutTies(chosen.definition)} occasion="When a mail is due" />}</Loaded>
      {trigger && <Guards options={options} />}
      <Skipped plan={plan} options={options} />
      {trigger && consent.text && (
        <p className="muted">
          When a mail is due, the trigger checks consent again. It sends only to: <Sentence condition={consent.text} />
        </p>
      )}
      {chosen?.state === 'paused' && <Notice tone="warning">That trigger is paused. The mails wait until it is resumed.</Notice>}
      {others.length > 0 && (
        <>
          <Notice tone="warning">
            <Plain>{`Other triggers see every plan too, and may send to these contacts: ${others.map((other) => other.name).join(', ')}.`}</Plain>
          </Notice>
          <Checkbox isSelected={acceptsOthers} onChange={setAcceptsOthers}>
            That is intended
          </Checkbox>
        </>
      )}
      {!access.can('export') && <Notice>Your roles do not show whether a trigger sends the mails of this plan.</Notice>}
      <CodeOnly>
        <Statement text={statements.join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}
