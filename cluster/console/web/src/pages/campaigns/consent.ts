// Who may be mailed, as far as the base's names tell. Campaigns and triggers begin with this.
import { quoteName, quoteText, useRemote, type Client, type Remote, type Schema } from '../../api';
import { checkText } from '../../builder/check';
import type { Group } from '../../builder/model/draft';
import { read } from '../../builder/model/read';
import { namesOf } from '../../ui/names';
import { consentEventOf } from '../contacts/agreement';
import { terms } from '../triggers/text';
import { guessRoles, mailReports, selector, typeOf, type Assignment, type Role } from './roles';

const agreeing = /^(e?mail_?)?(marketing_?)?(opt(ed)?_?in|consent|subscribed)$|^(newsletter|accepts_?marketing)$/i;
const refusing = /^(is_?)?(e?mail_?)?(marketing_?)?(opt(ed)?_?out|unsubscribed)$|^do_?not_?(e?mail|contact)$/i;
const mailChannels = ['email', 'e-mail', 'mail', 'newsletter', 'marketing'];
const agreeingToSms = /^(accepts_?)?(sms|text)_?(marketing_?)?(opt(ed)?_?in|consent|subscribed)$/i;
const refusingSms = /^(is_?)?(sms|text)_?(marketing_?)?(opt(ed)?_?out|unsubscribed)$|^do_?not_?(text|sms|contact)$/i;

/** Where consent is kept as events, as a contact's page writes them, the last word on the channel must not be a no. */
function lastWordOf(schema: Schema, channels: string[]): string[] {
  const kept = consentEventOf(schema);
  if (!kept) return [];
  const onChannel = kept.channel ? `[lower(${quoteName(kept.channel)}) IN (${channels.map(quoteText).join(', ')})]` : '';
  const word = `last(${quoteName(kept.event)}${onChannel}).${quoteName(kept.given)}`;
  return [`(${word} IS NULL OR ${word})`];
}

/** Who may get an SMS, beginning with the attribute that says yes. Empty if the base has none. */
function smsConsentOf(schema: Schema): string {
  const named = (pattern: RegExp) =>
    (schema.attributes ?? []).filter(({ name, type }) => type === 'BOOL' && pattern.test(name)).map(({ name }) => quoteName(name));
  const [yes] = named(agreeingToSms);
  const noRefusal = named(refusingSms).map((name) => `(${name} IS NULL OR NOT ${name})`);
  return yes ? [yes, ...noRefusal, ...lastWordOf(schema, ['sms', 'text', 'marketing'])].join(' AND ') : '';
}

/**
 * The values that say of a contact that they have unsubscribed. The consent is withdrawn too, since stored triggers ask for that. The mark
 * outlasts a later file that gives consent to all its rows.
 */
export function unsubscribing(schema: Schema): { name: string; value: boolean }[] {
  const flags = schema.attributes.filter(({ type, computed }) => type === 'BOOL' && !computed).map(({ name }) => name);
  const isFree = (wanted: string) => ![...schema.attributes, ...schema.event_types].some(({ name }) => name.toLowerCase() === wanted);
  const mark = flags.find((name) => refusing.test(name)) ?? ['unsubscribed', 'email_opt_out'].find(isFree) ?? 'do_not_email';
  const consent = flags.find((name) => agreeing.test(name));
  return [{ name: mark, value: true }, ...(consent === undefined ? [] : [{ name: consent, value: false }])];
}

/** One way in which a contact comes to get no mail. */
export interface Refusal {
  /** The condition that leaves those out who have said no. */
  term: string;
  /** What a new mailing asks: the same, or that the contact has said yes. */
  asked: string;
  /** Goes on from "contacts who". */
  words: string;
}

