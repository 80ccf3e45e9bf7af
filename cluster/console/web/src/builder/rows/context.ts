import { createContext, useContext } from 'react';
import type { Schema } from '../../api';

interface Form {
  schema: Schema;
  /** The ids of the rows that have a hole. */
  unfinished: ReadonlySet<number>;
}

export const FormContext = createContext<Form | null>(null);

export function useForm(): Form {
  const form = useContext(FormContext);
  if (!form) throw new Error('a row needs the Conditions around it');
  return form;
}

/** What every editor of a part of a draft takes. */
export interface Editing<T> {
  value: T;
  onChange: (value: T) => void;
}

/** Returns the value and the onChange for one member of what is edited. */
export function member<T, Key extends keyof T>({ value, onChange }: Editing<T>, key: Key): Editing<T[Key]> {
  return { value: value[key], onChange: (part) => onChange({ ...value, [key]: part }) };
}
