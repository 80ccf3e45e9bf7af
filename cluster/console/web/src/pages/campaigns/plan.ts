// A send while it is planned, and the statements that store it.
import { quoteName, quoteText, quoteTree } from '../../api';
import type { Group } from '../../builder/model/draft';
import { bucketsPerPercent, isPercentage, write } from '../../builder/model/write';
import { allOf } from '../triggers/conditions';
import { newDraft, onEvent, problemOfHoldOut, problemsOf as problemsOfTrigger, type Draft } from '../triggers/draft';
import { usualChannel } from '../triggers/guards';
import type { Definition } from '../triggers/stored';
import { terms } from '../triggers/text';
import { anyOf, propertiesOf, type Assignment } from './roles';
import { versionName, versions } from './abTest';
import { dueOf, isSpread, type Timing } from './timing';

export interface Plan {
  name: string;
  /** What stands behind IN SEGMENT, or empty. */
  segment: string;
  /** Further segments whose members get it, and segments whose members do not. */
  alsoTo: string[];
  notTo: string[];
  onlyIf: Group;
  /** The planned campaigns whose contacts are left out, held out or not. */
  without: string[];
  /** The share of the audience that each version of an A/B test gets, or undefined for one version. */
  testPercent: string | undefined;
  heldPercent: string;
  timing: Timing;
  /** The trigger that hands the mails over: a stored one's name, a new one, or none. */
  via: string | Draft | undefined;
}

const buckets = (percent: string) => Math.round(Number(percent) * bucketsPerPercent);
export const plannedFor = (names: string[]) =>
  `planned[${names.length === 1 ? `campaign = ${quoteText(names[0] ?? '')}` : `campaign IN (${names.map(quoteText).join(', ')})`}]`;
const drawOf = ({ name }: Plan) => `bucket(${quoteText(`versions of ${name.trim()}`)})`;

/** The campaigns that a plan makes. */
export function namesOf({ name, testPercent }: Plan): string[] {
  return testPercent === undefined ? [name.trim()] : versions.map((version) => versionName(name.trim(), version));
}

export const membersOf = ({ segment, alsoTo }: Plan): string => anyOf([segment, ...alsoTo].map((one) => `IN SEGMENT ${one}`));

export function audienceOf(plan: Plan): string {
  const { tree } = write(plan.onlyIf);
  return [
    membersOf(plan),
    ...plan.notTo.map((one) => `NOT (IN SEGMENT ${one})`),
    ...(tree === undefined ? [] : [quoteTree(tree)]),
    ...(plan.without.length > 0 ? [`DID NOT ${plannedFor(plan.without)}`] : []),
    ...(plan.testPercent === undefined ? [] : [`${drawOf(plan)} < ${versions.length * buckets(plan.testPercent)}`]),
  ].join(' AND ');
}

/** The name draws the hold-out, so each campaign has another one, and a repeat has the same. */
export function heldOf({ name, heldPercent }: Plan): string {
  return `bucket(${quoteText(`hold-out of ${name.trim()}`)}) < ${buckets(heldPercent)}`;
}

export const recipientsOf = (plan: Plan): string => `${audienceOf(plan)} AND NOT (${heldOf(plan)})`;

export const viaOf = ({ via = '' }: Plan): string => (typeof via === 'string' ? via : via.name.trim());

/** The server remembers the ID of a send also after its events are deleted. So each use of a cancelled campaign's name has its own. */
export const idOf = (plan: Plan, use: number): string => `${namesOf(plan)[0]}${use > 1 ? ` (use ${use})` : ''}`;

/** Its ID makes it safe to repeat. DID NOT also spares those whom a statement with another ID has planned. */
export function trackStatement(assignment: Assignment, plan: Plan, use = 1): string {
  const [first = '', second = ''] = namesOf(plan).map(quoteText);
  // One draw decides between the versions, so nobody gets both.
  const campaign =
    plan.testPercent === undefined ? first : `CASE WHEN ${drawOf(plan)} < ${buckets(plan.testPercent)} THEN ${first} ELSE ${second} END`;
  const values = [
    `campaign = ${campaign}`,
    `held = ${heldOf(plan)}`,
    `due = ${dueOf(plan.timing, plan.name.trim(), assignment)}`,
    ...(plan.via === undefined ? [] : [`via = ${quoteText(viaOf(plan))}`]),
  ];
  return `TRACK planned FOR contacts\nWHERE ${audienceOf(plan)} AND DID NOT ${plannedFor(namesOf(plan))}\nID ${quoteText(idOf(plan, use))} (${values.join(', ')})`;
}

