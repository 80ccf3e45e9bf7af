import { useState } from 'react';
import { quoteTree, useAccess, useRemote, useSchema, useZone } from '../../api';
import { checkText } from '../../builder/check';
import { write } from '../../builder/model/write';
import { Button, Card, LinkButton, Loaded, Notice, Page, TextField, formatTime, href, useRoute } from '../../ui';
import { useConsent, type Consent } from '../campaigns/consent';
import { useAssignment, usualRecord, type Assignment } from '../campaigns/roles';
import { allOf, firstConditions, whereOf } from './conditions';
import { alteration, fieldsOf, newDraft, onEvent, problemsOf, type Draft } from './draft';
import { useFieldOffers } from './fields';
import { Frequency, Safety, Timing } from './GuardFields';
import { millisecondsOf, units, usualChannel } from './guards';
import { holdOutTerm, newHoldOut } from './holdOut';
import { heeding, missedWith } from './lacking';
import { LackingConsent } from './LackingConsent';
import { isAnniversary, useMadeSegments } from './occasions';
import { openDraft } from './opening';
import { Problems } from './Problems';
import { Receiver } from './Receiver';
import { ReviewChange } from './ReviewChange';
import { ReviewNew } from './ReviewNew';
import { isSchedule, onSchedule, problemsOfSchedule, scheduleGuards, usualSchedule } from './schedule';
import { preparationOf, useCandidates, type Candidate } from './segments';
import { copyOf, nextStep, stepOf, withNewVersions } from './series';
import { Source } from './Source';
import { SplitField } from './SplitField';
import { triggerLink, type Definition, type Options } from './stored';
import { Summary } from './Summary';
import { terms } from './text';

const purchasesOf = (assignment: Assignment | undefined) => assignment?.roles.bought.map(({ event }) => event) ?? [];

/** The address may name the segment or the event to start from, or ask for a schedule. */
export function NewTrigger() {
  const { params } = useRoute();
  const [offers, schema, segments] = [useFieldOffers(), useSchema(), useCandidates()];
  const assignment = useAssignment();
  const consent = useConsent(assignment.data);
  const mayRecord = useAccess().can('ingest');
  const event = params.get('event');
  const repeats = params.has('repeats');
  const onSegment = { kind: 'segment', segment: params.get('segment') ?? '', direction: 'entered' } as const;
  const on = repeats ? onSchedule(usualSchedule) : event === null ? onSegment : onEvent(event);
  // Without a record there are no results.
  const options: Options = {
    channel: usualChannel,
    ...(mayRecord && event !== usualRecord && { record: usualRecord }),
    ...(repeats && scheduleGuards),
  };
  const purchases = purchasesOf(assignment.data);
  return (
    <Page title="New trigger" parent={{ label: 'Triggers', href: href(['triggers']) }}>
      <Loaded remote={{ ...segments, error: segments.error ?? assignment.error ?? consent.error }}>
        {(all) =>
          schema.data &&
          consent.data && (
            <Form
              initial={{ ...newDraft(on, offers(on).usual), options, conditions: firstConditions(on, consent.data, purchases) }}
              purchases={purchases}
              segments={all}
              consent={consent.data}
            />
          )
        }
      </Loaded>
    </Page>
  );
}

export function EditTrigger({ definition }: { definition: Definition }) {
  // The list of triggers is renewed while the form is open, but a change is measured against what the form began with.
  const [stored] = useState(definition);
  const opened = useRemote(stored.name, (client, signal) => openDraft(client, stored, signal));
  const segments = useCandidates().data;
  return (
    <Page title={`Edit ${stored.name}`} parent={{ label: 'Triggers', href: href(['triggers']) }}>
      <Loaded remote={opened}>{(draft) => <Form initial={draft} stored={stored} segments={segments ?? []} />}</Loaded>
    </Page>
  );
}

