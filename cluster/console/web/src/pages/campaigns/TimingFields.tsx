import { useAccess, useZone } from '../../api';
import { Checkbox, Select, TextField, formatTime, useNames } from '../../ui';
import { isZone } from '../triggers/hours';
import { including, type Editing } from '../triggers/inputs';
import { isCountry } from './countries';
import type { Assignment } from './roles';
import { daysOfHabit, isSpread, needsTime, type Timing } from './timing';

/** An instant in a zone, written as the field's value. */
export const minuteIn = (instant: string, zone: string): string => formatTime(instant, zone).replace(' ', 'T').slice(0, 16);

export const nowIn = (zone: string): string => minuteIn(new Date().toISOString(), zone);

const lateRules = [
  { id: 'next day', label: 'at that time on the next day' },
  { id: 'at once', label: 'at once' },
] as const;

/** A menu's id for the base's zone. */
const ofBase = '-';

interface Props extends Editing<Timing> {
  assignment: Assignment;
  /** A list that is exported has one time for all. */
  isOneTime?: boolean;
}

export function TimingFields({ assignment, isOneTime = false, value: timing, onChange }: Props) {
  const [zone, names, mayUsePersonal] = [useZone(), useNames(), useAccess().can('personal')];
  const { kind } = timing;
  const set = (changes: Partial<Timing>) => onChange({ ...timing, ...changes });
  const clocks = assignment.schema.attributes
    .filter(({ type, personal }) => type === 'TEXT' && (mayUsePersonal || !personal))
    .filter((attribute) => isZone(attribute) || isCountry(attribute.name))
    .toSorted((a, b) => Number(isCountry(a.name)) - Number(isCountry(b.name)))
    .map(({ name }) => ({ id: name, label: names.attribute(name) }));
  const kinds: { id: Timing['kind']; label: string; description?: string }[] = [
    { id: 'now', label: 'Now' },
    { id: 'at', label: 'At a later time' },
    { id: 'local', label: 'In each recipient’s time zone', description: 'Such as 9:00 on everybody’s own clock' },
    ...(assignment.roles.opened.length > 0
      ? [{ id: 'best' as const, label: 'In each recipient’s best hour', description: 'The hour in which they usually open mail' }]
      : []),
    { id: 'batches', label: 'Gradually, in batches', description: 'A random part at a time' },
  ];
  const [there, here] = [zone, Intl.DateTimeFormat().resolvedOptions().timeZone].map((one) => nowIn(one).slice(11, 16));
  const zones = Intl.supportedValuesOf('timeZone').flatMap((id) => (id === zone || !id.includes('/') ? [] : { id, label: id }));
  return (
    <>
      <div className="row fields">
        <Select
          label="Send"
          options={kinds.filter(({ id }) => !isOneTime || !isSpread({ ...timing, kind: id }))}
          value={kind}
          onChange={(chosen) => set({ kind: chosen, clock: timing.clock || (clocks[0]?.id ?? '') })}
        />
        {needsTime(timing) && (
          <TextField
            label={kind === 'local' ? 'Day and time (on their clock)' : `Day and time${kind === 'at' ? '' : ' to begin'} (${zone})`}
            type="datetime-local"
            description={kind === 'local' || there === here ? undefined : `It is ${there} there now, and ${here} on your clock.`}
            value={timing.time}
            onChange={(time) => set({ time })}
          />
        )}
      </div>
      {kind === 'local' && clocks.length === 0 && (
        <p className="muted">No attribute has the contacts’ time zones. Load a column “Time zone” with values such as Europe/Paris.</p>
      )}
      {kind === 'local' && clocks.length > 0 && (
        <div className="row fields">
          <Select label="Take their time zone from" options={clocks} value={timing.clock || null} onChange={(clock) => set({ clock })} />
          <Select
            label="Without one, use"
            options={including([{ id: ofBase, label: zone }, ...zones], timing.fallback)}
            value={timing.fallback || ofBase}
            onChange={(id) => set({ fallback: id === ofBase ? '' : id })}
          />
          <Select label="Where the time has passed, send" options={lateRules} value={timing.late} onChange={(late) => set({ late })} />
        </div>
      )}
      {kind === 'local' && isCountry(timing.clock) && (
        <p className="muted small">
          It reads the codes of the larger countries, such as DE. One with several zones counts as that of most of its people, so the US as
          New York.
        </p>
      )}
      {kind === 'best' && (
        <p className="muted small">
          Within 24 hours from then, each gets it in the hour in which they have opened most mail in the last {daysOfHabit} days.
        </p>
      )}
      {kind === 'batches' && (
        <Checkbox isSelected={timing.beginsNow} onChange={(beginsNow) => set({ beginsNow })}>
          Send the first batch at once
        </Checkbox>
      )}
      {kind === 'batches' && (
        <div className="row fields">
          <TextField label="Number of batches" inputMode="numeric" value={timing.batches} onChange={(batches) => set({ batches })} />
          <TextField
            label="Hours between batches"
            description="0.25 is 15 minutes, and 0.5 is 30."
            inputMode="decimal"
            value={timing.hoursApart}
            onChange={(hoursApart) => set({ hoursApart })}
          />
        </div>
      )}
    </>
  );
}
