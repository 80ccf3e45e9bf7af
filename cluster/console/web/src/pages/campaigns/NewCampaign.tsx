import { useState } from 'react';
import { numberOf, quoteName, useAccess, useQuery, useRemote, useZone, type Remote } from '../../api';
import { Button, Card, LinkButton, Loaded, Notice, Page, Select, TextField, formatNumber, href, useRoute } from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { useSegmentOptions } from '../../ui/segments';
import { onEvent } from '../triggers/draft';
import { useFieldOffers } from '../triggers/fields';
import { Frequency, Timing } from '../triggers/GuardFields';
import { including, type Editing } from '../triggers/inputs';
import { LackingConsent } from '../triggers/LackingConsent';
import { Problems } from '../triggers/Problems';
import { Receiver } from '../triggers/Receiver';
import { StateBadge } from '../triggers/StateBadge';
import { useTriggers, type Options, type Stored } from '../triggers/stored';
import { restName, sparedByRest, testOf } from './abTest';
import { Audience } from './Audience';
import { useConsent, type Consent } from './consent';
import { loadKept, type Kept } from './kept';
import { audienceOf, heldOf, isReceiver, membersOf, newReceiver, problemsOf, problemsOfAudience, recipientsOf, type Plan } from './plan';
import { Review, type Split } from './Review';
import type { Assignment } from './roles';
import { atOnce, problemsOfTiming } from './timing';
import { nowIn, TimingFields } from './TimingFields';

/** The campaign or the test that a new one begins with. */
function originOf(params: URLSearchParams): { name: string; isTest: boolean } | undefined {
  const copied = params.get('copy');
  const test = params.get('test') ?? testOf(copied ?? '');
  if (test !== undefined) return { name: test, isTest: true };
  return copied === null ? undefined : { name: copied, isTest: false };
}

export function NewCampaign({ assignment }: { assignment: Assignment }) {
  const consent = useConsent(assignment);
  const triggers = useTriggers({ isAsked: useAccess().can('export') });
  const [origin, segments] = [originOf(useRoute().params), useSegmentOptions()];
  const stored = useRemote(consent.data && origin ? JSON.stringify(origin) : null, async (client, signal) =>
    origin && consent.data ? loadKept(client, assignment.schema, origin, consent.data, signal) : undefined,
  );
  const exists = (segment: string) => segments.data?.some(({ id }) => id === segment);
  const kept = stored.data && [stored.data.segment, ...stored.data.alsoTo, ...stored.data.notTo].every(exists) ? stored.data : undefined;
  // The form begins with what the triggers are, and stays while they are read again.
  const [isReady, setReady] = useState(false);
  if ([consent, triggers, segments, stored].every(({ pending }) => !pending) && !isReady) setReady(true);
  return (
    <Page title="New campaign" parent={{ label: 'Campaigns', href: href(['campaigns']) }}>
      <Loaded remote={consent}>{(given) => isReady && <Form {...{ assignment, triggers, kept }} consent={given} />}</Loaded>
    </Page>
  );
}

function useSplit(plan: Plan): Remote<Split> {
  const isWhole = problemsOfAudience(plan).length === 0;
  const counts = `count(*), count(*) FILTER (WHERE ${audienceOf(plan)}), count(*) FILTER (WHERE ${audienceOf(plan)} AND ${heldOf(plan)})`;
  const remote = useQuery(isWhole ? `SELECT ${counts} FROM contacts WHERE ${membersOf(plan)}` : null);
  const [members = 0, audience = 0, held = 0] = remote.data?.rows[0]?.map((cell) => numberOf(cell) ?? 0) ?? [];
  return { ...remote, data: remote.data && { mailed: audience - held, held, leftOut: members - audience } };
}

/** The address may name a segment, a campaign to copy, or an A/B test and the version of it that goes to the rest. */
function firstPlan(params: URLSearchParams, consent: Consent, triggers: Stored[], kept: Kept | undefined): Plan {
  const [test, version, segment] = [params.get('test'), params.get('version') ?? '', params.get('segment')];
  const receivers = triggers.filter(({ definition }) => isReceiver(definition)).map(({ definition }) => definition.name);
  const plan: Plan = {
    name: params.has('copy') ? `${originOf(params)?.name} (copy)` : '',
    segment: segment === null ? '' : quoteName(segment),
    alsoTo: [],
    notTo: [],
    onlyIf: consent.rows,
    without: [],
    testPercent: undefined,
    heldPercent: '10',
    timing: atOnce,
    ...kept,
    via: receivers.find((name) => name === kept?.via) ?? (receivers.length === 1 ? receivers[0] : undefined),
  };
  if (test === null) return plan;
  const without = [...new Set([...plan.without, ...sparedByRest(test, version)])];
  return { ...plan, name: restName(test, version), without, testPercent: undefined, timing: atOnce };
}

interface FormProps {
  assignment: Assignment;
  consent: Consent;
  triggers: Remote<Stored[]>;
  /** The campaign of which this is a copy, or the test whose rest this is. */
  kept: Kept | undefined;
}

