// Makes a draft of a tree.
//
// The readers below guess a form and take what it has room for. The guess is kept only if writing it gives the tree again,
// so a part that no form holds, also one that the language gains later, makes its row verbatim and is never lost.

import type { Expression, Selector, Window } from './tree';
import * as blank from './blank';
import type * as draft from './draft';
import { durationUnits, parts, populations } from './functions';
import { bucketsPerPercent, write } from './write';

type Node<Type extends string> = Extract<Expression, { type: Type }>;

/** Returns the group whose rows are the terms of a condition. */
export function read(tree: Expression | undefined): draft.Group {
  if (tree === undefined) return blank.group();
  const row = readRow(tree);
  return row.kind === 'group' ? row : blank.group('and', [row]);
}

/** Says whether two trees are the same condition. JSON can spell one tree in several ways. */
export function sameTree(a: unknown, b: unknown): boolean {
  return JSON.stringify(normal(a)) === JSON.stringify(normal(b));
}

const pathKeys = new Set(['name', 'events', 'property', 'pick']);

function normal(x: unknown): unknown {
  if (typeof x === 'number') return { number: String(x) };
  if (typeof x !== 'object' || x === null) return x;
  if (Array.isArray(x)) return x.map(normal);
  const members = Object.entries(x as Record<string, unknown>).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(members.map(([key, value]) => [key, pathKeys.has(key) ? [value].flat() : normal(value)]));
}

const isObject = (x: Expression | undefined): x is Extract<Expression, object> => typeof x === 'object' && x !== null;

function is<Type extends string>(x: Expression | undefined, type: Type): x is Node<Type> {
  return isObject(x) && 'type' in x && x.type === type;
}

function readRow(tree: Expression): draft.Row {
  if (is(tree, 'and') || is(tree, 'or')) return blank.group(tree.type, tree.terms.map(readRow));
  if (is(tree, 'not') && (is(tree.x, 'and') || is(tree.x, 'or'))) return { ...read(tree.x), not: true };
  const guess = guessRow(tree);
  if (guess && sameTree(write(guess).tree, tree)) return guess;
  if (is(tree, 'not')) return { ...blank.group('or', [readRow(tree.x)]), not: true };
  return { kind: 'verbatim', id: blank.newId(), tree };
}

function guessRow(x: Expression): draft.Row | undefined {
  if (!isObject(x)) return undefined;
  if (!('type' in x) || x.type === undefined) return 'name' in x ? blank.test(operand(x), 'true') : undefined;
  switch (x.type) {
    case 'not':
      if (is(x.x, 'in_segment')) return { ...membership(x.x), relation: 'not in' };
      if (is(x.x, 'reachable')) return blank.reach(x.x.channel, true);
      return blank.test(operand(x.x), 'false');
    case 'did':
      return behaviour(x);
    case 'nth':
      return { ...blank.behaviour(), verb: x.n ? 'first' : 'last', events: events(x.selector), timeframe: timeframe(x.window) };
    case 'sequence':
      return sequence(x);
    case 'last_of':
      return response(x);
    case 'has_object':
      return { ...blank.possession(), no: x.no ?? false, objects: events(x.selector) };
    case 'in_segment':
      return membership(x);
    case 'reachable':
      return blank.reach(x.channel);
    case 'transition':
      return { ...blank.membership(segmentPath(x.segment)), relation: x.left ? 'left' : 'entered', timeframe: timeframe(x.window) };
    case 'in_top':
      return { ...blank.rank(), bottom: !!x.bottom, n: digits(x.n), percent: !!x.percent, by: operand(x.by), among: read(x.among) };
    case 'compare':
      return split(x) ?? radius(x) ?? comparison(x);
    default:
      return test(x);
  }
}

