import { useState } from 'react';
import { quoteName, useSchema } from '../../api';
import { Code } from '../../mail/Code';
import { ConditionRows } from '../../mail/ConditionRows';
import { readDuration } from '../../mail/guards';
import { clockOf, daytime } from '../../mail/hours';
import { DurationInput, RemoveButton, Several, including, type Editing } from '../../mail/inputs';
import { withOptions, type Options } from '../../mail/options';
import type { Made, OnEvent } from '../../mail/triggers';
import { Card, CodeOnly, Notice, Plain, Select, Sentence, TextField, useNames } from '../../ui';
import { firstConditions, firstGuards, noConditions, type Conditions } from './conditions';
import { onEvent, type Draft } from './draft';
import { useFieldOffers } from './fields';
import { birthdaysOf } from './occasions';
import { usualRecord } from './record';
import { onSchedule, scheduleGuards, usualSchedule } from './schedule';
import { ScheduleFields } from './ScheduleFields';
import type { Candidate, Preparation } from './segments';

const occasions = [
  { id: 'entered', label: 'enters a segment' },
  { id: 'left', label: 'leaves a segment' },
  { id: 'both', label: 'enters or leaves a segment' },
  { id: 'signUp', label: 'signs up or is new' },
  { id: 'anniversary', label: 'has a birthday or anniversary' },
  { id: 'schedule', label: 'is due on a schedule', description: 'A mailing that repeats, such as every Monday' },
  { id: 'event', label: 'does something (an event)' },
] as const;

interface Props extends Editing<Draft> {
  /** A stored trigger stays on its segment or its event type. */
  isNew: boolean;
  /** It is on a segment, of which a narrower one can be made. */
  canNarrow: boolean;
  /** The event types that are a purchase. */
  purchases: string[];
  segments: Candidate[];
  /** What the chosen segment's name stands for. */
  segment: Candidate | undefined;
  made: Record<Made, Candidate[]>;
  preparation: Preparation | undefined;
}

const defaultOf = ([first]: Candidate[]) => (first && !first.isOtherDate ? first.name : '');

/** What fires a trigger. */
export function Source(props: Props) {
  const { isNew, canNarrow, purchases, segments, segment, made, preparation, value: draft, onChange } = props;
  const [names, offers, schema] = [useNames(), useFieldOffers(), useSchema().data];
  const { on } = draft;
  const [preset, setPreset] = useState<Partial<Options>>(firstGuards(on, purchases));
  const [replaced, setReplaced] = useState<Partial<Options>>(Object.fromEntries(Object.keys(preset).map((name) => [name, undefined])));
  // The guards that an occasion has set go with it, unless the user has changed them.
  const isUntouched = Object.entries(preset).every(([name, value]) => name === 'causes' || draft.options[name] === value);
  const own = isUntouched ? withOptions(draft.options, replaced) : draft.options;
  const guardsOf: Record<Made, Partial<Options>> = {
    // The day begins at midnight, when nobody wants a message.
    anniversary: { once: undefined, ...(!own.hours && { hours: daytime, zone: clockOf(schema) }) },
    schedule: { once: undefined, hours: undefined, zone: undefined, ...scheduleGuards },
    // The customers of an imported file are new here, but have not signed up.
    signUp: { once: 'TRUE', every: undefined, causes: '(write, time, merge)' },
  };
  // Fields, conditions and causes are about one source, and would mean something else for another.
  const startOver = (next: Draft['on'], guards = own.once || own.every ? {} : firstGuards(next, purchases)) => {
    const options = withOptions(own, { causes: undefined, ...guards });
    setPreset(guards);
    setReplaced(Object.fromEntries(Object.keys(guards).map((name) => [name, own[name]])));
    change({ ...draft, on: next, options, fields: offers(next).usual, conditions: firstConditions(next, purchases) });
  };
  // The usual record was not asked for, so it goes where the server would refuse it.
  const change = (next: Draft) => {
    const sendsBoth = next.on.kind === 'segment' && next.on.direction === 'both';
    const options = withOptions(next.options, {
      ...(sendsBoth && next.options.record === usualRecord && { record: undefined }),
    });
    onChange({ ...next, options });
  };
  const choose = (id: (typeof occasions)[number]['id']) => {
    if (id === 'event') startOver(onEvent(''));
    else if (id === 'schedule') startOver(onSchedule(usualSchedule), guardsOf.schedule);
    else if (id === 'anniversary' || id === 'signUp')
      startOver({ kind: 'segment', segment: defaultOf(made[id]), direction: 'entered', made: id }, guardsOf[id]);
    else if (on.kind === 'segment' && !on.made) change({ ...draft, on: { ...on, direction: id }, conditions: noConditions() });
    else startOver({ kind: 'segment', segment: '', direction: id });
  };
  // Events of one instant do not call each other off, so a pause between messages must keep them to one.
  const changeConditions = (conditions: Conditions) => {
    const stopsAtRepeat = ({ unless }: Conditions) => on.kind === 'event' && unless.includes(on.event);
    const needsPause = stopsAtRepeat(conditions) && !stopsAtRepeat(draft.conditions) && !draft.options.once;
    onChange({ ...draft, conditions, options: needsPause ? { every: '1m', ...draft.options } : draft.options });
  };
  const occasion = on.kind === 'event' ? 'event' : (on.made ?? on.direction);
  const isOffered = (id: string) =>
    id === 'anniversary' || id === 'signUp' || id === 'schedule'
      ? isNew && made[id].length > 0
      : isNew || (id === 'event') === (on.kind === 'event');
  return (
    <Card title="When">
      <div className="row fields">
        <Select
          label="When a contact"
          options={occasions.filter(({ id }) => isOffered(id))}
          value={occasion}
          onChange={(id) => id !== occasion && choose(id)}
        />
        {on.kind === 'segment' && !on.schedule && (
          <Select
            label={on.made ? 'Going by' : 'Segment'}
            isDisabled={!isNew}
            options={(on.made ? made[on.made] : segments).map(({ name }) => ({ id: name, label: name }))}
            value={on.segment || null}
            onChange={(segment) => onChange({ ...draft, on: { ...on, segment } })}
          />
        )}
        {on.kind === 'event' && (
          <Select
            label="Event"
            isDisabled={!isNew}
            options={(schema?.event_types ?? []).map(({ name }) => ({ id: name, label: names.event(name) }))}
            value={on.event || null}
            onChange={(event) => event !== on.event && startOver(onEvent(event))}
          />
        )}
      </div>
      {isNew && occasion === 'anniversary' && birthdaysOf(schema).length === 0 && (
        <Notice>No date here is called a birthday. To import birthdays such as 03/15 as dates, give their format, MM/DD.</Notice>
      )}
      {on.kind === 'segment' && on.schedule && (
        <ScheduleFields value={on.schedule} onChange={(schedule) => onChange({ ...draft, on: onSchedule(schedule) })} />
      )}
      {segment && segment.kind !== 'static' && (
        <p className="muted">{segment.words ? <Plain>{segment.words}</Plain> : <Sentence condition={segment.condition} />}</p>
      )}
      {canNarrow && (
        <ConditionRows
          label="Only for contacts who match"
          value={draft.conditions.ofContact}
          onChange={(ofContact) => onChange({ ...draft, conditions: { ...draft.conditions, ofContact } })}
        />
      )}
      {on.kind === 'event' && on.event !== '' && (
        <>
          <Due value={on} onChange={(changed) => onChange({ ...draft, on: changed })} />
          <EventConditions event={on.event} value={draft.conditions} onChange={changeConditions} />
          {draft.conditions.unless.length > 0 && !draft.options.after && !on.due && (
            <Notice>It goes out at once, so there is no time to call it off. Switch on “Wait before sending” below.</Notice>
          )}
        </>
      )}
      {preparation && (
        <Notice>
          <Plain>{preparation.words}</Plain>
        </Notice>
      )}
    </Card>
  );
}