/** A no counts wherever it arrives: in the shop, at the mail provider or as an event. Of the attributes, one has to say yes. */
export function refusalsOf({ schema, roles }: Assignment): Refusal[] {
  const [attributes, names, reports] = [schema.attributes ?? [], namesOf(schema), mailReports(schema)];
  const refusal = (words: string, term: string, asked = term): Refusal => ({ words, term, asked });
  const named = (pattern: RegExp) => attributes.filter(({ name, type }) => type === 'BOOL' && pattern.test(name)).map(({ name }) => name);
  const flags = named(agreeing).slice(0, 1);
  const hasShop = attributes.some(({ name, type }) => type === 'TEXT' && name === 'email_consent'); // as the preset of Shopify writes it
  const inShop = "(email_consent IS NULL OR email_consent != 'unsubscribed')";
  // The event of a usual name still counts when it has been taken out of the reports.
  const withdrawals = [...roles.unsubscribed, ...guessRoles(schema).unsubscribed];
  const isOfKind = ({ event, kind }: Role) => kind === 'kind' && reports.includes(event);
  const kindsIn = (event: string) =>
    new Set(['unsubscribed', 'complained', ...withdrawals.flatMap((role) => (role.event === event && isOfKind(role) ? role.kinds : []))]);
  const all = [
    ...flags.map((name) =>
      refusal(`said no under “${names.attribute(name)}”`, `(${quoteName(name)} IS NULL OR ${quoteName(name)})`, quoteName(name)),
    ),
    ...named(refusing).map((name) =>
      refusal(`are marked “${names.attribute(name)}”`, `(${quoteName(name)} IS NULL OR NOT ${quoteName(name)})`),
    ),
    ...lastWordOf(schema, mailChannels).map((term) => refusal('withdrew their consent', term)),
    ...(hasShop ? [refusal('unsubscribed in the shop', inShop, flags.length > 0 ? inShop : "email_consent = 'subscribed'")] : []),
    ...withdrawals
      .filter((role) => !isOfKind(role))
      .map((role) => refusal(`did “${names.event(role.event)}”`, `DID NOT ${selector(schema, role)}`)),
    ...reports.map((event) =>
      refusal(
        'unsubscribed or complained at your mail provider',
        `DID NOT ${quoteName(event)}[kind IN (${[...kindsIn(event)].map(quoteText).join(', ')})]`,
      ),
    ),
    // Mail to an address that has bounced for good harms the sender's reputation.
    ...reports
      .filter((event) => typeOf(schema, event, 'permanent') === 'BOOL')
      .map((event) => refusal('have an address that bounced for good', `DID NOT ${quoteName(event)}[kind = 'bounced' AND permanent]`)),
  ];
  return all.filter(({ term }, i) => all.findIndex((other) => other.term === term) === i);
}

export interface Consent {
  /** What a new mailing asks. It is canonical, and empty if the base shows no consent. */
  text: string;
  rows: Group;
  /** The same as `text` for an SMS. */
  sms: string;
  /** With canonical terms, so that they can be found in stored conditions. */
  refusals: Refusal[];
  /** The event types that are nothing but a withdrawal. A trigger on one is about those who have said no. */
  withdrawals: string[];
}

const withdrawalsOf = ({ roles }: Assignment) => roles.unsubscribed.filter(({ kind }) => kind === '').map(({ event }) => event);

export async function loadConsent(client: Client, assignment: Assignment, signal?: AbortSignal): Promise<Consent> {
  const refusals = refusalsOf(assignment);
  const all = (part: 'term' | 'asked') => refusals.map((one) => one[part]).join(' AND ');
  const check = async (condition: string) => {
    const { tree, text, error } = await checkText(client, condition, signal);
    // Rows without it would send to everybody.
    if (tree === undefined && error) throw error;
    return { tree, text, terms: terms(text) };
  };
  const [asked, least, sms] = await Promise.all([check(all('asked')), check(all('term')), check(smsConsentOf(assignment.schema))]);
  return {
    text: asked.text,
    rows: read(asked.tree),
    sms: sms.text,
    refusals: refusals.map((one, i) => ({ ...one, term: least.terms[i] ?? one.term, asked: asked.terms[i] ?? one.asked })),
    withdrawals: withdrawalsOf(assignment),
  };
}

export function useConsent(assignment: Assignment | undefined): Remote<Consent> {
  const key = assignment ? JSON.stringify([refusalsOf(assignment), withdrawalsOf(assignment), smsConsentOf(assignment.schema)]) : null;
  return useRemote(key, async (client, signal) => {
    if (!assignment) throw new Error('the roles are not known yet');
    return loadConsent(client, assignment, signal);
  });
}

/** The refusals that none of the canonical terms heeds. */
export const missedBy = (asked: string[], { refusals }: Pick<Consent, 'refusals'>): Refusal[] =>
  refusals.filter((one) => !asked.includes(one.term) && !asked.includes(one.asked));
