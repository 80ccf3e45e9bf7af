// The parts of a draft as they are before anything is chosen.

import type * as draft from './draft';

let lastId = 0;
export const newId = (): number => ++lastId;

export const days = (amount: number): draft.Duration => ({ amount: String(amount), unit: 'd' });
export const text = (value = ''): draft.Literal => ({ kind: 'text', text: value });
export const number = (value = '', percent = false): draft.Literal => ({ kind: 'number', text: value, percent });
export const field = (path: string[] = []): draft.Field => ({ kind: 'field', path, part: undefined });
export const events = (...names: string[]): draft.Events => ({ names, any: false, where: group() });
export const step = (): draft.Step => ({ id: newId(), relation: 'then', events: events(), within: undefined });

export function group(join: draft.Group['join'] = 'and', rows: draft.Row[] = []): draft.Group {
  return { kind: 'group', id: newId(), join, not: false, rows };
}

export function timeframe(kind: draft.TimeframeKind = 'ever'): draft.Timeframe {
  return { kind, length: days(30), until: days(7), periods: '1', unit: 'month', from: '', to: '', anchor: undefined, zone: undefined };
}

export function aggregate(name = 'sum'): draft.Aggregate {
  return { kind: 'aggregate', function: name, events: events(), property: [], timeframe: timeframe() };
}

export function test(subject: draft.Operand = field(), operator: draft.Operator = 'is'): draft.Test {
  const operands = { values: [], listed: false, value: number(), high: number(), list: '', timeframe: timeframe('within') };
  return { kind: 'test', id: newId(), subject, operator, ...operands };
}

export function behaviour(): draft.Behaviour {
  const frequency = { bound: undefined, n: '2', m: '5', days: false };
  return { kind: 'behaviour', id: newId(), verb: 'did', events: events(), frequency, timeframe: timeframe(), without: undefined };
}

export function sequence(): draft.Sequence {
  return { kind: 'sequence', id: newId(), verb: 'did', steps: [step(), step()], spanning: undefined, timeframe: timeframe() };
}

export function response(): draft.Response {
  return { kind: 'response', id: newId(), events: events(), mode: 'none', n: '2', last: '5', of: events(), on: '' };
}

export function possession(): draft.Possession {
  return { kind: 'possession', id: newId(), no: false, objects: events() };
}

export function membership(path: string[] = []): draft.Membership {
  return { kind: 'membership', id: newId(), relation: 'in', path, length: days(30), timeframe: timeframe('within') };
}

export function reach(channel: string, not = false): draft.Reach {
  return { kind: 'reach', id: newId(), not, channel };
}

export function rank(): draft.Rank {
  return { kind: 'rank', id: newId(), bottom: false, n: '10', percent: true, by: field(), among: group() };
}

export function split(): draft.Split {
  return { kind: 'split', id: newId(), outside: false, percent: '10', name: '' };
}
