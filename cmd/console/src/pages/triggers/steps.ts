// The steps of a flow that follow its first message.
import type { Client } from '../../api';
import * as blank from '../../builder/model/blank';
import type { Group } from '../../builder/model/draft';
import { conditionOf, rowsOf } from '../../mail/rows';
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

export function stepText({ after, where, rows }: StepDraft, on: Definition['on']): string {
  const ofContact = conditionOf(rows);
  const condition = where || (ofContact && on.kind === 'event' ? `contact IN (${ofContact})` : ofContact);
  return `THEN AFTER ${after}${condition && ` WHERE (${condition})`}`;
}
