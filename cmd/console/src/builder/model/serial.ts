// A draft as a text, for the page's address. The language cannot write a row with a hole.
// The text comes back from a link, which anybody can have written, so every member is checked.

import { newId } from './blank';
import type * as draft from './draft';
import { parts } from './functions';
import type { Expression } from './tree';

export function serialize(group: draft.Group): string {
  return JSON.stringify(group, (key, value: unknown) => (key === 'id' && typeof value === 'number' ? undefined : value));
}

/** Returns undefined unless all of the text is a draft. */
export function deserialize(text: string): draft.Group | undefined {
  try {
    return group(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** Returns its argument as a T, or throws. */
type Reader<T> = (x: unknown) => T;

function checked<T>(fits: (x: unknown) => boolean): Reader<T> {
  return (x) => {
    if (!fits(x)) throw new TypeError('this is no part of a draft');
    return x as T;
  };
}

const text = checked<string>((x) => typeof x === 'string');
const flag = checked<boolean>((x) => typeof x === 'boolean');
const members = checked<Record<string, unknown>>((x) => typeof x === 'object' && x !== null);
const oneOf = <const T extends string>(...words: T[]) => checked<T>((x) => words.includes(x as T));

function optional<T>(read: Reader<T>): Reader<T | undefined> {
  return (x) => (x === undefined ? undefined : read(x));
}

function list<T>(read: Reader<T>): Reader<T[]> {
  return (x) => checked<unknown[]>(Array.isArray)(x).map(read);
}

/** The compiler demands a reader for each member, so none that a draft gains can be forgotten here. */
type Shape<T> = { [Key in keyof T]-?: Reader<T[Key]> };

function object<T>(shape: Shape<T>): Reader<T> {
  const readers = Object.entries<Reader<unknown>>(shape);
  return (x) => Object.fromEntries(readers.map(([key, read]) => [key, read(members(x)[key])])) as T;
}

function union<T extends { kind: string }>(shapes: { [Kind in T['kind']]: Shape<Omit<Extract<T, { kind: Kind }>, 'kind'>> }): Reader<T> {
  const kindOf = oneOf(...(Object.keys(shapes) as T['kind'][]));
  return (x) => {
    const kind = kindOf(members(x).kind);
    return { kind, ...object(shapes[kind])(x) } as unknown as T;
  };
}

// These contain themselves, so they are looked up when they are called.
const group: Reader<draft.Group> = (x) => checked<draft.Group>((read) => members(read).kind === 'group')(row(x));
const operand: Reader<draft.Operand> = (x) => anyOperand(x);

const id = newId;
const path = list(text);
const duration = object<draft.Duration>({ amount: text, unit: text });
const events = object<draft.Events>({ names: list(text), any: flag, where: group });
const timeframe = object<draft.Timeframe>({
  kind: oneOf(
    ...(['ever', 'within', 'within_next', 'between_ago', 'before_ago', 'today', 'yesterday', 'this', 'last', 'each_of'] as const),
    ...(['since', 'before', 'range', 'within_after', 'within_before'] as const),
  ),
  length: duration,
  until: duration,
  periods: text,
  unit: oneOf('day', 'week', 'month', 'quarter', 'year'),
  from: text,
  to: text,
  anchor: optional(operand),
  zone: optional(text),
});

const literals = { text: { text }, number: { text, percent: flag }, duration: { length: duration } };
const anyOperand = union<draft.Operand>({
  ...literals,
  field: { path, part: optional(oneOf(...parts.keys())) },
  aggregate: { function: text, events, property: path, timeframe },
  population: { function: text, of: operand },
  calculation: { op: oneOf('+', '-', '*', '/'), x: operand, y: operand },
});

const textComparisons = ['CONTAINS', 'STARTS WITH', 'ENDS WITH', 'MATCHES', 'LIKE', 'ILIKE'] as const;
const operator = oneOf<draft.Operator>(
  ...(['=', '<>', '<', '<=', '>', '>=', 'is', 'is not', 'between', 'not between', 'has any', 'has all', 'has none'] as const),
  ...(['in list', 'not in list', 'known', 'unknown', 'true', 'false', 'not true', 'when'] as const),
  ...textComparisons.flatMap((word) => [word, `NOT ${word}` as const]),
);
const bound = oneOf('at_least', 'at_most', 'exactly', 'more_than', 'fewer_than', 'between');

const row = union<draft.Row>({
  group: { id, join: oneOf('and', 'or'), not: flag, rows: list((x): draft.Row => row(x)) },
  test: {
    id,
    subject: operand,
    operator,
    values: list(union<draft.Literal>(literals)),
    listed: flag,
    value: operand,
    high: operand,
    list: text,
    timeframe,
  },
  behaviour: {
    id,
    verb: oneOf('did', 'not', 'never', 'first', 'last'),
    events,
    frequency: object<draft.Frequency>({ bound: optional(bound), n: text, m: text, days: flag }),
    timeframe,
    without: optional(object({ events, timeframe })),
  },
  sequence: {
    id,
    verb: oneOf('did', 'not', 'never'),
    steps: list(object<draft.Step>({ id, relation: oneOf('then', 'next', 'not'), events, within: optional(duration) })),
    spanning: optional(duration),
    timeframe,
  },
  response: { id, events, mode: oneOf('any', 'none', 'all', 'at_least'), n: text, last: text, of: events, on: text },
  possession: { id, no: flag, objects: events },
  membership: { id, relation: oneOf('in', 'not in', 'for', 'was', 'entered', 'left'), path, length: duration, timeframe },
  reach: { id, not: flag, channel: text },
  rank: { id, bottom: flag, n: text, percent: flag, by: operand, among: group },
  split: { id, outside: flag, percent: text, name: text },
  radius: { id, op: oneOf('<', '<=', '>', '>='), km: text, latitude: operand, longitude: operand, north: text, east: text },
  // Only the server reads this tree.
  verbatim: { id, tree: checked<Expression>((x) => x !== undefined) },
});
