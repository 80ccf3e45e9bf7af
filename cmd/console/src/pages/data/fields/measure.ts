// The computed attributes that the form offers, between its fields and the expression of CREATE ATTRIBUTE … AS.
import { quoteName, quoteText, type Column } from '../../../api';
import { unquoted } from '../unquoted';

interface Kind {
  label: string;
  /** The types of the property that it needs, if it needs one. */
  takes?: RegExp;
  /** `events` has its filter, and `window` begins with a blank or is empty. */
  write: (events: string, property: string, window: string) => string;
}

const numbers = /^(INT|FLOAT|DECIMAL)/;
const values = /^(?!SET|KEY)/;
const over = (name: string) => (events: string, property: string, window: string) => `${name}(${events}.${property}${window})`;

export const kinds = {
  count: { label: 'how many times they did', write: (events, _, window) => `count(${events}${window})` },
  sum: { label: 'the total of', takes: numbers, write: (...parts) => `coalesce(${over('sum')(...parts)}, 0)` },
  avg: { label: 'the average of', takes: numbers, write: (...parts) => `round(${over('avg')(...parts)}, 2)` },
  max: { label: 'the highest', takes: numbers, write: over('max') },
  min: { label: 'the lowest', takes: numbers, write: over('min') },
  mode: { label: 'the most frequent', takes: values, write: over('mode') },
  distinct: { label: 'how many different', takes: values, write: over('distinct') },
  firstValue: { label: 'the first', takes: values, write: (events, property, window) => `first(${events}${window}).${property}` },
  lastValue: { label: 'the latest', takes: values, write: (events, property, window) => `last(${events}${window}).${property}` },
  firstTime: { label: 'when they first did', write: (events, _, window) => `first(${events}${window}).time` },
  lastTime: { label: 'when they last did', write: (events, _, window) => `last(${events}${window}).time` },
  daysSince: { label: 'the days since they last did', write: (events, _, window) => `floor((now() - last(${events}${window}).time) / 1d)` },
  hour: { label: 'the hour at which they most often did', write: (events, _, window) => `mode(hour(${events}.time)${window})` },
} satisfies Record<string, Kind>;

export interface Measure {
  kind: keyof typeof kinds;
  event: string;
  property?: string;
  /** Only events with this value count. */
  only?: { property: string; value: string };
  /** Only so many of the last days count. Empty is all time. */
  days: string;
}

export const kindOf = ({ kind }: Measure): Kind => kinds[kind];

export const canBeTaken = (measure: Measure, { type }: Column): boolean => kindOf(measure).takes?.test(type) === true;

/** Returns undefined while a part is missing. */
export function expressionOf(measure: Measure): string | undefined {
  const { event, property, only, days } = measure;
  const { takes, write } = kindOf(measure);
  if (event === '' || (takes && property === undefined) || only?.value === '' || !/^([1-9]\d*)?$/.test(days)) return undefined;
  const filter = only ? `[${quoteName(only.property)} = ${quoteText(only.value)}]` : '';
  return write(quoteName(event) + filter, quoteName(property ?? ''), days && ` WITHIN ${days}d`);
}

const name = String.raw`"(?:[^"]|"")*"|[\p{L}_][\p{L}\p{N}_]*`;

/** Returns the measure that an expression is, if the form could have written it. */
export function measureOf(expression: string): Measure | undefined {
  const literally = (text: string) => text.replace(/[()*+./[\]]/g, '\\$&');
  const events = String.raw`(?<event>${name})(?:\[(?<key>${name}) = '(?<value>(?:[^']|'')*)'\])?`;
  // The kinds without a property come first: the time is none.
  const ordered = Object.entries<Kind>(kinds).toSorted(([, a], [, b]) => Number(a.takes !== undefined) - Number(b.takes !== undefined));
  for (const [kind, { write }] of ordered) {
    const pattern = literally(write('<E>', '<P>', '<W>'))
      .replace('<E>', () => events)
      .replace('<P>', () => `(?<property>${name})`)
      .replace('<W>', () => String.raw`(?: WITHIN (?<days>\d+)d)?`);
    const { event, key, value = '', property, days = '' } = new RegExp(`^${pattern}$`, 'u').exec(expression)?.groups ?? {};
    if (event === undefined) continue;
    const only = key === undefined ? undefined : { property: unquoted(key), value: value.replaceAll("''", "'") };
    return { kind: kind as Measure['kind'], event: unquoted(event), property: property && unquoted(property), only, days };
  }
  return undefined;
}

/** Makes the name of a new attribute of what people call it: "Orders (90 days)" is orders_90_days. */
export function nameOf(words: string): string {
  return (
    words
      .toLowerCase()
      .match(/[\p{L}\p{M}\p{N}]+/gu)
      ?.join('_') ?? ''
  );
}
