// The small controls of which a row makes its sentence. They are given English texts, and translate them.

import { X } from 'lucide-react';
import type { ReactNode } from 'react';
import { Button, useText, visible } from '../../ui';
import type * as draft from '../model/draft';
import { durationUnits } from '../model/functions';
import { isAmount } from '../model/write';
import { member, type Editing } from './context';

export type Choices<Id extends string> = readonly (readonly [id: Id, label: string])[];

interface ChoiceProps<Id extends string> extends Editing<Id> {
  label: string;
  choices: Choices<Id>;
  /** What the chip says, if not the words of the list. */
  words?: string;
  quiet?: boolean;
}

/** One of a few words. The browser's own list lies unseen over the chosen words, so that the chip is as wide as they are. */
export function Choice<Id extends string>({ label, choices, value, onChange, words, quiet }: ChoiceProps<Id>) {
  const t = useText();
  const chosen = choices.find(([id]) => id === value);
  const shown = visible(t(words ?? chosen?.[1] ?? value));
  return (
    <span className={quiet ? 'chip choice-chip quiet' : 'chip choice-chip'}>
      <span aria-hidden>{shown}</span>
      <select aria-label={t(label)} value={value} onChange={(event) => onChange(event.target.value as Id)}>
        {!chosen && <option value={value}>{shown}</option>}
        {choices.map(([id, text]) => (
          <option key={id} value={id}>
            {visible(t(text))}
          </option>
        ))}
      </select>
    </span>
  );
}

interface InputProps extends Editing<string> {
  label: string;
  /** Makes it a field for a number. */
  valid?: (text: string) => boolean;
}

export function Input({ label, value, onChange, valid }: InputProps) {
  const t = useText();
  const wrong = value !== '' && valid?.(value) === false;
  const placeholder = valid ? t('number') : t(label).toLowerCase();
  return (
    <>
      <input
        className="chip value"
        aria-label={t(label)}
        aria-invalid={wrong}
        inputMode={valid && 'decimal'}
        placeholder={placeholder}
        style={{ width: `calc(${Math.min(40, (value || placeholder).length + (valid ? 0 : 2))}ch + 20px)` }}
        value={value}
        onChange={(event) => onChange(valid ? event.target.value.trim() : event.target.value)}
        onFocus={(event) => event.target.select()}
      />
      {wrong && (
        <span className="field-error">
          {t(value.includes(',') ? 'write it without a comma, as 1200.50' : 'not a number that fits here')}
        </span>
      )}
    </>
  );
}

/** A day. What the text had in its place, such as a month or an instant, stays a text. */
export function DayInput({ label, value, onChange }: Editing<string> & { label: string }) {
  const t = useText();
  if (!/^(\d{4}-\d\d-\d\d)?$/.test(value)) return <Input {...{ label, value, onChange }} />;
  return (
    <input
      className="chip value"
      type="date"
      max="9999-12-31"
      aria-label={t(label)}
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

export function DurationInput({ label, ...editing }: Editing<draft.Duration> & { label: string }) {
  const ending = editing.value.amount === '1' ? '' : 's';
  return (
    <>
      <Input label={label} valid={isAmount} {...member(editing, 'amount')} />
      <Choice label={`${label}, unit`} choices={[...durationUnits].map(([id, unit]) => [id, unit + ending])} {...member(editing, 'unit')} />
    </>
  );
}

/** Adds an optional part to a row. */
export function Add({ onPress, children }: { onPress: () => void; children: ReactNode }) {
  const t = useText();
  return (
    <Button variant="link" className="add-part" onPress={onPress}>
      + {typeof children === 'string' ? t(children) : children}
    </Button>
  );
}

export function Remove({ label, onPress }: { label: string; onPress: () => void }) {
  const t = useText();
  return (
    <Button variant="quiet" aria-label={t(label)} onPress={onPress}>
      <X />
    </Button>
  );
}

/** Begins a new line within a row. */
export const Break = () => <span className="break" />;
