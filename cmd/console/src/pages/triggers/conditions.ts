// The WHERE of a trigger on events, in the parts that the editor has controls for.
import { quoteName, quoteTree, type Client } from '../../api';
import { checkText } from '../../builder/check';
import * as blank from '../../builder/model/blank';
import type { Group } from '../../builder/model/draft';
import { write } from '../../builder/model/write';
import type { Options } from '../../mail/options';
import { rowsOf } from '../../mail/rows';
import { allOf, namePattern, outline, terms, unquote } from '../../mail/text';
import type { Definition, OnEvent } from '../../mail/triggers';

export interface Conditions {
  ofEvent: Group;
  ofContact: Group;
  /** The event types that call the message off if they come after the event. Its own type does so only with the properties of `ofEvent`. */
  unless: string[];
  /** The terms that no control holds. They are kept as they are. */
  other: string[];
  /** In a new trigger: the channel whose fall-back it is. On a segment, this and `ofContact` go into a segment that it makes. */
  outOfReachOf?: string;
}

export const noConditions = (): Conditions => ({ ofEvent: blank.group(), ofContact: blank.group(), unless: [], other: [] });

/** What a contact does on the way to a purchase. */
const beforePurchase = /cart|basket|checkout|browse|view|visit/i;
/** These have such a word in them, and come after it. */
const afterPurchase = /review|complete/i;

/** A reminder to buy is called off by the `purchases`. */
export function firstConditions(on: Definition['on'], purchases: string[]): Conditions {
  const reminds = on.kind === 'event' && beforePurchase.test(on.event) && !afterPurchase.test(on.event) && !purchases.includes(on.event);
  return { ...noConditions(), unless: reminds ? purchases : [] };
}

/** A cart has an event for each item, and a visit one for each page. Only a purchase deserves a message each time. */
export function firstGuards(on: Definition['on'], purchases: string[]): Partial<Options> {
  return on.kind === 'event' && !purchases.includes(on.event) ? { every: '1d' } : {};
}

const unlessTerm = new RegExp(`^DID NOT (${namePattern}) SINCE time$`, 'u');

export function unlessOf(term: string): string | undefined {
  const event = unlessTerm.exec(term)?.[1];
  return event && unquote(event);
}

/** Returns the condition on the contact that a term is. Elsewhere a name may mean a property of the event. */
export function contactConditionOf(term: string): string | undefined {
  if (/^contact IN #+$/.test(outline(term)) && !/^contact IN \((SELECT |')/.test(term)) return term.slice('contact IN ('.length, -1);
  return /^(NOT )?IN SEGMENT \S+$/.test(outline(term)) ? term : undefined;
}

const repeatTerm = new RegExp(String.raw`^DID NOT (${namePattern})(?:\[(.*)\])? SINCE time \+ 1ms$`, 'su');

const remainingTerms = (where: string) => terms(where).filter((term) => !unlessOf(term) && !contactConditionOf(term));

/** The term by which a later event of the trigger's own type and properties calls a message off. */
export function repeatIn({ event, where }: OnEvent): string | undefined {
  const remaining = remainingTerms(where);
  return remaining.find((term) => {
    const [, type, filter = ''] = repeatTerm.exec(term) ?? [];
    const own = remaining.filter((other) => other !== term);
    return type !== undefined && unquote(type) === event && allOf(terms(filter)) === allOf(own);
  });
}

/** The terms of a WHERE that are about the event itself. */
export const eventTermsOf = (on: OnEvent): string[] => remainingTerms(on.where).filter((term) => term !== repeatIn(on));

export async function readConditions(client: Client, on: OnEvent, signal: AbortSignal): Promise<Conditions> {
  const { event, where } = on;
  const sorted: Record<Exclude<keyof Conditions, 'outOfReachOf'>, string[]> = { ofEvent: [], ofContact: [], unless: [], other: [] };
  const holds = async (condition: string) => !(await checkText(client, condition, signal)).error;
  for (const term of terms(where)) {
    const [unless, ofContact] = [term === repeatIn(on) ? event : unlessOf(term), contactConditionOf(term)];
    // Written by hand without the millisecond, the term is not the one that the control writes.
    if (unlessOf(term) === event) sorted.other.push(term);
    else if (unless) sorted.unless.push(unless);
    else if (ofContact && (await holds(ofContact))) sorted.ofContact.push(ofContact);
    else if (await holds(`DID ${quoteName(event)}[${term}]`)) sorted.ofEvent.push(term);
    else sorted.other.push(term);
  }
  const group = (conditions: string[]) => rowsOf(client, allOf(conditions), signal);
  return { ...sorted, ofEvent: await group(sorted.ofEvent), ofContact: await group(sorted.ofContact) };
}

export function whereOf(on: Definition['on'], { ofEvent, ofContact, unless, other, outOfReachOf }: Conditions): string {
  const [eventTree, contactTree] = [write(ofEvent).tree, write(ofContact).tree];
  const filter = eventTree === undefined ? '' : `[${quoteTree(eventTree)}]`;
  // Without the millisecond an event would call off its own message.
  const since = (event: string) => (on.kind === 'event' && event === on.event ? `${filter} SINCE time + 1ms` : ' SINCE time');
  return allOf([
    ...(eventTree === undefined ? [] : [quoteTree(eventTree)]),
    ...(contactTree === undefined ? [] : [`contact IN (${quoteTree(contactTree)})`]),
    ...(outOfReachOf ? [`contact IN (NOT REACHABLE BY ${outOfReachOf})`] : []),
    ...unless.map((event) => `DID NOT ${quoteName(event)}${since(event)}`),
    ...other,
  ]);
}

export function isFinished({ ofEvent, ofContact }: Conditions): boolean {
  return write(ofEvent).unfinished.size === 0 && write(ofContact).unfinished.size === 0;
}
