import { numberOf, records, textOf, useRemote, type Answer, type Client, type Remote } from '../api';
import { href } from '../ui/route';
import type { Said } from '../ui/states';
import { lastErrorOf } from './lastError';
import type { Options } from './options';
import { listItems, namePattern, outline, requoted, splitBy, unquote } from './text';

export type Direction = 'entered' | 'left' | 'both';

export type Made = 'anniversary' | 'signUp' | 'schedule';

export interface Schedule {
  days: string[];
  hour: number;
  /** Empty if it has no end. */
  lastDay: string;
}

export interface OnSegment {
  kind: 'segment';
  segment: string;
  direction: Direction;
  /** In a draft: `segment` names one that the trigger will make, and no stored one. */
  made?: Made;
  schedule?: Schedule;
}

export interface OnEvent {
  kind: 'event';
  event: string;
  /** These three are what follows AS, AFTER and WHERE, or empty. */
  alias: string;
  due: string;
  where: string;
}

/** A later step of a flow: what follows its AFTER, and its condition or nothing. */
export interface Step {
  after: string;
  where: string;
  /** Its own channel as a statement has it. Undefined for that of the trigger. */
  channel?: string;
}

/** All that the server tells of a definition. It keeps the path of the URL and the values of headers to itself. */
export interface Definition {
  name: string;
  on: OnSegment | OnEvent;
  receiver: string;
  fields: string[];
  headers: string[];
  /** Without fields and headers. */
  options: Options;
  steps: Step[];
  version: string;
}

export type Tally = [reason: string, count: number][];

export const totalOf = (tally: Tally): number => tally.reduce((sum, [, count]) => sum + count, 0);

/** A row of SHOW TRIGGERS. */
export interface Stored {
  definition: Definition;
  state: string;
  delivered: number | null;
  failed: number | null;
  skipped: number | null;
  waiting: number | null;
  waitingFor: Tally;
  heldBack: number | null;
  heldBackBy: Tally;
  lagSeconds: number | null;
  error: Said | undefined;
  errorAt: string;
}

/** It has no receiver of its own. */
export const followsChannel = ({ receiver }: Pick<Definition, 'receiver'>): boolean => receiver.startsWith('channel ');

export function readSteps(text: string): Step[] {
  return splitBy(text, outline(text), 'THEN AFTER ')
    .slice(1)
    .map((step) => {
      const [head = '', options] = splitBy(step.trim(), outline(step.trim()), ' WITH ');
      const [, after = '', where = ''] = /^(\S+)(?: WHERE \((.*)\))?$/s.exec(head) ?? [];
      const channel = options && readOptions(options.slice(1, -1)).options.channel;
      return { after, where, ...(channel && { channel: requoted(channel) }) };
    });
}

const eventHead = new RegExp(`^ON EVENT (${namePattern})(?: AS (${namePattern}))?(?: AFTER (.*))?$`, 'su');

function readEvent(sends: string): OnEvent {
  const at = outline(sends).indexOf(' WHERE ');
  const [, event = '', alias = '', due = ''] = eventHead.exec(at < 0 ? sends : sends.slice(0, at)) ?? [];
  return { kind: 'event', event: unquote(event), alias, due, where: at < 0 ? '' : sends.slice(at + ' WHERE '.length) };
}

export function readOptions(text: string): Pick<Definition, 'fields' | 'headers' | 'options'> {
  const pairs = listItems(text).flatMap((item) => {
    const [, name, value = ''] = /^(\w+) = (.*)$/s.exec(item) ?? [];
    return name ? [[name, value] as const] : [];
  });
  const { fields = '', headers = '', ...options }: Options = Object.fromEntries(pairs);
  return {
    fields: listItems(fields.slice(1, -1)),
    headers: listItems(headers.slice(1, -1)).map((header) => unquote(header.slice(0, header.lastIndexOf(' = ')))),
    options,
  };
}

export function tally(text: string): Tally {
  return listItems(text).map((item) => [item.replace(/ \d+$/, ''), Number(/\d+$/.exec(item)?.[0])]);
}

function storedTriggers(answer: Answer): Stored[] {
  return records(answer).map((row) => ({
    definition: {
      name: textOf(row.trigger),
      on:
        row.segment === null
          ? readEvent(textOf(row.sends))
          : { kind: 'segment', segment: textOf(row.segment), direction: textOf(row.sends) as Direction },
      receiver: textOf(row.receiver),
      ...readOptions(textOf(row.options)),
      steps: readSteps(textOf(row.steps)),
      version: textOf(row.version),
    },
    state: textOf(row.state),
    delivered: numberOf(row.delivered),
    failed: numberOf(row.parked),
    skipped: numberOf(row.skipped),
    waiting: numberOf(row.waiting),
    waitingFor: tally(textOf(row.waiting_for)),
    heldBack: numberOf(row.held_back),
    heldBackBy: tally(textOf(row.held_back_by)),
    lagSeconds: numberOf(row.lag_seconds),
    error: lastErrorOf(row),
    errorAt: textOf(row.error_at),
  }));
}

const loadTriggers = async (client: Client, signal?: AbortSignal): Promise<Stored[]> =>
  storedTriggers(await client.query('SHOW TRIGGERS', { signal }));

/** With `isAsked` false nothing is asked, as for a caller without the role export. */
export function useTriggers({ isAsked = true, everyMs = 0 } = {}): Remote<Stored[]> {
  return useRemote(isAsked ? 'triggers' : null, loadTriggers, { everyMs });
}

/** Returns the question whether the trigger of a name passes a test now. */
export const triggerIs = (name: string, test: (trigger: Stored) => boolean) => async (client: Client) =>
  (await loadTriggers(client)).some((one) => one.definition.name === name && test(one));

export const triggerLink = (name: string, ...more: string[]): string => href(['triggers', 'saved', name, ...more]);
