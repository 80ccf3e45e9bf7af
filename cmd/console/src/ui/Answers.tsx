import { useId } from 'react';
import type { Option } from './fields';
import './answers.css';

interface Props<Id extends string> {
  question: string;
  options: readonly Option<Id>[];
  /** Undefined while the question is open. */
  value: Id | undefined;
  onChange: (id: Id) => void;
}

/** A question whose few answers all stand in sight, each with what it means. */
export function Answers<Id extends string>({ question, options, value, onChange }: Props<Id>) {
  const group = useId();
  return (
    <div className="answers" role="radiogroup" aria-labelledby={group}>
      <span id={group} className="label">
        {question}
      </span>
      {options.map(({ id, label, description }) => (
        <label key={id} className="choice">
          <input type="radio" name={group} checked={id === value} onChange={() => onChange(id)} />
          <span>
            <strong>{label}</strong> <span className="muted small">{description}</span>
          </span>
        </label>
      ))}
    </div>
  );
}
