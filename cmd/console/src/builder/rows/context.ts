import { createContext, useContext } from 'react';
import type { Schema } from '../../api';

interface Form {
  schema: Schema;
}

export const FormContext = createContext<Form | null>(null);

/** The ids of the rows that have a hole. They are apart from the form, because each edit changes them, and all controls read the form. */
export const UnfinishedContext = createContext<ReadonlySet<number>>(new Set());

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
