import { useState } from 'react';
import { quoteName, useAccess, useSchema } from '../../api';
import { causes, causesOf, quotaText, readQuota } from '../../mail/guards';
import { GuardSwitch, SendingHours, none } from '../../mail/GuardSwitch';
import { DurationInput, QuotaInput, including, type Editing } from '../../mail/inputs';
import type { Options } from '../../mail/options';
import { unquote } from '../../mail/text';
import { Card, Checkbox, Select, TextField, useNames } from '../../ui';
import { usualRecord } from './record';

type Props = Editing<Options> & { isOnEvent: boolean };

function useEventOptions() {
  const names = useNames();
  return (useSchema().data?.event_types ?? []).map(({ name }) => ({ id: quoteName(name), label: names.event(name) }));
}

/** The guards that say when a message goes out. */
export function Timing({ isOnEvent, ...editing }: Props) {
  const check = isOnEvent
    ? 'The conditions are checked when the wait is over.'
    : 'It is called off if the contact enters or leaves again meanwhile. A new trigger can stop at a purchase too, under “Only for contacts who match”.';
  return (
    <Card title="Timing">
      <GuardSwitch {...editing} guard="after" initial="1h" hint={check}>
        {(wait) => (
          <div className="row">
            Wait <DurationInput label="Wait" {...wait} />
          </div>
        )}
      </GuardSwitch>
      <SendingHours {...editing} />
      <GuardSwitch
        {...editing}
        guard="expires"
        initial="2d"
        hint="A message that could not go out in time is never sent. The wait counts too."
      >
        {(expires) => (
          <div className="row">
            Give up after <DurationInput label="Give up after" {...expires} />
          </div>
        )}
      </GuardSwitch>
    </Card>
  );
}

/** The guards that keep a contact from getting too much.  */
export function Frequency(editing: Editing<Options>) {
  return (
    <Card title="How often">
      <GuardSwitch {...editing} guard="once" initial="TRUE" hint="As for a welcome mail." />
      <GuardSwitch {...editing} guard="every" initial="7d" hint="What this trigger would send sooner is held back.">
        {(every) => (
          <div className="row">
            At least <DurationInput label="Time between messages" {...every} />
          </div>
        )}
      </GuardSwitch>
      <GuardSwitch
        {...editing}
        guard="cap"
        initial="3 PER 7d"
        hint="A frequency cap, or smart sending: it counts the messages of all triggers and campaigns on its channel. What is over it is held back."
      >
        {(cap) => <Cap {...cap} />}
      </GuardSwitch>
    </Card>
  );
}

function Cap(cap: Editing<string>) {
  const quota = readQuota(cap.value);
  const events = useEventOptions().map(({ id, label }) => ({ id, label: `the contact's events “${label}”` }));
  return (
    <>
      <div className="row">
        At most <QuotaInput label="Cap" {...cap} />
      </div>
      <div className="row">
        counting
        <Select
          hideLabel
          label="What the cap counts"
          options={including([{ id: none, label: 'what triggers send on the channel' }, ...events], quota.of)}
          value={quota.of || none}
          onChange={(id) => cap.onChange(quotaText({ ...quota, of: id === none ? '' : id }))}
        />
      </div>
    </>
  );
}

/** The guards against accidents, and the record. */
export function Safety({ isOnEvent, ...editing }: Props) {
  const mayRecord = useAccess().can('ingest') || 'record' in editing.value;
  const byDefault = isOnEvent
    ? 'Otherwise imported and merged events send nothing.'
    : 'For example, to send nothing when a file is imported.';
  return (
    <Card title="Safety and records">
      <GuardSwitch
        {...editing}
        guard="brake"
        initial="1000 PER 1m"
        hint="A brake against a mass mailing by mistake. You then decide what is sent."
      >
        {(brake) => (
          <div className="row">
            Pause at more than <QuotaInput label="Brake" {...brake} />
          </div>
        )}
      </GuardSwitch>
      <GuardSwitch {...editing} guard="rate" initial="100 PER 1m" hint="For a receiver that takes only so many. The others wait.">
        {(rate) => (
          <div className="row">
            At most <QuotaInput label="Speed" {...rate} />
          </div>
        )}
      </GuardSwitch>
      <GuardSwitch {...editing} guard="causes" initial={isOnEvent ? '(write)' : '(write, time)'} hint={byDefault}>
        {(chosen) => <Causes offered={isOnEvent ? ['write', 'load', 'merge'] : Object.keys(causes)} {...chosen} />}
      </GuardSwitch>
      {mayRecord && (
        <GuardSwitch
          {...editing}
          guard="record"
          initial={usualRecord}
          hint="The trigger's results need it. Segments, insights and other triggers can use it too."
        >
          {(record) => <RecordAs {...record} />}
        </GuardSwitch>
      )}
    </Card>
  );
}

function RecordAs({ value, onChange }: Editing<string>) {
  const events = useEventOptions();
  const names = useNames();
  const [isNew, setNew] = useState(false);
  const choose = (id: string) => {
    setNew(id === none);
    onChange(id === none ? '' : id);
  };
  const options = [...(isNew ? events : including(events, value, names.event(unquote(value)))), { id: none, label: 'a new event…' }];
  return (
    <div className="row">
      as <Select hideLabel label="Event to record" options={options} value={isNew ? none : value || null} onChange={choose} />
      {isNew && (
        <TextField
          hideLabel
          label="Name of the new event"
          placeholder="Reminder sent"
          value={unquote(value)}
          onChange={(name) => onChange(name.trim() ? quoteName(name) : '')}
        />
      )}
    </div>
  );
}

function Causes({ offered, value, onChange }: Editing<string> & { offered: string[] }) {
  const chosen = causesOf(value);
  const set = (cause: string, isOn: boolean) => (isOn ? [...chosen, cause] : chosen.filter((other) => other !== cause));
  return (
    <div className="causes">
      {Object.entries(causes)
        .filter(([cause]) => offered.includes(cause) || chosen.includes(cause))
        .map(([cause, words]) => (
          <Checkbox key={cause} isSelected={chosen.includes(cause)} onChange={(isOn) => onChange(`(${set(cause, isOn).join(', ')})`)}>
            {words}
          </Checkbox>
        ))}
    </div>
  );
}