/** Opens a stored trigger for a new one like it. On an event that also heeds the refusals which the stored one misses. */
function useCopy(original: Definition, copy: (draft: Draft) => Draft) {
  const [assignment, segments] = [useAssignment(), useCandidates()];
  const consent = useConsent(assignment.data);
  const opened = useRemote(consent.data && segments.data ? original.name : null, async (client, signal) => {
    const on =
      original.on.kind === 'event' && consent.data ? heeding(original.on, original.fields, consent.data, segments.data ?? []) : original.on;
    return copy(await openDraft(client, { ...original, on }, signal));
  });
  return {
    opened: { ...opened, error: opened.error ?? segments.error ?? assignment.error ?? consent.error },
    segments: segments.data ?? [],
    consent: consent.data,
    purchases: purchasesOf(assignment.data),
  };
}

/** A new trigger that begins as the `last` step of a flow. */
export function NextStep({ last }: { last: Definition }) {
  const { opened, segments } = useCopy(last, (draft) => nextStep(draft, last));
  return (
    <Page title="Next step" parent={{ label: last.name, href: triggerLink(last.name) }}>
      <Notice>
        It is like the step before, but waits a day longer. Each wait counts from the same start. The receiver tells the steps apart by
        their names.
      </Notice>
      {last.on.kind === 'segment' && <LackingConsent only={last.name} />}
      <Loaded remote={opened}>{(draft) => <Form initial={draft} previous={last} isStep segments={segments} />}</Loaded>
    </Page>
  );
}

export function Duplicate({ original }: { original: Definition }) {
  const { opened, ...known } = useCopy(original, (draft) => {
    const { holdOut } = draft.conditions;
    // With the original's draw, the copy would be judged by what the original has brought.
    const conditions = { ...draft.conditions, holdOut: holdOut && newHoldOut(holdOut.percent) };
    return copyOf(withNewVersions({ ...draft, conditions }, new Date().toISOString()), original, `Copy of ${stepOf(original.name).series}`);
  });
  return (
    <Page title="New trigger" parent={{ label: original.name, href: triggerLink(original.name) }}>
      <Loaded remote={opened}>{(draft) => <Form initial={draft} previous={original} {...known} />}</Loaded>
    </Page>
  );
}

/** A segment can name the consent to mail without requiring it, as one does that was made for "mail, or else SMS". */
const asksFor = (consent: Consent, { condition }: Candidate, fields: string[]) =>
  condition.includes(consent.text) && missedWith(terms(condition), fields, consent).length === 0;

interface FormProps {
  initial: Draft;
  stored?: Definition;
  /** The trigger that it is a copy of. */
  previous?: Definition;
  /** It follows that one in a flow. */
  isStep?: boolean;
  purchases?: string[];
  segments: Candidate[];
  consent?: Consent;
}