/** The event as which a new trigger records its mails. A provider that reports them itself needs none. */
function recordOf({ schema, roles: { sent } }: Assignment): string | undefined {
  if (sent.length > 0) return sent.find(({ kind, campaign }) => kind === '' && campaign === 'campaign')?.event;
  return schema.event_types?.some(({ name }) => name === 'sent') ? undefined : 'sent';
}

/** The statements that give the base what a plan needs and it lacks. */
export function declarations(assignment: Assignment, plan: Plan): string[] {
  const { schema, roles } = assignment;
  const needed = ['campaign TEXT', 'held BOOL', 'due TIMESTAMP', 'via TEXT'];
  const lacking = needed.filter((property) => !propertiesOf(schema, 'planned').some(({ name }) => property.startsWith(`${name} `)));
  const ofPlans = schema.event_types?.some(({ name }) => name === 'planned')
    ? `ALTER EVENT planned ADD (${lacking.join(', ')})`
    : `CREATE EVENT IF NOT EXISTS planned (${needed.join(', ')}) ID event_id`;
  const recordsAnew = typeof plan.via === 'object' && roles.sent.length === 0 && recordOf(assignment) !== undefined;
  return [...(lacking.length > 0 ? [ofPlans] : []), ...(recordsAnew ? ['CREATE EVENT IF NOT EXISTS sent (campaign TEXT)'] : [])];
}

const ownTerms = (trigger: string) => ['NOT held', `via = ${quoteText(trigger)}`];

export function newReceiver(assignment: Assignment, fields: string[]): Draft {
  const record = recordOf(assignment);
  const on = { ...onEvent('planned'), due: 'due' };
  return {
    ...newDraft(on, fields),
    name: 'Campaign mails',
    options: { channel: usualChannel, ...(record && { record: quoteName(record) }) },
  };
}

/** The trigger sends only the plans that name it, and asks for consent again when a mail is due. */
export function receiverOf(draft: Draft, consent: Group): Draft {
  return { ...draft, conditions: { ...draft.conditions, ofContact: consent, other: ownTerms(draft.name.trim()) } };
}

export const isOnPlans = ({ on }: Definition): boolean => on.kind === 'event' && on.event === 'planned';

/** Says whether a trigger sends exactly the mails of the plans that name it, when they are due. */
export function isReceiver(definition: Definition): boolean {
  const { name, on } = definition;
  return isOnPlans(definition) && on.kind === 'event' && on.due === 'due' && ownTerms(name).every((term) => terms(on.where).includes(term));
}

/** A receiver without the steps that only tie it to its plans. */
export function withoutTies(definition: Definition): Definition {
  const { name, on } = definition;
  if (on.kind !== 'event') return definition;
  return { ...definition, on: { ...on, due: '', where: allOf(terms(on.where).filter((term) => !ownTerms(name).includes(term))) } };
}

const mostTestPercent = 100 / versions.length;
const isTestPercent = (text: string | undefined) =>
  text === undefined || (isPercentage(text) && buckets(text) > 0 && Number(text) <= mostTestPercent);

/** Says what keeps the audience from being counted. */
export function problemsOfAudience(plan: Plan): string[] {
  return [
    plan.segment === '' && 'Choose the segment.',
    write(plan.onlyIf).unfinished.size > 0 && 'Finish or remove the unfinished condition.',
    !isTestPercent(plan.testPercent) && `Each version gets more than 0 % and at most ${mostTestPercent} %.`,
    problemOfHoldOut(plan.heldPercent),
  ].filter((problem) => problem !== false);
}

export function problemsOf(plan: Plan, ofTiming: string[]): string[] {
  const problems = [
    plan.name.trim() === '' && 'Give the campaign a name.',
    ...problemsOfAudience(plan),
    ...ofTiming,
    isSpread(plan.timing) && plan.via === undefined && 'Mails with times of their own need a trigger. Choose one under “Delivery”.',
  ];
  return [...problems.filter((problem) => problem !== false), ...(typeof plan.via === 'object' ? problemsOfTrigger(plan.via, true) : [])];
}
