import { useState } from 'react';
import { useAccess, useRemote, useSchema, useZone } from '../../api';
import { checkText } from '../../builder/check';
import { channelNamed, onlyChannel, useChannels } from '../../mail/channels';
import { millisecondsOf, units } from '../../mail/guards';
import { HoldOutField } from '../../mail/HoldOutField';
import { withOptions, type Options } from '../../mail/options';
import { Problems } from '../../mail/Problems';
import { useRoles, withRole, type EventRole } from '../../mail/roles';
import { conditionOf } from '../../mail/rows';
import { followsChannel, triggerLink, type Definition } from '../../mail/triggers';
import { useUnsaved } from '../../mail/unsaved';
import { Button, Card, Loaded, Page, TextField, formatTime, href, navigate, useRoute } from '../../ui';
import { ChannelField } from './ChannelField';
import { firstConditions, firstGuards, whereOf } from './conditions';
import { alteration, fieldsOf, newDraft, onEvent, problemsOf, type Draft } from './draft';
import { useFieldOffers } from './fields';
import { Frequency, Safety, Timing } from './GuardFields';
import { isAnniversary, useMadeSegments } from './occasions';
import { copyOf, openDraft } from './opening';
import { Receiver } from './Receiver';
import { recordFor, usualHoldOutRecord, usualRecord } from './record';
import { ReviewChange } from './ReviewChange';
import { ReviewNew } from './ReviewNew';
import { isSchedule, onSchedule, problemsOfSchedule, scheduleGuards, usualSchedule } from './schedule';
import { asFallback, preparationOf, useCandidates } from './segments';
import { Source } from './Source';
import { SplitField } from './SplitField';
import { StepFields } from './StepFields';
import { Summary } from './Summary';

const purchasesOf = (roles?: EventRole[]) => withRole(roles, 'bought').map(({ event }) => event);