function Form({ assignment, consent, triggers, kept }: FormProps) {
  const mayRepeat = useAccess().can('define', 'export');
  const [zone, { params }] = [useZone(), useRoute()];
  const [plan, setPlan] = useState(() => firstPlan(params, consent, triggers.data ?? [], kept));
  const [step, setStep] = useState<'editing' | 'refused' | 'reviewing'>('editing');
  const set = (changes: Partial<Plan>) => setPlan({ ...plan, ...changes });
  const split = useSplit(plan);
  const [unfinished] = problemsOfAudience(plan);
  const problems = problemsOf(plan, problemsOfTiming(plan.timing, zone, nowIn));
  return (
    <div className="with-side trigger-form">
      <div className="stack">
        {params.has('test') && (
          <Notice>
            {kept ? 'It has the segment and the conditions of the test.' : 'Choose the segment and the conditions of the test again.'} The
            test's contacts are left out.
          </Notice>
        )}
        {params.has('copy') && !kept && (
          <Notice>What that campaign was made of is not stored, or no longer exists. Choose its segment and conditions again.</Notice>
        )}
        <Audience schema={assignment.schema} value={plan} onChange={setPlan} />
        <Card title="When and how">
          <TimingFields assignment={assignment} value={plan.timing} onChange={(timing) => set({ timing })} />
          <Delivery assignment={assignment} triggers={triggers.data ?? []} value={plan.via} onChange={(via) => set({ via })} />
          {mayRepeat && (
            <p className="muted small">
              A campaign goes out once. For every week or every weekday,{' '}
              <a href={href(['triggers', 'new'], { repeats: '1' })}>send on a schedule</a>.
            </p>
          )}
        </Card>
        {typeof plan.via === 'string' && <LackingConsent only={plan.via} />}
        {typeof plan.via === 'object' && <NewReceiver value={plan.via} onChange={(via) => set({ via })} />}
      </div>
      <Card title="As of now" className="in-view" statement={split.data && `COUNT ${audienceOf(plan)}`}>
        {step !== 'refused' && unfinished && <p className="muted">{unfinished} Then you see how many get the mail.</p>}
        <Loaded remote={split}>{(counts) => <Numbers plan={plan} split={counts} />}</Loaded>
        {step === 'refused' && <Problems problems={problems} />}
        <div className="row end">
          <LinkButton href={href(['campaigns'])}>Cancel</LinkButton>
          <Button
            variant="primary"
            onPress={() => {
              split.reload();
              triggers.reload();
              setStep(problems.length > 0 ? 'refused' : 'reviewing');
            }}
          >
            Review
          </Button>
        </div>
      </Card>
      {step === 'reviewing' && (
        <Review {...{ assignment, plan, consent, split, triggers }} onChange={setPlan} onClose={() => setStep('editing')} />
      )}
    </div>
  );
}

/** With fewer in the hold-out and usual rates of purchases, even a doubling looks like chance. */
const smallHoldOut = 200;

function Numbers({ plan, split: { mailed, held, leftOut } }: { plan: Plan; split: Split }) {
  const figures = [
    { label: 'Recipients', count: mailed, condition: recipientsOf(plan) },
    { label: 'Held out', count: held, condition: `${audienceOf(plan)} AND ${heldOf(plan)}` },
    {
      label: 'Left out',
      count: leftOut,
      condition: `${membersOf(plan)} AND CASE WHEN ${audienceOf(plan)} THEN FALSE ELSE TRUE END`,
    },
  ];
  return (
    <>
      <dl className="figures">
        {figures.map(({ label, count, condition }) => (
          <div key={label}>
            <dt className="label">{label}</dt>
            <dd>
              <ContactsLink condition={condition} title={label}>
                {formatNumber(count)}
              </ContactsLink>
            </dd>
          </div>
        ))}
      </dl>
      {mailed > 0 && held < smallHoldOut && (
        <Notice>
          {held === 0 ? 'Without a hold-out there will be no verdict.' : 'A hold-out this small can show only a very large effect.'}
        </Notice>
      )}
    </>
  );
}

function Delivery({ assignment, triggers, value, onChange }: Editing<Plan['via']> & { assignment: Assignment; triggers: Stored[] }) {
  const [mayAdd, offers] = [useAccess().can('define', 'export'), useFieldOffers()];
  const receivers = triggers.filter(({ definition }) => isReceiver(definition));
  const options = [
    { id: 'list', label: 'I export the list myself' },
    ...receivers.map(({ definition: { name, receiver } }) => ({ id: `:${name}`, label: `Through ${name}`, description: receiver })),
    ...(mayAdd ? [{ id: 'new', label: 'Through a new trigger', description: 'Muster hands each mail to your mail tool' }] : []),
  ];
  const choose = (id: string) => {
    const address = offers(onEvent('planned')).usual.filter((field) => field.startsWith('contact.'));
    onChange(id === 'list' ? undefined : id === 'new' ? newReceiver(assignment, [...address, 'campaign']) : id.slice(1));
  };
  const chosen = receivers.find(({ definition }) => definition.name === value);
  return (
    <div className="row fields">
      <Select
        label="Delivery"
        options={typeof value === 'string' ? including(options, `:${value}`, `Through ${value}`) : options}
        value={value === undefined ? 'list' : typeof value === 'string' ? `:${value}` : 'new'}
        onChange={choose}
      />
      {chosen && <StateBadge state={chosen.state} />}
      {typeof value === 'object' && (
        <TextField label="Name of the trigger" value={value.name} onChange={(name) => onChange({ ...value, name })} />
      )}
    </div>
  );
}

function NewReceiver({ value, onChange }: Editing<Exclude<Plan['via'], string | undefined>>) {
  const guards = { value: value.options, onChange: (options: Options) => onChange({ ...value, options }) };
  return (
    <>
      <Receiver value={value} onChange={onChange} />
      <Notice>The trigger stays for later campaigns. What you choose below holds for all of them together.</Notice>
      <Timing isOnEvent {...guards} />
      <Frequency isShared {...guards} />
    </>
  );
}
