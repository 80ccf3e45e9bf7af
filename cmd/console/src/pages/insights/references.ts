// Where the choices of an insight name a segment, an event type, an attribute or a property.
import { quoteName } from '../../api';

export type Kind = 'segment' | 'event' | 'attribute' | 'property';

/** Gets each name, and returns the one to put in its place. */
export type Rename = (kind: Kind, name: string) => string;

const word = /"(?:[^"]|"")*"|[a-z_][a-z0-9_]*/g;

const unquoted = (name: string) => (name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name);

/** Renames the names of a text that has them as in a statement. The first is of the first kind, and so on. */
function inQuoted(text: string, rename: Rename, kindAt: (index: number) => Kind | undefined): string {
  let index = 0;
  return text.replace(word, (name) => {
    const kind = kindAt(index++);
    return kind ? quoteName(rename(kind, unquoted(name))) : name;
  });
}

/** Renames within a part of the builder's rows. Within a filter of events, a field is a property. */
function inRows(part: unknown, rename: Rename, isOfEvents: boolean): unknown {
  if (Array.isArray(part)) return part.map((item) => inRows(item, rename, isOfEvents));
  if (typeof part !== 'object' || part === null) return part;
  const { kind, names, path } = part as { kind?: string; names?: unknown; path?: unknown };
  const members = Object.entries(part).map(([key, value]) => [key, inRows(value, rename, isOfEvents || Array.isArray(names))]);
  const renamed = Object.fromEntries(members) as object;
  if (Array.isArray(names)) return { ...renamed, names: names.map((name) => rename('event', String(name))) };
  if (!Array.isArray(path) || path.length === 0) return renamed;
  const [first = '', ...rest] = path.map(String);
  if (kind === 'membership') return { ...renamed, path: [rename('segment', first), ...rest] };
  if (first === 'contact' && rest.length > 0) return { ...renamed, path: [first, ...rest.map((name) => rename('attribute', name))] };
  if (!isOfEvents) return { ...renamed, path: [rename('attribute', first), ...rest] };
  return { ...renamed, path: [rename(rest.length > 0 ? 'event' : 'property', first), ...rest] };
}

function inFilter(text: string, rename: Rename, isOfEvents: boolean): string {
  try {
    return JSON.stringify(inRows(JSON.parse(text), rename, isOfEvents));
  } catch {
    return text; // the form shows a damaged filter as unfinished
  }
}

/** Returns the value of the parameter `key` with other names. Each parameter that can have a name must have its case here. */
export function renamed(params: URLSearchParams, key: string, rename: Rename): string {
  const value = params.get(key) ?? '';
  if (value === '' || value === '*') return value;
  const quoted = (...kinds: (Kind | undefined)[]) => inQuoted(value, rename, (index) => kinds[index]);
  const afterWord = (kind: Kind) => value.replace(/^(\w+ )(.*)$/s, (_, lead: string, name: string) => lead + rename(kind, name));
  const eventLines = () =>
    value
      .split('\n')
      .map((name) => rename('event', name))
      .join('\n');
  const ofColumn = (...kinds: Kind[]) => (value.startsWith('contact.') ? quoted(undefined, 'attribute') : quoted(...kinds));

  if (key === 'who' || key.endsWith('.where')) return inFilter(value, rename, key !== 'who');
  if (/^(event\d?|step\d|first)$/.test(key)) return eventLines();
  if (/^measure\d?$|^unit$/.test(key)) return afterWord('property');
  if (/^measure\d?\.other$|^item$/.test(key)) return rename('property', value);
  if (/^(measure\d?\.)?per$/.test(key)) return value === 'contact' ? value : quoted('property');
  switch (key) {
    case 'segment':
      return quoted('segment');
    case 'without':
      return quoted('event');
    case 'steps':
      return quoted('event', 'property');
    case 'path':
      return (params.get('steps') ?? '*') === '*' ? eventLines() : value;
    case 'split':
      if (value.startsWith('(IN SEGMENT ')) return quoted('segment');
      return value === 'first or again' || value.startsWith('by ') ? value : ofColumn('property');
    case 'start':
      return value.startsWith('event ') ? inQuoted(value, rename, (index) => (index > 0 ? 'event' : undefined)) : afterWord('attribute');
    case 'by':
      return value.includes('.') ? ofColumn('event', 'property') : value;
    case 'control':
    case 'variant':
      return params.get('by') === 'segments' ? quoted('segment') : params.get('by') === 'events' ? eventLines() : value;
    default:
      return value;
  }
}

export const inWords = (kind: Kind, name: string): string => `the ${kind} “${name}”`;

/** Says what a parameter asks for: the last thing that it names, or else its value. */
export function choiceInWords(params: URLSearchParams, key: string): string {
  let words = `the choice “${params.get(key)?.replace(/^'(.*)'$/s, '$1')}”`;
  renamed(params, key, (kind, name) => {
    words = inWords(kind, name);
    return name;
  });
  return words;
}
