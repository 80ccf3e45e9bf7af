import { createContext, useContext } from 'react';
import { useAccess } from '../api';
import { useNames, useShowCode, type Names } from '../ui';
import { pathText, type KnownField } from './model/vocabulary';

/** The kinds of conditions that "Add condition" offers beside attributes, events and segments. */
const rareKinds = ['total', 'sequence', 'group', 'rank', 'random', 'response', 'object'] as const;
export type RareKind = (typeof rareKinds)[number];

/** What can be hidden. */
export const parts = ['text', 'sentence', 'count', 'steps', 'undo', ...rareKinds] as const;
export type Part = (typeof parts)[number];

/** What a product that embeds the builder wants it to offer. A list that is absent allows all. */
export interface Fitting {
  attributes?: readonly string[];
  /** Types of events and of objects. */
  events?: readonly string[];
  /** Each is event.property. */
  properties?: readonly string[];
  segments?: readonly string[];
  hide?: readonly Part[];
}

/** It is null in the console. */
export const FittingContext = createContext<Fitting | null>(null);

export interface Allowed {
  field: (field: KnownField) => boolean;
  event: (name: string) => boolean;
  segment: (name: string) => boolean;
  part: (part: Part) => boolean;
}

/** Says what the builder offers. A condition that names something else is still shown. */
export function useAllowed(): Allowed {
  const fitting = useContext(FittingContext);
  const showsCode = useShowCode();
  const access = useAccess();
  const listed = (list: readonly string[] | undefined, name: string) => list?.includes(name) ?? true;
  return {
    field: ({ path, table, personal }) => {
      if (table === 'contacts') return listed(fitting?.attributes, pathText(path)) && (!personal || access.can('personal'));
      return listed(fitting?.properties, pathText(path.length > 1 && path[0] === table ? path : [table, ...path]));
    },
    event: (name) => listed(fitting?.events, name),
    segment: (name) => listed(fitting?.segments, name),
    part: (part) => (fitting ? !fitting.hide?.includes(part) : part !== 'text' || showsCode),
  };
}

export function fieldName(names: Names, { path, table }: Pick<KnownField, 'path' | 'table'>): string {
  if (table === 'contacts') return names.attribute(pathText(path));
  const ofEarlierEvent = path.length > 1 && path[0] === table;
  return ofEarlierEvent
    ? `${names.event(table)}: ${names.property(table, pathText(path.slice(1)))}`
    : names.property(table, pathText(path));
}

/** Returns the function that names a path among some fields. One that is not among them has its name made readable. */
export function useFieldName(fields: KnownField[]): (path: string[]) => string {
  const names = useNames();
  const known = new Map(fields.map((field) => [pathText(field.path), field]));
  return (path) => fieldName(names, known.get(pathText(path)) ?? { path, table: 'contacts' });
}
