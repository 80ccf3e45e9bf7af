// The steps of a flow that follow its first message.
import type { Client } from '../../api';
import * as blank from '../../builder/model/blank';
import type { Group } from '../../builder/model/draft';
import { conditionOf, rowsOf } from '../../mail/rows';
import { allOf, namePattern, outline, terms, unquote } from '../../mail/text';
import type { Definition, Step } from '../../mail/triggers';
import { contactConditionOf } from './conditions';
import { mailsOf } from './record';

/** Its `where` is a condition about the event, which rows cannot hold and which is kept as it is. */
export interface StepDraft extends Step {
  rows: Group;
  /** What stands behind DID for the reactions to the message before that make the contact skip the step. */
  skippedBy?: string[];
}

export const newStep = (): StepDraft => ({ after: '1d', where: '', rows: blank.group() });

export const contactConditionOfStep = ({ where }: Step, on: Definition['on']): string | undefined =>
  on.kind === 'event' ? contactConditionOf(where) : where;

type Flow = Pick<Definition, 'name' | 'on' | 'options'>;

const sinceMessage = new RegExp(String.raw` SINCE last\((${namePattern})\[trigger = ('.*')\]\)\.time$`, 'su');

/** Returns the reaction that a term rules out since the flow's last message, if it is such a term. */
function reactionIn(term: string, { name, options }: Flow): string | undefined {
  const [since = '', record = '', trigger = ''] = sinceMessage.exec(term) ?? [];
  const head = term.slice(0, -since.length);
  const isOfFlow = since !== '' && unquote(record) === unquote(options.record ?? '') && unquote(trigger) === name;
  return isOfFlow && /^DID NOT \S+$/.test(outline(head)) ? head.slice('DID NOT '.length) : undefined;
}

export async function openStep(client: Client, step: Step, flow: Flow, signal: AbortSignal): Promise<StepDraft> {
  const condition = contactConditionOfStep(step, flow.on);
  if (!condition) return { ...step, rows: blank.group() };
  const skippedBy = terms(condition).flatMap((term) => reactionIn(term, flow) ?? []);
  const others = skippedBy.length > 0 ? allOf(terms(condition).filter((term) => !reactionIn(term, flow))) : condition;
  return { ...step, where: '', skippedBy, rows: await rowsOf(client, others, signal) };
}

export function stepText({ after, where, rows, channel, skippedBy = [] }: StepDraft, flow: Flow): string {
  // A window of the step's own wait would lose the reaction while the step waits for its sending hours.
  const silence = skippedBy.map((reaction) => `DID NOT ${reaction} SINCE last(${mailsOf({ ...flow, name: flow.name.trim() })}).time`);
  const ofContact = [conditionOf(rows), ...silence].filter(Boolean).join(' AND ');
  const condition = where || (ofContact && flow.on.kind === 'event' ? `contact IN (${ofContact})` : ofContact);
  return `THEN AFTER ${after}${condition && ` WHERE (${condition})`}${channel ? ` WITH (channel = ${channel})` : ''}`;
}

/** The words that follow a step's number, such as " by sms". They are empty unless the steps of the flow differ in their channels. */
export function byChannel({ options, steps }: Pick<Definition, 'options' | 'steps'>, step: number): string {
  const channel = steps[step - 2]?.channel ?? options.channel;
  return channel && steps.some((one) => one.channel) ? ` by ${unquote(channel)}` : '';
}