function Form({ initial, stored, previous, isStep, purchases = [], segments, consent }: FormProps) {
  const [draft, setDraft] = useState(initial);
  const [step, setStep] = useState<'editing' | 'refused' | 'reviewing'>('editing');
  const { on } = draft;
  const made = useMadeSegments(draft.options, purchases, on.kind === 'segment' ? on.schedule : undefined);
  const today = formatTime(new Date().toISOString(), useZone()).slice(0, 10);
  const segment = on.kind === 'segment' ? (on.made ? made[on.made] : segments).find(({ name }) => name === on.segment) : undefined;
  const [wantsConsent, setWantsConsent] = useState(true);
  // Who withdraws consent would leave such a segment, so it fits only a trigger for entering.
  const splitFields = draft.split ? (previous?.fields ?? []) : [];
  const canAsk = consent?.text && on.kind === 'segment' && on.direction === 'entered' && segment && !asksFor(consent, segment, splitFields);
  const { holdOut, ofContact, orSms } = draft.conditions;
  const agreed = canAsk && !orSms ? { value: wantsConsent, onChange: setWantsConsent } : undefined;
  const { tree } = write(ofContact);
  const narrowing = {
    consent: orSms?.either ?? (canAsk && wantsConsent ? consent.text : ''),
    only: tree === undefined ? '' : quoteTree(tree),
    notHeldOut: holdOut ? holdOutTerm(holdOut) : '',
  };
  const preparation = segment && preparationOf(segment, segments, narrowing);
  const ignoresConsent = Boolean(consent?.text) && on.kind === 'segment' && (on.direction !== 'entered' || agreed?.value === false);
  const outlastsDay = segment && isAnniversary(segment.condition) && millisecondsOf(draft.options.after ?? '') >= units.d.ms;
  const problems = [
    ...problemsOf(draft, !stored),
    ...(outlastsDay ? ['It is called off when the day is over. Wait less than a day.'] : []),
    ...(on.kind === 'segment' && segment && isSchedule(segment.condition) ? problemsOfSchedule(on, draft.options, today) : []),
  ];
  const guards = { value: draft.options, onChange: (options: Options) => setDraft({ ...draft, options }) };
  const offers = useFieldOffers();
  // Beside the version, the server no longer sends by itself what it does without any field.
  const changeSplit = (split: Draft['split']) =>
    setDraft({ ...draft, split, fields: draft.fields.length > 0 ? draft.fields : offers(on).implied });
  const close = () => setStep('editing');
  return (
    <div className="with-side trigger-form">
      <div className="stack">
        {!stored && (
          <Card>
            <TextField
              label="Name"
              placeholder="Cart reminder"
              autoFocus
              value={draft.name}
              onChange={(name) => setDraft({ ...draft, name })}
            />
          </Card>
        )}
        <Source
          isNew={!stored && !isStep}
          isStored={stored !== undefined}
          {...{ purchases, segments, segment, made, preparation, consent, agreed }}
          value={draft}
          onChange={setDraft}
        />
        <Timing isOnEvent={on.kind === 'event'} {...guards} />
        <Frequency name={stored?.name} {...guards} />
        {!orSms && <SplitField value={draft.split} onChange={changeSplit} />}
        <Receiver stored={stored?.receiver} previous={previous} value={draft} onChange={setDraft} />
        <Safety isOnEvent={on.kind === 'event'} {...guards} />
      </div>
      <Card title="What it will do" className="in-view">
        <DraftSummary
          draft={draft}
          only={allOf([narrowing.consent, narrowing.only].filter((term) => term !== ''))}
          kept={stored ?? (draft.sameReceiverAs === undefined ? undefined : previous)}
        />
        {step === 'refused' && <Problems problems={problems} />}
        <div className="row end">
          <LinkButton href={stored ? triggerLink(stored.name) : href(['triggers'])}>Cancel</LinkButton>
          <Button
            variant="primary"
            isDisabled={stored && problems.length === 0 && !alteration(initial, draft)}
            onPress={() => setStep(problems.length > 0 ? 'refused' : 'reviewing')}
          >
            {stored ? 'Review the change' : 'Review and start'}
          </Button>
        </div>
      </Card>
      {step === 'reviewing' && !stored && <ReviewNew {...{ draft, preparation, ignoresConsent }} onClose={close} />}
      {step === 'reviewing' && stored && <ReviewChange stored={stored} before={initial} after={draft} onClose={close} />}
    </div>
  );
}

/** `kept` is the trigger whose receiver it has, unless an address is given. */
function DraftSummary({ draft, only, kept }: { draft: Draft; only: string; kept?: Definition }) {
  const { on, conditions, options, url } = draft;
  const written = on.kind === 'event' ? whereOf(on, conditions) : '';
  // The summary reads the canonical text, which the server gives also for names that only an event has.
  const where = useRemote(written, async (client, signal) => (await checkText(client, written, signal)).text);
  const origin = /^\w+:\/\/(?:[^/?#]*@)?([^/?#]+)/.exec(url.trim())?.[1];
  return (
    <Summary
      on={on.kind === 'event' ? { ...on, where: where.data ?? '' } : on}
      only={only}
      options={options}
      fields={fieldsOf(draft)}
      receiver={origin ?? kept?.receiver ?? ''}
    />
  );
}
