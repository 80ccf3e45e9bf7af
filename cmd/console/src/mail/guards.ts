// The options that decide whether and when a trigger sends: how their values are read, and what they mean in words.
import { formatCount, formatDuration, formatNumber } from '../ui/format';
import type { Names } from '../ui/names';
import type { Options } from './options';
import { listItems, unquote } from './text';
import type { Definition } from './triggers';

export const units = {
  ms: { word: 'millisecond', ms: 1 },
  s: { word: 'second', ms: 1000 },
  m: { word: 'minute', ms: 60_000 },
  h: { word: 'hour', ms: 3_600_000 },
  d: { word: 'day', ms: 86_400_000 },
};

export interface Duration {
  /** Empty while it is typed. */
  amount: string;
  unit: keyof typeof units;
}

export function readDuration(text: string): Duration | undefined {
  const [, amount = '', unit] = /^([\d.]*)(ms|[smhd])$/.exec(text) ?? [];
  return unit ? { amount, unit: unit as Duration['unit'] } : undefined;
}

export function millisecondsOf(text: string): number {
  const duration = readDuration(text);
  return duration && /^\d+(\.\d+)?$/.test(duration.amount) ? Number(duration.amount) * units[duration.unit].ms : NaN;
}

export function durationWords(text: string): string {
  const duration = readDuration(text);
  if (duration?.unit === 'm' && Number(duration.amount) > 120) return formatDuration(text);
  return duration ? formatCount(duration.amount || '…', units[duration.unit].word) : text;
}

export interface Quota {
  /** Digits, or for a cap an expression that gives each contact's own number. */
  count: string;
  per: string;
  /** The event type that a cap counts, as in a statement. */
  of: string;
}

export function readQuota(text: string): Quota {
  const [, count = '', per = '', of = ''] = /^(.*) PER ([\d.]*[a-z]+)(?: OF (.*))?$/s.exec(text) ?? [];
  return { count, per, of };
}

export const quotaText = ({ count, per, of }: Quota): string => `${count} PER ${per}${of && ` OF ${of}`}`;

function quotaWords(text: string): string {
  const { count, per } = readQuota(text);
  const number = /^\d*$/.test(count) ? formatCount(count || '…', 'message') : `as many messages as “${count}” says`;
  return `${number} in ${durationWords(per)}`;
}

export const causes = {
  write: 'new activity or a changed attribute',
  time: 'time passing',
  load: 'an imported file',
  merge: 'a merge of two contacts',
  delete: 'a deleted contact',
  definition: 'an edit of the segment',
  refresh: 'a change in a ranking',
};

export const causesOf = (text: string): string[] => listItems(text.slice(1, -1));

/** The name of each guard in the editor. */
export const titles = {
  after: 'Wait before sending',
  hours: 'Send only at certain hours',
  expires: 'Give up when it is too late',
  once: 'Send only once to each contact',
  every: 'Leave time between messages to a contact',
  cap: 'Cap how many messages a contact gets',
  holdout: 'Hold some contacts out, to see whether it works',
  rate: 'Limit the sending speed',
  brake: 'Pause when unusually many come at once',
  causes: 'Send only for certain causes',
  record: 'Record each message as an event',
};

export type Guard = keyof typeof titles;

