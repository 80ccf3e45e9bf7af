// The two groups of an experiment, each as a condition.
import type { ReactNode } from 'react';
import { quoteName, quoteText, useQuery, type Remote } from '../../api';
import { useNames, type Names, type Option } from '../../ui';
import { EventsRow, selectorOf, sharedProperties, usePicking, type Picked } from './events';
import { Kept, Line, OneOf, named, nothing, splitting, unchosen, useChoice, useParams, type EventType, type InsightProps } from './form';
import { Gone } from './Gone';
import { choiceInWords } from './references';

export interface Group extends Option {
  condition: string;
  /** The events that put a contact into the group, if events do. */
  selector?: string;
  /** The name of the segment that it is, if it is one. */
  segment?: string;
}

/** A way to tell groups apart. Its groups are events, segments, or the most frequent values of a column. */
interface Way extends Option {
  values?: Values;
}

interface Values {
  column: string;
  /** Without it the column is an attribute. */
  event?: EventType;
}

const maxValues = 200;
const variantNames = /variant|experiment|^(arm|ab|(test|control)_?group)$/i;
const campaignNames = /campaign|experiment|newsletter/i;
export const controlNames = /control|held_?out|holdout|^a$/i;

const byEvents: Way = { id: 'events', label: 'What happened to them' };
const bySegments: Way = { id: 'segments', label: 'Their segment' };

function waysOfValues({ events, attributes }: InsightProps, names: Names): Way[] {
  const ofAttributes = splitting(attributes).map(({ name }) => ({
    id: `contact.${quoteName(name)}`,
    label: `${names.attribute(name)} of the contact`,
    values: { column: quoteName(name) },
  }));
  const ofProperties = events.flatMap((event) =>
    splitting(event.properties).map(({ name }) => ({
      id: `${quoteName(event.name)}.${quoteName(name)}`,
      label: `${names.property(event.name, name)} of ${names.event(event.name)}`,
      values: { column: quoteName(name), event },
    })),
  );
  return [...ofAttributes, ...ofProperties];
}

/** The most frequent values of a column, each with the comparison that finds it. Those of a property are of the period. */
function useValues(values: Values | undefined, window: string | undefined) {
  const { column, event } = values ?? {};
  const rows = event ? `${quoteName(event.name)} WHERE time ${window} AND` : 'contacts WHERE';
  const asked = useQuery(
    values && window
      ? `SELECT ${column}, count(*) FROM ${rows} ${column} IS NOT NULL GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${maxValues}`
      : null,
  );
  const found = (asked.pending ? [] : (asked.data?.rows ?? [])).map(([value]) => {
    const literal = typeof value === 'boolean' ? String(value).toUpperCase() : quoteText(String(value));
    return { id: literal, label: String(value), comparison: `${column} = ${literal}` };
  });
  return { found, asked };
}

function ofEvents(label: string, selector: string, window: string | undefined): Group {
  return { id: selector, label, selector, condition: `DID ${selector} ${window}` };
}

export interface Chosen {
  /** The control and the variant, once there are two groups. */
  pair?: [Group, Group];
  campaign?: string;
  /** The request for the values. */
  asked: Remote<unknown>;
  filters: Picked[];
  fields: ReactNode;
}

/**
 * Groups of any events. If both have a property for the campaign, they are narrowed to one: a hold-out is drawn for one campaign, and
 * against the mails of all campaigns it would stand for other contacts at other times.
 */
function useEventGroups({ events }: InsightProps, window: string | undefined): Chosen {
  const { params, isSaved } = useParams();
  const namesCampaign = isSaved && (params.get('campaign') ?? '*') !== '*';
  const pick = usePicking(events);
  const control = pick('control', (named(events, controlNames) ?? events[0]).name);
  const others = events.filter((event) => event !== control.types[0]);
  const variant = pick('variant', (named(others, /sent/i) ?? others[0] ?? events[0]).name);
  const property = named(splitting(sharedProperties([...control.types, ...variant.types])), campaignNames);
  const { found, asked } = useValues(property && { column: quoteName(property.name), event: control.types[0] }, window);
  const all = { id: '*', label: 'All together', comparison: '' };
  // A filter may name a campaign itself, and a guess would then contradict it.
  const isFiltered = [control, variant].some(({ conditions, omitsTests }) => conditions.length > Number(omitsTests));
  const [{ comparison, label }, campaignField] = useChoice('campaign', 'Campaign', [all, ...found], isFiltered ? all.id : found[0]?.id, {
    isPending: asked.pending || !window,
  });
  const groupOf = (picked: Picked) => ofEvents(picked.label, selectorOf(picked, ...(comparison ? [comparison] : [])), window);
  const pair: [Group, Group] = [groupOf(control), groupOf(variant)];
  const fields = (
    <>
      <Line label="Control">
        <EventsRow picked={control} />
      </Line>
      <Line label="Variant">
        <EventsRow picked={variant} />
      </Line>
      {(property || namesCampaign) && <Line label="Campaign">{campaignField}</Line>}
    </>
  );
  const isPair = !asked.pending && !asked.error && pair[0].condition !== pair[1].condition;
  return { pair: isPair ? pair : undefined, campaign: comparison && label, asked, filters: [control, variant], fields };
}

