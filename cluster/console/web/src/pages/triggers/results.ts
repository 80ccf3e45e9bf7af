// What the results of a trigger or a flow are counted from.
import { quoteName, quoteText, type Client } from '../../api';
import { checkText } from '../../builder/check';
import type { Draw } from '../campaigns/comparison';
import type { Mailing } from '../campaigns/report';
import { typeOf, type Assignment } from '../campaigns/roles';
import { allOf, eventTermsOf, holdOutIn } from './conditions';
import { readDuration } from './guards';
import { holdOutOf, holdOutTerm, type HoldOut } from './holdOut';
import { entryOf } from './occasions';
import { isMembership, loadCandidates, type Candidate } from './segments';
import { stepOf } from './series';
import { storedTriggers, type Definition } from './stored';
import { terms, unquote } from './text';

/** Results take more to count than the state of a trigger, so they are renewed less often. */
export const resultsEveryMs = 30_000;

const recordOf = ({ options }: Definition) => unquote(options.record ?? '');

export const isRecorded = (definition: Definition, { schema }: Assignment): boolean =>
  ['TEXT', 'KEY'].includes(typeOf(schema, recordOf(definition), 'trigger') ?? '');

/** The mails of some triggers as one mailing. Undefined if none of them records its messages under its name. */
export function mailingOf(name: string, steps: Definition[], assignment: Assignment, days: number): Mailing | undefined {
  const recorded = steps.filter((step) => isRecorded(step, assignment));
  if (recorded.length === 0) return undefined;
  const sent = [...new Set(recorded.map(recordOf))].map((event) => ({ event, campaign: 'trigger', kind: '', kinds: [], amount: '' }));
  const own = { ...assignment, roles: { ...assignment.roles, sent } };
  return { assignment: own, name, days, isTrigger: true, steps: recorded.map((step) => step.name) };
}

const groupsOf = (holdOut: HoldOut) => ({ isHeld: `NOT (${holdOutTerm(holdOut)})`, since: holdOut.since });

/** The millisecond makes an instant of a day. */
const after = (moment: string, ...waits: (string | undefined)[]) =>
  `(${[moment, '1ms', ...waits.filter((wait) => readDuration(wait ?? ''))].join(' + ')})`;

/** A later step may be on a part of the segment that has the hold-out. */
export function drawOnSegment(name: string, wait: string | undefined, all: Candidate[]): Draw | null {
  const required = terms(all.find((segment) => segment.name === name)?.condition ?? '');
  const [first = ''] = required;
  const wider = all.find((segment) => isMembership(first, segment.name));
  const [holdOut] = required.flatMap((term) => holdOutOf(term) ?? []);
  if (!holdOut) return wider ? drawOnSegment(wider.name, wait, all) : null;
  const entry = entryOf(first);
  if (entry) return { ...groupsOf(holdOut), start: after(entry, wait) };
  if (wider?.kind !== 'live') return null;
  // A statement can ask whether a contact has entered, but not when.
  const [segment, since] = [`SEGMENT ${quoteName(wider.name)}`, quoteText(holdOut.since)];
  const startOf = (who: string) => `CASE WHEN ${who} THEN CAST(${since} AS TIMESTAMP) END`;
  return {
    ...groupsOf(holdOut),
    start: startOf(`ENTERED ${segment} SINCE ${since}`),
    startOfMembers: startOf(`IN ${segment} OR LEFT ${segment} SINCE ${since}`),
  };
}

/** The hold-out lies in the segment, so a copy of a trigger has that of its original. */
async function sharedDraw(
  client: Client,
  name: string,
  segment: string,
  wait: string | undefined,
  signal: AbortSignal,
): Promise<Draw | null> {
  const [segments, triggers] = await Promise.all([loadCandidates(client, signal), client.query('SHOW TRIGGERS', { signal })]);
  const draw = drawOnSegment(segment, wait, segments);
  if (!draw) return null;
  const isRival = ({ name: other, on }: Definition) =>
    stepOf(other).series !== stepOf(name).series &&
    on.kind === 'segment' &&
    drawOnSegment(on.segment, undefined, segments)?.since === draw.since;
  const rivals = storedTriggers(triggers).filter(({ definition, delivered }) => delivered !== 0 && isRival(definition));
  return { ...draw, rivals: rivals.map(({ definition }) => definition.name) };
}

/** Null if the trigger has no hold-out. Conditions on the contact are left aside, since the mail itself may have changed them. */
export async function drawOf(client: Client, { name, on, options }: Definition, signal: AbortSignal): Promise<Draw | null> {
  if (on.kind === 'segment') return sharedDraw(client, name, on.segment, options.after, signal);
  const holdOut = holdOutIn(on.where);
  if (!holdOut) return null;
  const own = eventTermsOf(on);
  const filtered = `${quoteName(on.event)}[${allOf(own)}]`;
  const fits = own.length > 0 && !(await checkText(client, `DID ${filtered}`, signal)).error;
  const first = `first(${fits ? filtered : quoteName(on.event)} SINCE ${quoteText(holdOut.since)}).time`;
  return { ...groupsOf(holdOut), start: after(first, on.due, options.after) };
}
