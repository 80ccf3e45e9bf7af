import { DaysInput } from '../../mail/HoursInput';
import type { Editing } from '../../mail/inputs';
import type { Schedule } from '../../mail/triggers';
import { Select, TextField } from '../../ui';
import { hourWords } from './schedule';

const hours = Array.from({ length: 24 }, (_, hour) => ({ id: String(hour), label: hourWords(hour) }));

export function ScheduleFields({ value, onChange }: Editing<Schedule>) {
  return (
    <>
      <div className="field" role="group" aria-label="On these days">
        <span className="label">On these days</span>
        <DaysInput value={value.days} onChange={(days) => onChange({ ...value, days })} />
      </div>
      <div className="row fields">
        <Select label="Hour" options={hours} value={String(value.hour)} onChange={(hour) => onChange({ ...value, hour: Number(hour) })} />
        <TextField label="Last day (optional)" type="date" value={value.lastDay} onChange={(lastDay) => onChange({ ...value, lastDay })} />
      </div>
    </>
  );
}