const atOnce = '-';

function Due({ value: on, onChange }: Editing<OnEvent>) {
  const [names, types] = [useNames(), useSchema().data?.event_types ?? []];
  if (readDuration(on.due)) {
    return (
      <div className="row">
        It is due <DurationInput label="Due after" value={on.due} onChange={(due) => onChange({ ...on, due })} /> after the event
      </div>
    );
  }
  const times = (types.find(({ name }) => name === on.event)?.properties ?? [])
    .filter(({ type }) => type === 'TIMESTAMP')
    .map(({ name }) => ({ id: quoteName(name), label: `at the time in “${names.property(on.event, name)}”` }));
  const options = including([{ id: atOnce, label: 'when the event happens' }, ...times], on.due);
  if (options.length === 1) return null;
  return (
    <div className="row">
      It is due
      <Select
        hideLabel
        label="Due"
        options={options}
        value={on.due || atOnce}
        onChange={(id) => onChange({ ...on, due: id === atOnce ? '' : id })}
      />
    </div>
  );
}

function EventConditions({ event, value, onChange }: Editing<Conditions> & { event: string }) {
  const [names, types] = [useNames(), useSchema().data?.event_types ?? []];
  const stoppers = types.map(({ name }) => ({ id: name, label: name === event ? 'The same again' : names.event(name) }));
  return (
    <>
      <div className="field" role="group" aria-label="Called off by">
        <span className="label">Call it off if, since that event, the contact did</span>
        <Several label="Add an event" options={stoppers} value={value.unless} onChange={(unless) => onChange({ ...value, unless })} />
        {value.unless.includes(event) && (
          <span className="description">The same is a later event of this kind that has the properties below.</span>
        )}
      </div>
      <ConditionRows
        label="Only for events with"
        event={event}
        value={value.ofEvent}
        onChange={(ofEvent) => onChange({ ...value, ofEvent })}
      />
      <ConditionRows
        label="Only for contacts who match"
        value={value.ofContact}
        onChange={(ofContact) => onChange({ ...value, ofContact })}
      />
      {value.other.map((term, i) => (
        <div key={i} className="field">
          <div className="row">
            <span className="label">Also required</span>
            <Code text={term} instead="a condition that was written as code" />
            <RemoveButton what="this requirement" onPress={() => onChange({ ...value, other: value.other.toSpliced(i, 1) })} />
          </div>
          <CodeOnly>
            <TextField
              hideLabel
              label="Requirement as text"
              value={term}
              onChange={(text) => onChange({ ...value, other: value.other.with(i, text) })}
            />
          </CodeOnly>
        </div>
      ))}
    </>
  );
}
