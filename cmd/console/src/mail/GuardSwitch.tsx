import type { ReactNode } from 'react';
import { quoteName, useSchema, useZone } from '../api';
import { Checkbox, Select, href, useNames } from '../ui';
import { titles, type Guard } from './guards';
import { clockOf, daytime, isZone } from './hours';
import { HoursInput } from './HoursInput';
import { including, type Editing } from './inputs';
import { withOptions, type Options } from './options';

/** What cannot stay when a guard is switched on, or off. */
const excluded: Partial<Record<Guard, string>> = { once: 'every', every: 'once' };
const dependent: Partial<Record<Guard, string>> = { hours: 'zone', holdout: 'record_holdout', record: 'record_holdout' };

/** The choice of a menu that stands for no name. No quoted name is written so. */
export const none = '-';

interface SwitchProps extends Editing<Options> {
  guard: Guard;
  /** The value with which it is switched on. */
  initial: string;
  /** What is switched on with it. */
  along?: Partial<Options>;
  hint: string;
  children?: (editing: Editing<string>) => ReactNode;
}

export function GuardSwitch({ guard, initial, along, hint, children, value: options, onChange }: SwitchProps) {
  const value = options[guard];
  const toggle = (isOn: boolean) => {
    const gone = isOn ? excluded[guard] : dependent[guard];
    onChange(withOptions(options, { [guard]: isOn ? initial : undefined, ...(gone && { [gone]: undefined }), ...(isOn && along) }));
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

export function SendingHours(editing: Editing<Options>) {
  const zone = clockOf(useSchema().data);
  return (
    <GuardSwitch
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
    </GuardSwitch>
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
