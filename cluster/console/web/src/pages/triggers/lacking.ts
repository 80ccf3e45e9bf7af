// A trigger keeps the consent that it was made with. A shop or a mail provider that is connected later brings refusals that it does not know.
import { quoteName, quoteText, type Client } from '../../api';
import { loadConsent, missedBy, type Consent, type Refusal } from '../campaigns/consent';
import { loadAssignment } from '../campaigns/roles';
import { allOf, contactConditionOf, noConditions } from './conditions';
import { alteration, draftOf } from './draft';
import { isMembership, loadCandidates, type Candidate } from './segments';
import { splitIn } from './split';
import { storedTriggers, type Definition, type OnEvent } from './stored';
import { alternatives, terms } from './text';

/** What triggers have to heed. */
export type Demands = Pick<Consent, 'refusals' | 'withdrawals' | 'sms'>;

export interface Lack {
  trigger: Definition;
  /** The refusals that it does not heed. */
  missed: Refusal[];
  /** What mends it. Undefined if that would send to those who then leave its segment. */
  statement: string | undefined;
  /** The segment that the statement narrows, if it is the user's own and may serve other ends too. */
  ownSegment?: string;
}

/** The terms of a condition, and those of the segments that it requires. */
function required(condition: string, segments: Candidate[]): string[] {
  return terms(condition).flatMap((term) => {
    const segment = segments.find(({ name }) => isMembership(term, name));
    return segment && segment.kind !== 'static' ? required(segment.condition, segments) : term;
  });
}

/** A refusal is heeded too if it keeps a contact from version A, and only their consent to SMS lets them through to B. */
export function missedWith(asked: string[], fields: string[], demands: Demands): Refusal[] {
  const [split, [agreesToSms]] = [splitIn(fields), terms(demands.sms)];
  const missed = missedBy(asked, demands);
  if (!split || !('condition' in split) || agreesToSms === undefined) return missed;
  const heeds = (condition: string, refusal: Refusal) => missedBy(terms(condition), { refusals: [refusal] }).length === 0;
  const leavesOnlySms = (refusal: Refusal) =>
    asked.some((term) => alternatives(term).every((way) => heeds(way, refusal) || terms(way).includes(agreesToSms)));
  return missed.filter((refusal) => !heeds(split.condition, refusal) || !leavesOnlySms(refusal));
}

function missedOn({ event, where }: OnEvent, fields: string[], demands: Demands, segments: Candidate[]): Refusal[] {
  const asked = terms(where).flatMap((term) => required(contactConditionOf(term) ?? '', segments));
  return demands.withdrawals.includes(event) ? [] : missedWith(asked, fields, demands);
}

const conditionOf = (refusals: Refusal[]) => allOf(refusals.map(({ term }) => term));

/** The occasion of a trigger on an event, without the contacts who have said no. */
export function heeding(on: OnEvent, fields: string[], demands: Demands, segments: Candidate[]): OnEvent {
  const missed = missedOn(on, fields, demands, segments);
  return missed.length === 0 ? on : { ...on, where: allOf([...terms(on.where), `contact IN (${conditionOf(missed)})`]) };
}

function lackOf(trigger: Definition, demands: Demands, segments: Candidate[], all: Definition[]): Lack | undefined {
  const { on, fields } = trigger;
  if (on.kind === 'event') {
    const requiring = ({ where }: OnEvent) => draftOf(trigger, { ...noConditions(), other: terms(where) });
    const statement = alteration(requiring(on), requiring(heeding(on, fields, demands, segments)))?.statement;
    return { trigger, missed: missedOn(on, fields, demands, segments), statement };
  }
  const segment = segments.find(({ name }) => name === on.segment);
  if (!segment || on.direction !== 'entered') return undefined;
  const missed = missedWith(required(segment.condition, segments), fields, demands);
  const narrowed = `CREATE OR REPLACE LIVE SEGMENT ${quoteName(segment.name)} AS (${segment.condition}) AND ${conditionOf(missed)}`;
  const sendsToLeavers = all.some(({ on }) => on.kind === 'segment' && on.segment === segment.name && on.direction !== 'entered');
  return {
    trigger,
    missed,
    statement: sendsToLeavers ? undefined : `${narrowed} WITH (if_version = ${quoteText(segment.version)}, triggers = false)`,
    ownSegment: segment.isForTriggers ? undefined : segment.name,
  };
}

export function lacksOf(all: Definition[], demands: Demands, segments: Candidate[]): Lack[] {
  return all.flatMap((trigger) => lackOf(trigger, demands, segments, all) ?? []).filter(({ missed }) => missed.length > 0);
}

/** Triggers on one segment are mended together. */
export const statementsOf = (lacks: Lack[]): string[] => [...new Set(lacks.flatMap(({ statement }) => statement ?? []))];

/** Makes the named triggers heed all refusals. It reads the base anew, which may just have got a source. */
export async function mend(client: Client, names: string[]): Promise<void> {
  if (names.length === 0) return;
  const consent = await loadConsent(client, await loadAssignment(client, await client.schema()));
  const [triggers, segments] = await Promise.all([client.query('SHOW TRIGGERS'), loadCandidates(client)]);
  const all = storedTriggers(triggers).map(({ definition }) => definition);
  const lacks = lacksOf(all, consent, segments).filter(({ trigger }) => names.includes(trigger.name));
  for (const statement of statementsOf(lacks)) await client.query(statement);
}