function comparison(x: Node<'compare'>): draft.Test {
  const [subject, value] = [operand(x.x), operand(x.y)];
  if (value.kind === 'text' && (x.op === '=' || x.op === '<>')) {
    return { ...blank.test(subject, x.op === '=' ? 'is' : 'is not'), values: [value] };
  }
  return { ...blank.test(subject, (x.not ? `NOT ${x.op}` : x.op) as draft.Operator), value };
}

function test(x: Extract<Expression, { type: string }>): draft.Test | undefined {
  switch (x.type) {
    case 'between':
      return { ...blank.test(operand(x.x), x.not ? 'not between' : 'between'), value: operand(x.low), high: operand(x.high) };
    case 'in':
      if (x.list !== undefined) return { ...blank.test(operand(x.x), x.not ? 'not in list' : 'in list'), list: x.list };
      return { ...blank.test(operand(x.x), x.not ? 'is not' : 'is'), values: literals(x.values), listed: x.values?.length === 1 };
    case 'has': {
      const operator = x.mode === 'all' ? 'has all' : x.mode === 'none' ? 'has none' : 'has any';
      return { ...blank.test(operand(x.x), operator), values: literals(x.values), listed: x.values.length === 1 && x.mode === 'any' };
    }
    case 'is_null':
      return blank.test(operand(x.x), x.not ? 'known' : 'unknown');
    case 'is_distinct':
      return blank.test(operand(x.x), 'not true');
    case 'in_window':
      return { ...blank.test(operand(x.x), 'when'), timeframe: timeframe(x.window) };
    case 'aggregate':
      return blank.test(operand(x), 'true');
    default:
      return undefined;
  }
}

/** Returns the digits of a number without a sign, or "" for anything else. */
function digits(x: Expression | undefined): string {
  if (typeof x === 'number') return String(x);
  return (isObject(x) && 'number' in x && x.number) || '';
}

/** A count of the tree. The encoder leaves out a zero. */
const count = (n: number | string | undefined): string => (typeof n === 'string' ? n : digits(n ?? 0));

function duration(x: Expression | undefined): draft.Duration | undefined {
  const [, amount, unit] = (isObject(x) && !('type' in x) && 'duration' in x && /^([\d.]+)([a-z]+)$/.exec(x.duration ?? '')) || [];
  return amount !== undefined && unit !== undefined && durationUnits.has(unit) ? { amount, unit } : undefined;
}

function literal(x: Expression): draft.Literal | undefined {
  if (typeof x === 'string') return blank.text(x);
  if (is(x, 'negative')) {
    const positive = literal(x.x);
    return positive?.kind === 'number' ? { ...positive, text: `-${positive.text}` } : undefined;
  }
  if (isObject(x) && !('type' in x) && 'percent' in x) return blank.number(x.percent, true);
  const length = duration(x);
  if (length) return { kind: 'duration', length };
  return digits(x) === '' ? undefined : blank.number(digits(x));
}

const literals = (values: Expression[] = []): draft.Literal[] => values.flatMap((value) => literal(value) ?? []);
const path = (name: string | string[] | undefined): string[] => [name ?? []].flat();

/** What has no form becomes an empty field, with which the guess cannot be written. */
function operand(x: Expression | undefined): draft.Operand {
  const value = x === undefined ? undefined : literal(x);
  if (value) return value;
  if (isObject(x) && !('type' in x) && 'name' in x) return blank.field(path(x.name));
  if (is(x, 'arithmetic')) return { kind: 'calculation', op: x.op, x: operand(x.x), y: operand(x.y) };
  if (is(x, 'population') && populations.has(x.function)) return { kind: 'population', function: x.function, of: operand(x.x) };
  if (is(x, 'aggregate') && x.selector) {
    return {
      ...blank.aggregate(x.function),
      events: events(x.selector),
      property: path(x.property ?? x.pick),
      timeframe: timeframe(x.window),
    };
  }
  if (is(x, 'call') && parts.has(x.function)) {
    const argument = operand(x.args?.[0]);
    if (argument.kind === 'field') return { ...argument, part: x.function };
  }
  return blank.field();
}

