// A draft is a condition while it is edited. Unlike a tree it may have holes, and it holds numbers as they were typed.
// A part keeps the fields that its present form does not use, so that going to another form and back loses nothing.

import type { Expression } from './tree';

export interface Duration {
  amount: string;
  /** As the language writes it behind the amount: d, mo. */
  unit: string;
}

export type CalendarUnit = 'day' | 'week' | 'month' | 'quarter' | 'year';

export type TimeframeKind =
  | 'ever'
  | 'within'
  | 'within_next'
  | 'between_ago'
  | 'before_ago'
  | 'today'
  | 'yesterday'
  | 'this'
  | 'last'
  | 'each_of'
  | 'since'
  | 'before'
  | 'range'
  | 'within_after'
  | 'within_before';

/** A window of the language. */
export interface Timeframe {
  kind: TimeframeKind;
  length: Duration;
  /** The end of between_ago that is nearer to now. */
  until: Duration;
  periods: string;
  unit: CalendarUnit;
  from: string;
  to: string;
  anchor: Operand | undefined;
  zone: string | undefined;
}

/** A selector of the language: events or objects of some types, and a filter on their properties. */
export interface Events {
  names: string[];
  /** Stands for all types of events, whatever names has. */
  any: boolean;
  where: Group;
}

export type Literal =
  { kind: 'text'; text: string } | { kind: 'number'; text: string; percent: boolean } | { kind: 'duration'; length: Duration };

/** An attribute or a property. With `part` it stands for a function of it, such as its hour. */
export interface Field {
  kind: 'field';
  path: string[];
  part: string | undefined;
}

export interface Aggregate {
  kind: 'aggregate';
  function: string;
  events: Events;
  property: string[];
  timeframe: Timeframe;
}

export type Operand =
  | Literal
  | Field
  | Aggregate
  | { kind: 'population'; function: string; of: Operand }
  | { kind: 'calculation'; op: '+' | '-' | '*' | '/'; x: Operand; y: Operand };

export type Comparison = '=' | '<>' | '<' | '<=' | '>' | '>=';
export type TextComparison = 'CONTAINS' | 'STARTS WITH' | 'ENDS WITH' | 'MATCHES' | 'LIKE' | 'ILIKE';

export type Operator =
  | Comparison
  | TextComparison
  | `NOT ${TextComparison}`
  | 'is'
  | 'is not'
  | 'between'
  | 'not between'
  | 'has any'
  | 'has all'
  | 'has none'
  | 'in list'
  | 'not in list'
  | 'known'
  | 'unknown'
  | 'true'
  | 'false'
  | 'not true'
  | 'when';

interface Identified {
  /** Stays while the row is edited or moved. */
  id: number;
}

export interface Group extends Identified {
  kind: 'group';
  join: 'and' | 'or';
  not: boolean;
  rows: Row[];
}

/** A test of an attribute, a property or an aggregate. */
export interface Test extends Identified {
  kind: 'test';
  subject: Operand;
  operator: Operator;
  values: Literal[];
  /** One value is written as a list, as the text had it. */
  listed: boolean;
  value: Operand;
  high: Operand;
  list: string;
  timeframe: Timeframe;
}

export type Verb = 'did' | 'not' | 'never';
export type Bound = 'at_least' | 'at_most' | 'exactly' | 'more_than' | 'fewer_than' | 'between';

export interface Frequency {
  /** Without a bound, once is enough. */
  bound: Bound | undefined;
  n: string;
  m: string;
  days: boolean;
}

export interface Behaviour extends Identified {
  kind: 'behaviour';
  verb: Verb | 'first' | 'last';
  events: Events;
  frequency: Frequency;
  timeframe: Timeframe;
  without: { events: Events; timeframe: Timeframe } | undefined;
}

export interface Step extends Identified {
  relation: 'then' | 'next' | 'not';
  events: Events;
  within: Duration | undefined;
}

export interface Sequence extends Identified {
  kind: 'sequence';
  verb: Verb;
  steps: Step[];
  spanning: Duration | undefined;
  timeframe: Timeframe;
}

/** What a contact did about the last few events of another type, such as opening the last five mails. */
export interface Response extends Identified {
  kind: 'response';
  events: Events;
  mode: 'any' | 'none' | 'all' | 'at_least';
  n: string;
  last: string;
  of: Events;
  on: string;
}

export interface Possession extends Identified {
  kind: 'possession';
  no: boolean;
  objects: Events;
}

export interface Membership extends Identified {
  kind: 'membership';
  relation: 'in' | 'not in' | 'for' | 'was' | 'entered' | 'left';
  /** A segment, or a waterfall and its part. */
  path: string[];
  length: Duration;
  timeframe: Timeframe;
}

/** Whether a channel may mail the contact. */
export interface Reach extends Identified {
  kind: 'reach';
  not: boolean;
  channel: string;
}

export interface Rank extends Identified {
  kind: 'rank';
  bottom: boolean;
  n: string;
  percent: boolean;
  by: Operand;
  among: Group;
}

/** A share of the contacts that is drawn by lot, and is the same for the same name. */
export interface Split extends Identified {
  kind: 'split';
  outside: boolean;
  percent: string;
  name: string;
}

/** How far a contact is from a place. */
export interface Radius extends Identified {
  kind: 'radius';
  op: '<' | '<=' | '>' | '>=';
  km: string;
  /** Of the contact. */
  latitude: Operand;
  longitude: Operand;
  /** Of the place, in degrees. */
  north: string;
  east: string;
}

/** A condition for which the builder has no form. Its tree is passed on as it came. */
export interface Verbatim extends Identified {
  kind: 'verbatim';
  tree: Expression;
}

export type Row = Group | Test | Behaviour | Sequence | Response | Possession | Membership | Reach | Rank | Split | Radius | Verbatim;
