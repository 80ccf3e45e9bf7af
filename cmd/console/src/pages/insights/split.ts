// Parts events into groups: by a property, by an attribute of their contacts, or by a segment.
import type { ReactNode } from 'react';
import { quoteName, quoteText, textOf, type Cell } from '../../api';
import { useNames, type Option } from '../../ui';
import type { Grain } from './calendar';
import { notTest, selectorOf, sharedProperties, type Picked } from './events';
import { nothing, useChoice, useParams, type EventType, type InsightProps } from './form';

export interface Split extends Option {
  type: string;
  /** Its value in a statement over events. */
  ofEvent: string;
  /** Its value in a condition of a contact, unless it is a property. */
  ofContact?: string;
  /** If it parts a contact's first event from the later ones: the instant of that one. */
  firstTime?: string;
  /** If its values are periods: their length. */
  grain?: Grain;
}

/** Some of the events and contacts. Each list has conditions. */
export interface Part {
  label: string;
  /** For a statement over events. */
  ofEvent: string[];
  /** For a condition of a contact: within the brackets of the events, and beside them. */
  inBrackets: string[];
  ofContact: string[];
  /** Writes a further condition of a contact, given the events that are looked at with their window. */
  amongEvents?: (events: string) => string;
}

export const whole: Part = { label: '', ofEvent: [], inBrackets: [], ofContact: [] };

const splits = ({ type }: { type: string }) => /^(TEXT|BOOL|INT)$/.test(type);

export const firstOrAgain = 'first or again';
const firstLabel = 'New: their first time';

/** New against returning. The first is a contact's first event of these types that is kept, whatever its properties. */
export function splitByFirst({ draft, omitsTests }: Picked): Split {
  const firstTime = `first(${selectorOf({ draft, conditions: omitsTests ? [notTest] : [] })}).time`;
  const ofEvent = `CASE WHEN time <= ${firstTime} THEN ${quoteText(firstLabel)} ELSE 'Returning' END`;
  return { id: firstOrAgain, label: 'New or returning', type: 'TEXT', ofEvent, firstTime };
}

/** `more` is offered before the usual splits. */
export function useSplit(
  types: readonly EventType[],
  { attributes, segments }: InsightProps,
  more: Split[] = [],
): [Split | undefined, ReactNode] {
  const names = useNames();
  const { params } = useParams();
  const owners = types.map(({ name }) => name);
  const ofProperties = sharedProperties(types)
    .filter(splits)
    .map(({ name, type }) => ({ id: quoteName(name), label: names.property(owners, name), type, ofEvent: quoteName(name) }));
  const ofAttributes = attributes
    .filter((attribute) => splits(attribute) && !attribute.personal)
    .map(({ name, type }) => {
      const ofEvent = `contact.${quoteName(name)}`;
      return { id: ofEvent, label: `${names.attribute(name)} of the contact`, type, ofEvent, ofContact: quoteName(name) };
    });
  const ofSegments = segments.map(({ id, label }) => {
    const isIn = `(IN SEGMENT ${id})`;
    return { id: isIn, label: `In the segment ${label}`, type: 'BOOL', ofEvent: isIn, ofContact: isIn };
  });
  const all: Split[] = [...more, ...ofProperties, ...ofAttributes, ...ofSegments];
  // The links of funnels name an attribute without its prefix.
  const bare = ofAttributes.find(({ ofContact }) => ofContact === params.get('split'));
  const [{ id }, field] = useChoice('split', 'Split by', [nothing, ...all], bare?.id);
  return [all.find((split) => split.id === id), field];
}

function literalOf({ type }: Split, value: Cell): string {
  if (typeof value === 'boolean') return String(value).toUpperCase();
  return type === 'INT' ? String(BigInt(textOf(value))) : quoteText(textOf(value));
}

function partWhere(split: Split, label: string, test: (value: string) => string): Part {
  const ofEvent = [test(split.ofEvent)];
  if (split.ofContact === undefined) return { label, ofEvent, inBrackets: ofEvent, ofContact: [] };
  return { label, ofEvent, inBrackets: [], ofContact: [test(split.ofContact)] };
}

export function partOf(split: Split, value: Cell): Part {
  if (split.firstTime) {
    const amongEvents = (events: string) =>
      value === firstLabel ? `first(${events}).time <= ${split.firstTime}` : `last(${events}).time > ${split.firstTime}`;
    return { ...whole, label: textOf(value), ofEvent: [`${split.ofEvent} = ${literalOf(split, value)}`], amongEvents };
  }
  if (value === null) return partWhere(split, 'No value', (x) => `${x} IS NULL`);
  if (typeof value === 'boolean') return partWhere(split, value ? 'Yes' : 'No', (x) => (value ? x : `NOT ${x}`));
  return partWhere(split, textOf(value) || '(empty)', (x) => `${x} = ${literalOf(split, value)}`);
}

/** What has one of some values. The condition is never unknown, so that its opposite is all the rest. */
function hasAny(split: Split, values: Cell[], x: string): string {
  const known = values.filter((value) => value !== null).map((value) => literalOf(split, value));
  const isListed = known.length > 0 ? `${x} IN (${known.join(', ')})` : 'FALSE';
  return values.includes(null) ? `(${x} IS NULL OR ${isListed})` : `(${x} IS NOT NULL AND ${isListed})`;
}

export const partWithout = (split: Split, values: Cell[]) => partWhere(split, 'All others', (x) => `NOT ${hasAny(split, values, x)}`);
