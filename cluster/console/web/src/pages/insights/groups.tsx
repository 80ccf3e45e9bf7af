// The two groups of an experiment, each as a condition.
import type { ReactNode } from 'react';
import { quoteName, quoteText, useQuery, type Remote } from '../../api';
import type { Option } from '../../ui';
import { named, nothing, splitting, useChoice, type InsightProps } from './form';

export interface Group extends Option {
  condition: string;
}

/** A way to tell groups apart. Its groups are known, or are the most frequent values of a column. */
interface Way extends Option {
  groups?: Group[];
  values?: { column: string; table: string; condition: (comparison: string) => string };
}

const maxValues = 50;
const variantNames = /variant|experiment|^(arm|ab|(test|control)_?group)$/i;
const controlNames = /control|held_?out|holdout|^a$/i;

function ways({ events, attributes, segments }: InsightProps, window: string): [Way, ...Way[]] {
  const did = events.map(({ name }) => ({ id: name, label: name, condition: `DID ${quoteName(name)}${window}` }));
  const ofAttributes = splitting(attributes).map(({ name }) => ({
    id: `contact.${quoteName(name)}`,
    label: name,
    values: { column: quoteName(name), table: 'contacts', condition: (comparison: string) => comparison },
  }));
  const ofProperties = events.flatMap((event) =>
    splitting(event.properties).map(({ name }) => {
      const [table, column] = [quoteName(event.name), quoteName(name)];
      const condition = (comparison: string) => `DID ${table}[${comparison}]${window}`;
      return { id: `${table}.${column}`, label: `${name} of ${event.name}`, values: { column, table, condition } };
    }),
  );
  return [
    { id: 'events', label: 'An event', groups: did },
    { id: 'segments', label: 'A segment', groups: segments.map((segment) => ({ ...segment, condition: `IN SEGMENT ${segment.id}` })) },
    ...ofAttributes,
    ...ofProperties,
  ];
}

function useGroupsOf({ groups, values }: Way): { groups: Group[]; asked: Remote<unknown> } {
  const asked = useQuery(
    values
      ? `SELECT ${values.column}, count(*) FROM ${values.table} WHERE ${values.column} IS NOT NULL GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${maxValues}`
      : null,
  );
  if (!values || asked.pending) return { groups: groups ?? [], asked };
  const found = (asked.data?.rows ?? []).map(([value]) => {
    const literal = typeof value === 'boolean' ? String(value).toUpperCase() : quoteText(String(value));
    return { id: literal, label: String(value), condition: values.condition(`${values.column} = ${literal}`) };
  });
  return { groups: found, asked };
}

/** `pair` is the control and the variant, once there are two groups. `asked` is the request for the values. */
export function useGroups(props: InsightProps, window: string): { pair?: [Group, Group]; asked: Remote<unknown>; fields: ReactNode[] } {
  const all = ways(props, window);
  const hasControlEvent = named(props.events, controlNames) !== undefined;
  const usual = all.find(({ values }) => values && variantNames.test(values.column)) ?? (hasControlEvent ? all[0] : all[2]);
  const [way, wayField] = useChoice('by', 'Groups differ in', all, usual?.id);
  const { groups, asked } = useGroupsOf(way);
  const none = { ...nothing, condition: '' };

  const [first = none, ...others] = groups;
  const [control, controlField] = useChoice(
    'control',
    'Control',
    [first, ...others],
    groups.find(({ label }) => controlNames.test(label))?.id,
  );
  const [second = none, ...rest] = groups.filter((group) => group !== control);
  const [variant, variantField] = useChoice('variant', 'Variant', [second, ...rest], groups.find(({ label }) => /sent/i.test(label))?.id);
  return { pair: variant === none ? undefined : [control, variant], asked, fields: [wayField, controlField, variantField] };
}
