import { useState, type ReactNode } from 'react';
import { quoteName, useAccess, useSchema, useZone } from '../../api';
import { Card, Checkbox, Select, TextField, href, useNames } from '../../ui';
import { usualRecord } from '../campaigns/roles';
import { causes, causesOf, quotaText, readQuota, titles, usualChannel, withOptions, type Guard } from './guards';
import { daytime, isZone } from './hours';
import { HoursInput } from './HoursInput';
import { DurationInput, QuotaInput, including, type Editing } from './inputs';
import { clockOf } from './occasions';
import type { Options } from './stored';
import { unquote } from './text';
import { Uncounted } from './Uncounted';

type Props = Editing<Options> & { isOnEvent: boolean };

/** What cannot stay when a guard is switched on, or off. */
const excluded: Partial<Record<Guard, string>> = { once: 'every', every: 'once' };
const dependent: Partial<Record<Guard, string>> = { hours: 'zone' };

/** The choice of a menu that stands for no name. No quoted name is written so. */
const none = '-';

interface SwitchProps extends Editing<Options> {
  guard: Guard;
  /** The value with which it is switched on. */
  initial: string;
  /** What is switched on with it. */
  along?: Partial<Options>;
  /** What is switched on when it goes. */
  instead?: Partial<Options>;
  hint: string;
  children?: (editing: Editing<string>) => ReactNode;
}

function Switch({ guard, initial, along, instead, hint, children, value: options, onChange }: SwitchProps) {
  const value = options[guard];
  const toggle = (isOn: boolean) => {
    const gone = isOn ? excluded[guard] : dependent[guard];
    onChange(
      withOptions(options, { [guard]: isOn ? initial : undefined, ...(gone && { [gone]: undefined }), ...(isOn ? along : instead) }),
    );
  };
  return (
    <div className="guard" role="group" aria-label={titles[guard]}>
      <Checkbox isSelected={value !== undefined} onChange={toggle}>
        {titles[guard]}
      </Checkbox>
      <p className="description">{hint}</p>
      {value !== undefined && children && (
        <div className="stack">{children({ value, onChange: (text) => onChange({ ...options, [guard]: text }) })}</div>
      )}
    </div>
  );
}

function useEventOptions() {
  const names = useNames();
  return (useSchema().data?.event_types ?? []).map(({ name }) => ({ id: quoteName(name), label: names.event(name) }));
}

/** The guards that say when a message goes out. */
export function Timing({ isOnEvent, ...editing }: Props) {
  const zone = clockOf(useSchema().data);
  const check = isOnEvent
    ? 'The conditions are checked when the wait is over.'
    : 'It is called off if the contact enters or leaves again meanwhile. A new trigger can stop at a purchase too, under “Only for contacts who match”.';
  return (
    <Card title="Timing">
      <Switch {...editing} guard="after" initial="1h" hint={check}>
        {(wait) => (
          <div className="row">
            Wait <DurationInput label="Wait" {...wait} />
          </div>
        )}
      </Switch>
      <Switch
        {...editing}
        guard="hours"
        initial={daytime}
        along={{ zone }}
        hint="Quiet hours: at other times a message waits until the hours begin."
      >
        {(hours) => (
          <>
            <HoursInput {...hours} />
            <Clock {...editing} />
          </>
        )}
      </Switch>
      <Switch {...editing} guard="expires" initial="2d" hint="A message that could not go out in time is never sent. The wait counts too.">
        {(expires) => (
          <div className="row">
            Give up after <DurationInput label="Give up after" {...expires} />
          </div>
        )}
      </Switch>
    </Card>
  );
}

function Clock({ value: options, onChange }: Editing<Options>) {
  const [names, zone, attributes] = [useNames(), useZone(), useSchema().data?.attributes ?? []];
  const offered = attributes
    .filter(isZone)
    .map(({ name }) => ({ id: quoteName(name), label: `the contact's time zone, from “${names.attribute(name)}”` }));
  return (
    <div className="row">
      by the clock of
      <Select
        hideLabel
        label="Time zone"
        options={including([{ id: none, label: zone }, ...offered], options.zone ?? '')}
        value={options.zone ?? none}
        onChange={(id) => onChange(withOptions(options, { zone: id === none ? undefined : id }))}
      />
      {offered.length === 0 && (
        <span className="muted small">
          For each contact's own clock, <a href={href(['data', 'load'])}>load a column “Time zone”</a> with values such as Europe/Paris.
        </span>
      )}
    </div>
  );
}

/** The guards that keep a contact from getting too much. A trigger that campaigns share must be able to send more than once. */
export function Frequency({ name, isShared, ...editing }: Editing<Options> & { name?: string; isShared?: boolean }) {
  return (
    <Card title="How often">
      {!isShared && <Switch {...editing} guard="once" initial="TRUE" hint="As for a welcome mail." />}
      <Switch {...editing} guard="every" initial="7d" hint="What this trigger would send sooner is held back.">
        {(every) => (
          <div className="row">
            At least <DurationInput label="Time between messages" {...every} />
          </div>
        )}
      </Switch>
      <Switch
        {...editing}
        guard="cap"
        initial="3 PER 7d"
        instead={{ channel: editing.value.channel ?? usualChannel }}
        hint="A frequency cap, or smart sending: it counts the messages of all triggers and campaigns. What is over it is held back."
      >
        {(cap) => <Cap {...{ name, cap }} {...editing} />}
      </Switch>
      {editing.value.cap === undefined && (
        <Switch
          {...editing}
          guard="channel"
          initial={usualChannel}
          hint="This trigger sends without a cap, and those with one then send less. Switch it off for a receipt, or for what is no mail."
        />
      )}
    </Card>
  );
}

function Cap({ name, cap, value: options, onChange }: Editing<Options> & { name: string | undefined; cap: Editing<string> }) {
  const quota = readQuota(cap.value);
  const [isTyped, setTyped] = useState(false);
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
        {!quota.of && (
          <TextField
            hideLabel
            label="Channel"
            placeholder="default"
            value={options.channel === usualChannel && !isTyped ? '' : unquote(options.channel ?? '')}
            onChange={(typed) => {
              setTyped(true);
              onChange(withOptions(options, { channel: typed ? quoteName(typed) : undefined }));
            }}
          />
        )}
      </div>
      <Uncounted name={name} options={options} />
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
      <Switch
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
      </Switch>
      <Switch {...editing} guard="rate" initial="100 PER 1m" hint="For a receiver that takes only so many. The others wait.">
        {(rate) => (
          <div className="row">
            At most <QuotaInput label="Speed" {...rate} />
          </div>
        )}
      </Switch>
      <Switch {...editing} guard="causes" initial={isOnEvent ? '(write)' : '(write, time)'} hint={byDefault}>
        {(chosen) => <Causes offered={isOnEvent ? ['write', 'load', 'merge'] : Object.keys(causes)} {...chosen} />}
      </Switch>
      {mayRecord && (
        <Switch
          {...editing}
          guard="record"
          initial={usualRecord}
          hint="The trigger's results need it. Segments, insights and other triggers can use it too."
        >
          {(record) => <RecordAs {...record} />}
        </Switch>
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