/** Groups that are two segments, or two values of a column. */
function useListedGroups({ events, segments }: InsightProps, way: Way, window: string | undefined): Chosen {
  const { found, asked } = useValues(way.values, window);
  const event = way.values?.event;
  const pick = usePicking(event ? [event] : events);
  const ofSegments = segments.map((segment) => ({ ...segment, segment: segment.label, condition: `IN SEGMENT ${segment.id}` }));
  const groups: Group[] =
    way === bySegments ? ofSegments : found.map(({ comparison, ...option }) => ({ ...option, condition: comparison }));
  const none = { ...nothing, condition: '' };
  const loading = { isPending: way.values && (asked.pending || !window), isVital: way === bySegments };

  const [first = none, ...others] = groups;
  const usualControl = groups.find(({ label }) => controlNames.test(label));
  const [control, controlField] = useChoice('control', 'Control', [first, ...others], usualControl?.id, loading);
  const [second = none, ...rest] = groups.filter((group) => group !== control);
  const [variant, variantField] = useChoice(
    'variant',
    'Variant',
    [second, ...rest],
    groups.find(({ label }) => /sent/i.test(label))?.id,
    loading,
  );

  const sideOf = (role: string, group: Group, field: ReactNode) => {
    if (!event) return { group, field, filters: [] };
    const picked = pick(`${role}.events`, event.name);
    const ofValue = ofEvents(group.label, selectorOf(picked, group.condition), window);
    return { group: ofValue, field: <EventsRow picked={picked} types={field} />, filters: [picked] };
  };
  const sides = [sideOf('control', control, controlField), sideOf('variant', variant, variantField)] as const;
  const fields = (
    <>
      <Line label="Control">{sides[0].field}</Line>
      <Line label="Variant">{sides[1].field}</Line>
    </>
  );
  const pair: Chosen['pair'] = variant === none ? undefined : [sides[0].group, sides[1].group];
  return { pair, asked, filters: sides.flatMap(({ filters }) => filters), fields };
}

/** `window` is undefined until the period is known. */
export function useGroups(props: InsightProps, window: string | undefined): Chosen {
  const { params, set } = useParams();
  const ofValues = waysOfValues(props, useNames());
  const ways = [byEvents, bySegments, ...ofValues];
  const hasControlEvent = named(props.events, controlNames) !== undefined;
  const usual = ofValues.find(({ values }) => values && variantNames.test(values.column)) ?? (hasControlEvent ? byEvents : ofValues[0]);
  const linked = ways.find(({ id }) => id === params.get('by'));
  const isGone = params.has('by') && !linked;
  const way = linked ?? usual ?? byEvents;
  const ofEventsChosen = useEventGroups(props, way === byEvents ? window : undefined);
  const listed = useListedGroups(props, way, window);
  const chosen = way === byEvents ? ofEventsChosen : listed;
  // The groups and filters of one way mean nothing in another.
  const ofGroups = [...params.keys()].filter((key) => /^(control|variant|campaign)\b/.test(key));
  const choose = (by: string) => set({ by, ...Object.fromEntries(ofGroups.map((key) => [key, undefined])) });
  const fields = (
    <>
      <Line label="Groups by">
        <OneOf label="Groups differ in" options={ways} value={isGone ? unchosen : way} onChange={choose} />
        {isGone && <Gone what={choiceInWords(params, 'by')} />}
        <Kept choices={{ by: way.id }} />
      </Line>
      {!isGone && chosen.fields}
    </>
  );
  return { ...chosen, fields };
}
