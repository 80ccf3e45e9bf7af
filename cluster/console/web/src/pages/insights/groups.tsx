// The two groups of an experiment, each as a condition.
import type { ReactNode } from 'react';
import { quoteName, quoteText, useQuery, type Remote } from '../../api';
import type { Option } from '../../ui';
import { named, nothing, splitting, useChoice, type EventType, type InsightProps } from './form';

export interface Group extends Option {
  condition: string;
  /** The events that put a contact into the group, if events do. */
  selector?: string;
  /** The name of the segment that it is, if it is one. */
  segment?: string;
}

/** A way to tell groups apart. Its groups are known, or are the most frequent values of a column. */
interface Way extends Option {
  groups?: Group[];
  values?: Values;
}

interface Values {
  column: string;
  /** Without it the column is an attribute. */
  event?: string;
}

const maxValues = 50;
const variantNames = /variant|experiment|^(arm|ab|(test|control)_?group)$/i;
const campaignNames = /campaign|experiment|newsletter/i;
export const controlNames = /control|held_?out|holdout|^a$/i;

const ofEvents = (selector: string, window: string) => ({ selector, condition: `DID ${selector}${window}` });

function ways({ events, attributes, segments }: InsightProps, window: string): [Way, ...Way[]] {
  const did = events.map(({ name }) => ({ id: name, label: name, ...ofEvents(quoteName(name), window) }));
  const ofAttributes = splitting(attributes).map(({ name }) => ({
    id: `contact.${quoteName(name)}`,
    label: name,
    values: { column: quoteName(name) },
  }));
  const ofProperties = events.flatMap((event) =>
    splitting(event.properties).map(({ name }) => {
      const [table, column] = [quoteName(event.name), quoteName(name)];
      return { id: `${table}.${column}`, label: `${name} of ${event.name}`, values: { column, event: table } };
    }),
  );
  return [
    { id: 'events', label: 'An event', groups: did },
    {
      id: 'segments',
      label: 'A segment',
      groups: segments.map((segment) => ({ ...segment, segment: segment.label, condition: `IN SEGMENT ${segment.id}` })),
    },
    ...ofAttributes,
    ...ofProperties,
  ];
}

/** The most frequent values of a column, each with the comparison that finds it. Those of a property are of the period. */
function useValues(values: Values | undefined, window: string): { found: (Option & { comparison: string })[]; asked: Remote<unknown> } {
  const { column, event } = values ?? {};
  const inPeriod = event && window ? ` AND time${window}` : '';
  const asked = useQuery(
    values
      ? `SELECT ${column}, count(*) FROM ${event ?? 'contacts'} WHERE ${column} IS NOT NULL${inPeriod} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${maxValues}`
      : null,
  );
  const found = (asked.pending ? [] : (asked.data?.rows ?? [])).map(([value]) => {
    const literal = typeof value === 'boolean' ? String(value).toUpperCase() : quoteText(String(value));
    return { id: literal, label: String(value), comparison: `${column} = ${literal}` };
  });
  return { found, asked };
}

function useGroupsOf({ groups, values }: Way, window: string): { groups: Group[]; asked: Remote<unknown> } {
  const { found, asked } = useValues(values, window);
  const ofValues = found.map(({ comparison, ...option }) => ({
    ...option,
    ...(values?.event ? ofEvents(`${values.event}[${comparison}]`, window) : { condition: comparison }),
  }));
  return { groups: groups ?? ofValues, asked };
}

/**
 * Narrows two types of events to one campaign, if both have such a property. A hold-out is drawn for one campaign: against the mails of
 * all campaigns it would stand for other contacts at other times.
 */
function useCampaign(events: readonly EventType[], pair: [Group, Group] | undefined, window: string): Chosen {
  const [control, variant] = (pair ?? []).map(({ id }) => events.find(({ name }) => name === id));
  const shared = splitting(control?.properties ?? []).filter(({ name, type }) =>
    variant?.properties.some((other) => other.name === name && other.type === type),
  );
  const property = named(shared, campaignNames);
  const { found, asked } = useValues(control && property && { column: quoteName(property.name), event: quoteName(control.name) }, window);
  const all = { id: '*', label: 'All together', comparison: '' };
  const [{ comparison, label }, field] = useChoice('campaign', 'Campaign', [all, ...found], found[0]?.id);
  const narrowed = (group: Group) => ({ ...group, ...ofEvents(`${group.selector}[${comparison}]`, window) });
  if (!pair || !property) return { pair, asked, fields: [] };
  if (asked.pending || asked.error) return { asked, fields: [field] };
  return comparison
    ? { pair: [narrowed(pair[0]), narrowed(pair[1])], campaign: label, asked, fields: [field] }
    : { pair, asked, fields: [field] };
}

interface Chosen {
  /** The control and the variant, once there are two groups. */
  pair?: [Group, Group];
  campaign?: string;
  /** The request for the values. */
  asked: Remote<unknown>;
  fields: ReactNode[];
}

export function useGroups(props: InsightProps, window: string): Chosen {
  const all = ways(props, window);
  const hasControlEvent = named(props.events, controlNames) !== undefined;
  const usual = all.find(({ values }) => values && variantNames.test(values.column)) ?? (hasControlEvent ? all[0] : all[2]);
  const [way, wayField] = useChoice('by', 'Groups differ in', all, usual?.id);
  const { groups, asked } = useGroupsOf(way, window);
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
  const pair: Chosen['pair'] = variant === none ? undefined : [control, variant];
  const fields = [wayField, controlField, variantField];
  const ofCampaign = useCampaign(props.events, way.id === 'events' ? pair : undefined, window);
  return way.id === 'events' ? { ...ofCampaign, fields: [...fields, ...ofCampaign.fields] } : { pair, asked, fields };
}