/** The address may name the segment or the event to start from, or ask for a schedule. */
export function NewTrigger() {
  const { params } = useRoute();
  const [offers, schema, roles] = [useFieldOffers(), useSchema(), useRoles()];
  const mayRecord = useAccess().can('ingest');
  const event = params.get('event');
  const repeats = params.has('repeats');
  const onSegment = { kind: 'segment', segment: params.get('segment') ?? '', direction: 'entered' } as const;
  const on = repeats ? onSchedule(usualSchedule) : event === null ? onSegment : onEvent(event);
  const purchases = purchasesOf(roles.data);
  // Without a record there are no results.
  const options: Options = {
    ...(mayRecord && { record: usualRecord }),
    ...(repeats && scheduleGuards),
    ...firstGuards(on, purchases),
  };
  const conditions = firstConditions(on, purchases);
  return (
    <Page title="New trigger" parent={{ label: 'Triggers', href: href(['triggers']) }}>
      <Loaded remote={roles}>
        {() =>
          schema.data && (
            <Form key={params.toString()} purchases={purchases} initial={{ ...newDraft(on, offers(on).usual), options, conditions }} />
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
  return (
    <Page title={`Edit ${stored.name}`} parent={{ label: 'Triggers', href: href(['triggers']) }}>
      <Loaded remote={opened}>{(draft) => <Form initial={draft} stored={stored} />}</Loaded>
    </Page>
  );
}

export function Duplicate({ original }: { original: Definition }) {
  const purchases = purchasesOf(useRoles().data);
  const opened = useRemote(original.name, async (client, signal) => copyOf(await openDraft(client, original, signal), original));
  return (
    <Page title="New trigger" parent={{ label: original.name, href: triggerLink(original.name) }}>
      <Loaded remote={opened}>{(draft) => <Form initial={draft} previous={original} purchases={purchases} />}</Loaded>
    </Page>
  );
}

const withoutSecrets = (draft: Draft): Draft => ({ ...draft, url: '', headers: draft.headers.map((header) => ({ ...header, value: '' })) });

interface FormProps {
  initial: Draft;
  stored?: Definition;
  /** The trigger that it is a copy of. */
  previous?: Definition;
  purchases?: string[];
}

function Form({ initial, stored, previous, purchases = [] }: FormProps) {
  const [candidates, channels] = [useCandidates(), useChannels()];
  const segments = candidates.data ?? [];
  const { value: typed, onChange: setDraft, forget } = useUnsaved(stored?.version ?? '', initial, withoutSecrets);
  const isDecided = typed.isUnchecked || channelNamed(channels.data, typed.options.channel) !== undefined || !channels.data;
  const draft = {
    ...typed,
    options: withOptions(typed.options, {
      ...(!isDecided && { channel: onlyChannel(channels.data) }),
      ...(!stored && typed.options.record === usualRecord && { record: recordFor(typed.on, segments) }),
    }),
  };
  const channel = channelNamed(channels.data, draft.options.channel);
  const ownReceiver = stored && !followsChannel(stored) ? stored.receiver : undefined;
  const [step, setStep] = useState<'editing' | 'refused' | 'reviewing'>('editing');
  const { on } = draft;
  const made = useMadeSegments(draft.options, channel, purchases, on.kind === 'segment' ? on.schedule : undefined);
  const today = formatTime(new Date().toISOString(), useZone()).slice(0, 10);
  const segment = on.kind === 'segment' ? (on.made ? made[on.made] : segments).find(({ name }) => name === on.segment) : undefined;
  // Who stops matching would leave the narrower segment, so it fits only a trigger for entering.
  const canNarrow = !stored && segment !== undefined && on.kind === 'segment' && on.direction === 'entered';
  const { ofContact, outOfReachOf } = draft.conditions;
  const only = [conditionOf(ofContact), outOfReachOf && `NOT REACHABLE BY ${outOfReachOf}`].filter(Boolean).join(' AND ');
  const source = segment && outOfReachOf && channel ? asFallback(segment, segments, outOfReachOf, channel.name) : segment;
  const preparation = source && preparationOf(source, segments, only);
  const lastWaitMs = draft.steps.reduce((sum, { after }) => sum + millisecondsOf(after), millisecondsOf(draft.options.after ?? '0s'));
  const outlastsDay = segment && isAnniversary(segment.condition) && lastWaitMs >= units.d.ms;
  const problems = [
    ...problemsOf(draft, !ownReceiver && !channel?.receiver),
    ...(channel || draft.isUnchecked ? [] : ['Choose the channel, which says who may be reached.']),
    ...(outlastsDay ? ['It is called off when the day is over. Wait less than a day.'] : []),
    ...(on.kind === 'segment' && segment && isSchedule(segment.condition)
      ? problemsOfSchedule(on, { ...draft.options, after: `${lastWaitMs}ms` }, today)
      : []),
  ];
  const guards = { value: draft.options, onChange: (options: Options) => setDraft({ ...draft, options }) };
  const offers = useFieldOffers();
  // Beside the version, the server no longer sends by itself what it does without any field.
  const changeSplit = (split: Draft['split']) =>
    setDraft({ ...draft, split, fields: draft.fields.length > 0 ? draft.fields : offers(on).implied });
  const leave = (to: string) => {
    forget();
    navigate(to, { replace: true });
  };
  const review = { onSaved: () => leave(triggerLink(draft.name.trim())), onClose: () => setStep('editing') };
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
        <Source isNew={!stored} {...{ purchases, segments, segment, made, preparation, canNarrow }} value={draft} onChange={setDraft} />
        <Timing isOnEvent={on.kind === 'event'} {...guards} />
        <StepFields first={channel} value={draft.steps} onChange={(steps) => setDraft({ ...draft, steps })} />
        <Receiver stored={ownReceiver} ofChannel={channel?.receiver} previous={previous} value={draft} onChange={setDraft}>
          <ChannelField canNarrow={canNarrow || (!stored && on.kind === 'event')} value={draft} onChange={setDraft} />
        </Receiver>
        <details className="request" open={stored !== undefined}>
          <summary>How often, hold-out, A/B test and safety</summary>
          <div className="stack">
            <Frequency {...guards} />
            <Card>
              <HoldOutField along={{ record_holdout: draft.options.record && usualHoldOutRecord }} {...guards} />
            </Card>
            <SplitField value={draft.split} onChange={changeSplit} />
            <Safety isOnEvent={on.kind === 'event'} {...guards} />
          </div>
        </details>
      </div>
      <Card title="What it will do" className="in-view">
        <DraftSummary draft={draft} only={only} kept={ownReceiver ?? (draft.sameReceiverAs === undefined ? channel : previous)?.receiver} />
        <Loaded<unknown> remote={candidates.error ? candidates : channels}>{() => null}</Loaded>
        {step === 'refused' && <Problems problems={problems} />}
        <div className="row end">
          <Button onPress={() => leave(stored ? triggerLink(stored.name) : href(['triggers']))}>Discard</Button>
          <Button
            variant="primary"
            isDisabled={!candidates.data || !channels.data || (stored && problems.length === 0 && !alteration(initial, draft))}
            onPress={() => setStep(problems.length > 0 ? 'refused' : 'reviewing')}
          >
            {stored ? 'Review the change' : 'Review and start'}
          </Button>
        </div>
      </Card>
      {step === 'reviewing' && !stored && <ReviewNew {...{ draft, preparation }} ignoresConsent={!channel} {...review} />}
      {step === 'reviewing' && stored && <ReviewChange stored={stored} before={initial} after={draft} {...review} />}
    </div>
  );
}

/** `kept` is the receiver that it has, unless an address is given. */
function DraftSummary({ draft, only, kept }: { draft: Draft; only: string; kept?: string }) {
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
      receiver={origin ?? kept ?? ''}
      steps={draft.steps}
    />
  );
}
