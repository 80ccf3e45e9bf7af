// Which operators a kind of value has, what they are called, and what becomes of a test when its subject or operator changes.

import * as blank from './blank';
import type * as draft from './draft';
import type { ValueKind } from './functions';
import type { KnownField } from './vocabulary';

const labels: Record<draft.Operator, string> = {
  is: 'is',
  'is not': 'is not',
  '>=': 'is at least',
  '>': 'is more than',
  '<=': 'is at most',
  '<': 'is less than',
  '=': 'equals',
  '<>': 'does not equal',
  between: 'is between',
  'not between': 'is not between',
  CONTAINS: 'contains',
  'NOT CONTAINS': 'does not contain',
  'STARTS WITH': 'starts with',
  'NOT STARTS WITH': 'does not start with',
  'ENDS WITH': 'ends with',
  'NOT ENDS WITH': 'does not end with',
  MATCHES: 'matches the regular expression',
  'NOT MATCHES': 'does not match the regular expression',
  LIKE: 'is like',
  'NOT LIKE': 'is not like',
  ILIKE: 'is like, in either case,',
  'NOT ILIKE': 'is not like, in either case,',
  'has any': 'has any of',
  'has all': 'has all of',
  'has none': 'has none of',
  'in list': 'is in the list',
  'not in list': 'is not in the list',
  known: 'is known',
  unknown: 'is unknown',
  true: 'is true',
  false: 'is false',
  'not true': 'is false or unknown',
  when: 'is',
};

const textLabels = { '=': 'is the same as', '<>': 'differs from' };
const labelsOfKind: Partial<Record<ValueKind, Partial<typeof labels>>> = {
  text: textLabels,
  key: textLabels,
  time: { ...textLabels, '<': 'is earlier than', '>': 'is later than', '<=': 'is not later than', '>=': 'is not earlier than' },
};

export function operatorLabel(operator: draft.Operator, kind: ValueKind | undefined, values: number): string {
  if (values > 1 && (operator === 'is' || operator === 'is not')) return operator === 'is' ? 'is any of' : 'is none of';
  return (kind && labelsOfKind[kind]?.[operator]) ?? labels[operator];
}

const presence = ['known', 'unknown'] as const;
const lists = ['in list', 'not in list'] as const;
const ordered = ['>=', '>', '<=', '<', '=', '<>', 'between', 'not between'] as const;
const patterns = ['CONTAINS', 'NOT CONTAINS', 'STARTS WITH', 'NOT STARTS WITH', 'ENDS WITH', 'NOT ENDS WITH', 'MATCHES'] as const;

/** The first is the one that a new test gets. */
export const operators: Record<ValueKind, readonly [draft.Operator, ...draft.Operator[]]> = {
  text: ['is', 'is not', ...patterns, ...lists, '=', '<>', ...presence],
  key: ['is', 'is not', ...lists, '=', '<>', ...presence],
  number: [...ordered, ...lists, ...presence],
  share: [...ordered, ...presence],
  duration: [...ordered, ...presence],
  time: ['when', '<', '>', ...presence],
  bool: ['true', 'false', 'not true', ...presence],
  set: ['has any', 'has all', 'has none', ...presence],
};

export type Takes = 'nothing' | 'values' | 'value' | 'range' | 'list' | 'timeframe';

export function takes(operator: draft.Operator): Takes {
  if (operator === 'is' || operator === 'is not' || operator.startsWith('has ')) return 'values';
  if (operator.endsWith('between')) return 'range';
  if (operator.endsWith('in list')) return 'list';
  if (operator === 'when') return 'timeframe';
  return ['known', 'unknown', 'true', 'false', 'not true'].includes(operator) ? 'nothing' : 'value';
}

/** Returns the empty value that an operator compares a kind with. */
export function blankValue(kind: ValueKind | undefined, operator: draft.Operator): draft.Operand {
  if (kind === 'duration') return { kind, length: { amount: '', unit: 'd' } };
  if (kind === 'number' || kind === 'share' || kind === undefined) return blank.number('', kind === 'share');
  return /[A-Z]/.test(operator) ? blank.text() : blank.field();
}

/** Gives a test another subject. It starts anew if that is of another kind, and else keeps its operator. */
export function withSubject(
  test: draft.Test,
  subject: draft.Operand,
  before: ValueKind | undefined,
  kind: ValueKind | undefined,
): draft.Test {
  if (kind === before || kind === undefined) return { ...test, subject, values: subject.kind === 'field' ? [] : test.values };
  const [operator] = operators[kind];
  const value = blankValue(kind, operator);
  return { ...blank.test(subject, operator), id: test.id, value, high: value };
}

/** Makes the first test of an attribute or property. Of a day of birth, people mean its next return. */
export function testOfField({ path, kind }: KnownField): draft.Test {
  if (kind !== 'time' || !/birth|^dob$/i.test(path.at(-1) ?? '')) return withSubject(blank.test(), blank.field(path), undefined, kind);
  return { ...blank.test({ ...blank.field(path), part: 'anniversary' }, 'when'), timeframe: blank.timeframe('within_next') };
}

export function withOperator(test: draft.Test, operator: draft.Operator, kind: ValueKind | undefined): draft.Test {
  const empty = blankValue(kind, operator);
  const fitting = (value: draft.Operand) =>
    empty.kind === 'number' || empty.kind === 'duration' || empty.kind === value.kind ? value : empty;
  const high = takes(test.operator) === 'range' ? test.high : empty;
  return { ...test, operator, value: fitting(test.value), high };
}

/** Makes the test that an attribute has a value. */
export function testOfValue(name: string, kind: ValueKind, value: string): draft.Test {
  const subject = blank.field([name]);
  if (kind === 'bool') return blank.test(subject, value === 'true' ? 'true' : 'false');
  return { ...blank.test(subject, kind === 'set' ? 'has any' : 'is'), values: [blank.text(value)] };
}

/** Returns a group that holds where another one and a row both do. */
export function narrowed(group: draft.Group, row: draft.Row): draft.Group {
  const appendable = !group.not && (group.join === 'and' || group.rows.length < 2);
  return appendable ? { ...group, join: 'and', rows: [...group.rows, row] } : blank.group('and', [group, row]);
}