/** Returns a sentence for each guard that is set. */
export function guardSentences(options: Options, names: Names, zone: string): string[] {
  const clock = options.zone ? `in the contact's time zone (${names.attribute(unquote(options.zone))})` : `(${zone})`;
  const counted = (of: string) => of && `, counting the events “${names.event(unquote(of))}”`;
  const causeWords = (cause: string) => causes[cause as keyof typeof causes] ?? cause;
  const words: Record<Guard | 'channel', (value: string) => string | []> = {
    after: (value) => (millisecondsOf(value) === 0 ? 'Checks again just before sending' : `Waits ${durationWords(value)}`),
    hours: (value) => `Sends only ${unquote(value).replaceAll('-', '–')} ${clock}`,
    expires: (value) => `Gives up after ${durationWords(value)}`,
    once: () => 'Sends only once to each contact',
    every: (value) => `Leaves ${durationWords(value)} between messages to a contact`,
    cap: (value) => `A contact gets at most ${quotaWords(value)}${counted(readQuota(value).of)}`,
    rate: (value) => `Sends at most ${quotaWords(value)}`,
    brake: (value) => `Pauses at more than ${quotaWords(value)}`,
    causes: (value) => `Sends only for ${causesOf(value).map(causeWords).join(', ') || '…'}`,
    record: (value) => `Records each message as “${value ? names.event(unquote(value)) : '…'}”`,
    holdout: (value) => `Holds out ${value || '…'} % of the contacts`,
    // A cap implies the channel `default`, which the user has not chosen.
    channel: (value) => (value === 'default' ? [] : `Is on the channel “${unquote(value)}”`),
  };
  return Object.entries(words).flatMap(([name, say]) => (options[name] === undefined ? [] : say(options[name])));
}

const mostOfCap = 100;

/** The server checks all this too, but speaks of options. */
export function problemsOfGuards(options: Options, on: Definition['on']): string[] {
  const isDuration = (text: string) => millisecondsOf(text) > 0;
  const isQuota = (text: string) => !/^0*$/.test(readQuota(text).count) && isDuration(readQuota(text).per);
  const tests: Partial<Record<Guard, (value: string) => boolean>> = {
    after: (value) => millisecondsOf(value) >= 0,
    expires: isDuration,
    every: isDuration,
    cap: isQuota,
    rate: isQuota,
    brake: isQuota,
    causes: (value) => causesOf(value).length > 0,
    record: (value) => value !== '',
    holdout: (value) => Number(value) > 0 && Number(value) < 100,
  };
  const problems = Object.entries(tests)
    .filter(([name, test]) => options[name] !== undefined && !test(options[name]))
    .map(([name]) => `Complete “${titles[name as Guard]}”, or switch it off.`);
  if (millisecondsOf(options.expires ?? '') <= millisecondsOf(options.after ?? '')) {
    problems.push('It would give up before its wait is over. Make the time until it gives up longer than the wait.');
  }
  if (Number(readQuota(options.cap ?? '').count) > mostOfCap) problems.push(`A cap is at most ${formatNumber(mostOfCap)} messages.`);
  const counting = (['once', 'every', 'cap', 'holdout', 'record'] as const).find((name) => name in options);
  if (counting && on.kind === 'segment' && on.direction === 'both') {
    problems.push(`“${titles[counting]}” needs a trigger for entering or for leaving, not for both.`);
  }
  return problems;
}

/** Why a message waits or was held back, by the server's word for it. */
const reasons: Record<string, string> = {
  after: 'Its wait is not over',
  hours: 'Outside the sending hours',
  operation: 'The contact is being imported or merged',
  turn: 'In the queue, or the trigger is paused',
  once: 'The contact has had it before',
  every: 'Too soon after the last message',
  cap: 'The contact has reached the cap',
  expires: 'It was too late',
  causes: 'Came about in a way that sends nothing, such as an import',
  deleted: 'The contact or the event was deleted',
  overtaken: 'The contact entered or left again meanwhile',
  condition: 'Called off, or the conditions did not hold',
  resumed: 'Given up when the trigger was resumed',
  error: 'Its delay, time zone or cap could not be computed',
  dropped: 'Given up by hand, or by a change of the trigger',
  holdout: 'Held out, to measure the effect',
  step: 'The condition of this step did not hold',
  address: 'The contact has no address',
  consent: 'The contact has not agreed',
  refusal: 'Has unsubscribed, or the address has bounced',
  cancelled: 'The campaign was cancelled',
};

export const reasonWords = (reason: string): string => reasons[reason] ?? reason;
