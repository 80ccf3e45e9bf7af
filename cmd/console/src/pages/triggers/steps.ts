// The steps of a flow that follow its first message.
import type { Client } from '../../api';
import * as blank from '../../builder/model/blank';
import type { Group } from '../../builder/model/draft';
import { conditionOf, rowsOf } from '../../mail/rows';
import { unquote } from '../../mail/text';
import type { Definition, Step } from '../../mail/triggers';
import { contactConditionOf } from './conditions';

/** Its `where` is a condition about the event, which rows cannot hold and which is kept as it is. */
export interface StepDraft extends Step {
  rows: Group;
}

export const newStep = (): StepDraft => ({ after: '1d', where: '', rows: blank.group() });

export const contactConditionOfStep = ({ where }: Step, on: Definition['on']): string | undefined =>
  on.kind === 'event' ? contactConditionOf(where) : where;

export async function openStep(client: Client, step: Step, on: Definition['on'], signal: AbortSignal): Promise<StepDraft> {
  const condition = contactConditionOfStep(step, on);
  return condition ? { ...step, where: '', rows: await rowsOf(client, condition, signal) } : { ...step, rows: blank.group() };
}

export function stepText({ after, where, rows, channel }: StepDraft, on: Definition['on']): string {
  const ofContact = conditionOf(rows);
  const condition = where || (ofContact && on.kind === 'event' ? `contact IN (${ofContact})` : ofContact);
  return `THEN AFTER ${after}${condition && ` WHERE (${condition})`}${channel ? ` WITH (channel = ${channel})` : ''}`;
}

/** The words that follow a step's number, such as " by sms". They are empty unless the steps of the flow differ in their channels. */
export function byChannel({ options, steps }: Pick<Definition, 'options' | 'steps'>, step: number): string {
  const channel = steps[step - 2]?.channel ?? options.channel;
  return channel && steps.some((one) => one.channel) ? ` by ${unquote(channel)}` : '';
}