function events(s: Selector): draft.Events {
  return { names: path(s.events), any: s.any ?? false, where: read(s.where) };
}

const textOf = (x: Expression | undefined): string => (typeof x === 'string' ? x : '');

function timeframe(w: Window | undefined): draft.Timeframe {
  const t = blank.timeframe();
  if (w === undefined) return t;
  const calendar = w.period ?? w.each;
  return {
    kind: w.kind === 'during' ? (w.period?.kind ?? 'today') : (w.kind ?? 'within'),
    length: duration(w.duration) ?? t.length,
    until: duration(w.until) ?? t.until,
    periods: count(calendar?.n ?? 1),
    unit: calendar?.unit ?? t.unit,
    from: textOf(w.period?.x ?? w.x),
    to: textOf(w.period?.y),
    anchor: w.kind === 'within_after' || w.kind === 'within_before' ? operand(w.x) : undefined,
    zone: w.zone === undefined ? undefined : textOf(w.zone),
  };
}

const verb = (x: { not?: boolean; never?: boolean }): draft.Verb => (x.never ? 'never' : x.not ? 'not' : 'did');

function behaviour(x: Node<'did'>): draft.Behaviour {
  const b = blank.behaviour();
  const f = x.frequency;
  return {
    ...b,
    verb: verb(x),
    events: events(x.selector),
    frequency: f ? { bound: f.bound, n: count(f.n), m: f.m === undefined ? b.frequency.m : count(f.m), days: !!f.days } : b.frequency,
    timeframe: timeframe(x.window),
    without: x.without && { events: events(x.without.selector), timeframe: timeframe(x.without.window) },
  };
}

function sequence(x: Node<'sequence'>): draft.Sequence {
  const steps = x.steps.map((s): draft.Step => ({
    id: blank.newId(),
    relation: s.not ? 'not' : s.next ? 'next' : 'then',
    events: events(s.selector),
    within: duration(s.window?.duration),
  }));
  return { ...blank.sequence(), verb: verb(x), steps, spanning: duration(x.spanning), timeframe: timeframe(x.window) };
}

function response(x: Node<'last_of'>): draft.Response {
  const sizes = { n: count(x.n ?? 2), last: count(x.last) };
  return { ...blank.response(), ...sizes, events: events(x.selector), mode: x.mode ?? 'any', of: events(x.of), on: x.on };
}

function segmentPath(s: { name: string; part?: string } | undefined): string[] {
  return [s?.name, s?.part].filter((part) => part !== undefined);
}

function membership(x: Node<'in_segment'>): draft.Membership {
  const m = blank.membership(segmentPath(x.names[0]));
  const [stayed, ago] = [duration(x.for), is(x.as_of, 'arithmetic') ? duration(x.as_of.y) : undefined];
  return { ...m, relation: stayed ? 'for' : ago ? 'was' : 'in', length: stayed ?? ago ?? m.length };
}

function radius({ op, x, y }: Node<'compare'>): draft.Radius | undefined {
  if (!is(x, 'call') || x.function !== 'distance_km' || (op !== '<' && op !== '<=' && op !== '>' && op !== '>=')) return undefined;
  const [latitude, longitude, north, east] = x.args ?? [];
  const degrees = (angle: Expression | undefined) => (is(angle, 'negative') ? `-${digits(angle.x)}` : digits(angle));
  const own = { latitude: operand(latitude), longitude: operand(longitude) };
  return { kind: 'radius', id: blank.newId(), op, km: digits(y), ...own, north: degrees(north), east: degrees(east) };
}

function split(x: Node<'compare'>): draft.Split | undefined {
  if (!is(x.x, 'call') || x.x.function !== 'bucket') return undefined;
  return {
    ...blank.split(),
    outside: x.op === '>=',
    percent: String(Number(digits(x.y)) / bucketsPerPercent),
    name: textOf(x.x.args?.[0]),
  };
}
