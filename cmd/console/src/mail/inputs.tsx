// The small controls of the editor. Each edits the text that a statement has, and lets nothing into it but what its place allows.
import { X } from 'lucide-react';
import type { ReactNode } from 'react';
import { Button, Plain, Select, TextField, type Option } from '../ui';
import { Code } from './Code';
import { quotaText, readDuration, readQuota, units, type Duration } from './guards';

export interface Editing<T> {
  value: T;
  onChange: (value: T) => void;
}

export function NumberInput({ label, value, onChange }: Editing<string> & { label: string }) {
  return (
    <TextField
      hideLabel
      label={label}
      className="amount"
      inputMode="decimal"
      value={value}
      onChange={(typed) => /^[\d.]*$/.test(typed) && onChange(typed)}
    />
  );
}

export function DurationInput({ label, value, onChange }: Editing<string> & { label: string }) {
  const { amount, unit }: Duration = readDuration(value) ?? { amount: '', unit: 'h' };
  const offered = Object.entries(units).filter(([id]) => id !== 'ms' || id === unit);
  return (
    <>
      <NumberInput label={label} value={amount} onChange={(typed) => onChange(typed + unit)} />
      <Select
        hideLabel
        label={`Unit of ${label}`}
        options={offered.map(([id, { word }]) => ({ id, label: `${word}s` }))}
        value={unit}
        onChange={(id) => onChange(amount + id)}
      />
    </>
  );
}

export function QuotaInput({ label, value, onChange }: Editing<string> & { label: string }) {
  const quota = readQuota(value);
  return (
    <>
      {/^\d*$/.test(quota.count) ? (
        <TextField
          hideLabel
          label={label}
          className="amount"
          inputMode="numeric"
          value={quota.count}
          onChange={(typed) => /^[\d,]*$/.test(typed) && onChange(quotaText({ ...quota, count: typed.replaceAll(',', '') }))}
        />
      ) : (
        <Code text={quota.count} instead="each contact’s own number of" />
      )}
      messages in
      <DurationInput label={`${label}: period`} value={quota.per} onChange={(per) => onChange(quotaText({ ...quota, per }))} />
    </>
  );
}

export function RemoveButton({ what, onPress }: { what: string; onPress: () => void }) {
  return (
    <Button variant="quiet" aria-label={`Remove ${what}`} onPress={onPress}>
      <X />
    </Button>
  );
}

interface SeveralProps extends Editing<string[]> {
  /** Also what the menu says. */
  label: string;
  options: Option[];
  /** Shows a value that is not among the options. */
  other?: (id: string) => ReactNode;
}

/** Picks any number of options. */
export function Several({ label, options, other = (id) => <Plain>{id}</Plain>, value, onChange }: SeveralProps) {
  return (
    <div className="row">
      {value.map((id) => {
        const known = options.find((option) => option.id === id);
        return (
          <span key={id} className="picked">
            {known ? <Plain>{known.label}</Plain> : other(id)}
            <RemoveButton what={known?.label ?? id} onPress={() => onChange(value.filter((kept) => kept !== id))} />
          </span>
        );
      })}
      <Select
        hideLabel
        label={label}
        placeholder={`${label}…`}
        options={options.filter(({ id }) => !value.includes(id))}
        isDisabled={options.length === 0}
        value={null}
        onChange={(id) => onChange([...value, id])}
      />
    </div>
  );
}

/** Adds what is stored to the options if they lack it, so that a menu never shows another value than the trigger has. */
export function including(options: Option[], id: string, label: string = id): Option[] {
  return id === '' || options.some((option) => option.id === id) ? options : [...options, { id, label }];
}
