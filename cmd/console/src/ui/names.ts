import { createContext, useContext, useMemo } from 'react';
import { useSchema, type Schema } from '../api';

/** What people call the things of a base. Statements still need the names themselves. */
export interface Names {
  attribute: (name: string) => string;
  /** Of a type of events or objects. */
  event: (name: string) => string;
  /** With several types, or none, the first that has a display name for the property decides. */
  property: (event: string | readonly string[], name: string) => string;
}

/** Labels that go before the display names: by the name of an attribute, of an event type, or by event.property. */
export interface Labels {
  attributes?: Record<string, string>;
  events?: Record<string, string>;
  properties?: Record<string, string>;
}

export const LabelsContext = createContext<Labels>({});

const abbreviations = new Set(['id', 'url', 'ltv', 'clv', 'sku', 'utm', 'sms', 'ip', 'nps', 'vip', 'os']);

/** Makes words of a name: email_opt_in is "Email opt in", and InvoiceNo is "Invoice no". A name with a blank was written for people. */
export function readable(name: string): string {
  if (/\s/.test(name)) return name;
  const words = name
    .replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .split(/[ _.]+/)
    .filter((word) => word !== '')
    .map((word) => (abbreviations.has(word.toLowerCase()) ? word.toUpperCase() : /^\p{Lu}\p{Ll}/u.test(word) ? word.toLowerCase() : word));
  return words.join(' ').replace(/^\p{Ll}/u, (first) => first.toUpperCase()) || name;
}

type Named = { name: string; display_name?: string };

/** Two names that would read alike, such as first_name and firstName, stay as they are. */
function wordsFor(all: readonly Named[]): Map<string, string> {
  const words = all.map(({ name, display_name }) => display_name || readable(name));
  const uses = new Map<string, number>();
  for (const word of words) uses.set(word, (uses.get(word) ?? 0) + 1);
  return new Map(
    all.map(({ name, display_name }, i) => {
      const word = words[i] ?? name;
      return [name, uses.get(word) === 1 ? word : display_name ? `${word} (${name})` : name];
    }),
  );
}

function labelIn(labels: Record<string, string> | undefined, name: string): string | undefined {
  return labels && Object.hasOwn(labels, name) ? labels[name] : undefined;
}

export function namesOf(schema: Schema | undefined, labels: Labels = {}): Names {
  const types = [...(schema?.event_types ?? []), ...(schema?.object_types ?? [])];
  const attributes = wordsFor(schema?.attributes ?? []);
  const events = wordsFor(types);
  const properties = new Map(types.map(({ name, properties }) => [name, wordsFor(properties ?? [])]));
  const property: Names['property'] = (event, name) => {
    const owners = typeof event === 'string' ? [event] : event.length > 0 ? event : [...properties.keys()];
    const found = owners.map((owner) => labelIn(labels.properties, `${owner}.${name}`) ?? properties.get(owner)?.get(name));
    return found.find((words) => words !== undefined && words !== readable(name)) ?? readable(name);
  };
  return {
    attribute: (name) => labelIn(labels.attributes, name) ?? attributes.get(name) ?? readable(name),
    event: (name) => labelIn(labels.events, name) ?? events.get(name) ?? readable(name),
    property,
  };
}

const ofSchemas = new WeakMap<Schema, { labels: Labels; names: Names }>();

/** Gives the display name of an attribute, event type or property, or else a readable form of its name. */
export function useNames(): Names {
  const schema = useSchema().data;
  const labels = useContext(LabelsContext);
  return useMemo(() => {
    if (!schema) return namesOf(schema, labels);
    // Each chip and cell asks, and a base may have thousands of attributes.
    const known = ofSchemas.get(schema);
    const names = known?.labels === labels ? known.names : namesOf(schema, labels);
    ofSchemas.set(schema, { labels, names });
    return names;
  }, [schema, labels]);
}
