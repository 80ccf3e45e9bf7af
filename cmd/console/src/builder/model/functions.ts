// The functions of the language that the builder has words for.

/** What a value is to the builder. It decides which operators and which controls the value gets. */
export type ValueKind = 'text' | 'number' | 'share' | 'duration' | 'time' | 'bool' | 'set' | 'key';

interface AggregateFunction {
  label: string;
  /** Which properties it takes, if it takes one. */
  takes?: 'number' | 'any';
  /** The property is picked from the event that it finds, as in last(purchase).amount. */
  picks?: boolean;
  /** It has no window. */
  timeless?: boolean;
  /** Without it the result is of the property's kind. */
  gives?: ValueKind;
}

export const aggregates = new Map<string, AggregateFunction>([
  ['count', { label: 'number of', gives: 'number' }],
  ['sum', { label: 'total', takes: 'number', gives: 'number' }],
  ['avg', { label: 'average', takes: 'number', gives: 'number' }],
  ['median', { label: 'median', takes: 'number' }],
  ['max', { label: 'highest', takes: 'number' }],
  ['min', { label: 'lowest', takes: 'number' }],
  ['distinct', { label: 'number of different', takes: 'any', gives: 'number' }],
  ['mode', { label: 'most frequent', takes: 'any' }],
  ['first', { label: 'first', takes: 'any', picks: true }],
  ['last', { label: 'latest', takes: 'any', picks: true }],
  ['days', { label: 'number of days with', gives: 'number' }],
  ['share', { label: 'share of', gives: 'share' }],
  ['recency', { label: 'time since the last', timeless: true, gives: 'duration' }],
  ['gap', { label: 'usual time between', gives: 'duration' }],
]);

/** Functions of one attribute or property. */
export const parts = new Map<string, { label: string; of: ValueKind; gives: ValueKind }>([
  ['anniversary', { label: 'anniversary', of: 'time', gives: 'time' }],
  ['years_since', { label: 'age in years', of: 'time', gives: 'number' }],
  ['year', { label: 'year', of: 'time', gives: 'number' }],
  ['month', { label: 'month (1 to 12)', of: 'time', gives: 'number' }],
  ['weekday', { label: 'weekday (Monday is 1)', of: 'time', gives: 'number' }],
  ['hour', { label: 'hour (0 to 23)', of: 'time', gives: 'number' }],
  ['domain', { label: 'mail domain', of: 'text', gives: 'text' }],
  ['lower', { label: 'lower case', of: 'text', gives: 'text' }],
  ['local_hour', { label: 'local hour, as a time zone', of: 'text', gives: 'number' }],
  ['size', { label: 'number of values', of: 'set', gives: 'number' }],
]);

export const populations = new Map([
  ['avg', "everybody's average"],
  ['median', "everybody's median"],
  ['sum', "everybody's total"],
  ['min', "everybody's lowest"],
  ['max', "everybody's highest"],
]);

export const durationUnits = new Map([
  ['s', 'second'],
  ['m', 'minute'],
  ['h', 'hour'],
  ['d', 'day'],
  ['w', 'week'],
  ['mo', 'month'],
  ['y', 'year'],
]);
