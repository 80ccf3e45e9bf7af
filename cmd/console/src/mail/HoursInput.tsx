import { Button, Select } from '../ui';
import { hoursText, readHours, weekdays, type Span } from './hours';
import { including, RemoveButton, type Editing } from './inputs';

const halfHours = Array.from({ length: 49 }, (_, i) => `${String(Math.floor(i / 2)).padStart(2, '0')}:${i % 2 ? '30' : '00'}`);
const times = halfHours.map((id) => ({ id, label: id }));

export function HoursInput({ value, onChange }: Editing<string>) {
  const spans = readHours(value);
  const set = (next: Span[]) => onChange(hoursText(next));
  return (
    <>
      {spans.map((span, i) => (
        <div key={i} className="row" role="group" aria-label={`Hours ${i + 1}`}>
          <SpanInput value={span} onChange={(changed) => set(spans.with(i, changed))} />
          {spans.length > 1 && <RemoveButton what="these hours" onPress={() => set(spans.toSpliced(i, 1))} />}
        </div>
      ))}
      <div className="row">
        <Button variant="link" onPress={() => set([...spans, { days: ['Sat', 'Sun'], from: '10:00', to: '14:00' }])}>
          Add other hours
        </Button>
      </div>
    </>
  );
}

/** At least one day stays chosen. */
export function DaysInput({ value: days, onChange }: Editing<string[]>) {
  const toggle = (day: string) => {
    const next = days.includes(day) ? days.filter((other) => other !== day) : [...days, day];
    if (next.length > 0) onChange(next);
  };
  return (
    <span className="weekdays">
      {weekdays.map((day) => (
        <Button key={day} aria-pressed={days.includes(day)} onPress={() => toggle(day)}>
          {day}
        </Button>
      ))}
    </span>
  );
}

function SpanInput({ value, onChange }: Editing<Span>) {
  const { days, from, to } = value;
  return (
    <>
      <DaysInput value={days} onChange={(chosen) => onChange({ ...value, days: chosen })} />
      <Select
        hideLabel
        label="From"
        options={including(times.slice(0, -1), from)}
        value={from}
        onChange={(from) => onChange({ ...value, from })}
      />
      to
      <Select hideLabel label="Until" options={including(times.slice(1), to)} value={to} onChange={(to) => onChange({ ...value, to })} />
    </>
  );
}
