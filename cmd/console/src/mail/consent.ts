// Where a channel reads its consent, so that an answer such as "these have agreed" can be stored there.
import { quoteName, type Schema } from '../api';
import type { Channel } from './channels';
import { unquote } from './text';

/** An attribute with consent, and the literals that it takes for the two answers. */
export interface ConsentStore {
  attribute: string;
  yes: string;
  no: string;
}

const storeNamed = (attribute: string): ConsentStore => ({ attribute, yes: 'TRUE', no: 'FALSE' });

/** Takes the answers of loads as long as no channel reads an attribute. */
export const firstStore = storeNamed('agreed_to_mail');

/** Returns undefined unless the consent holds just for certain values of one stored attribute. */
export function storeOf({ name }: Channel, schema: Schema): ConsentStore | undefined {
  const store = schema.consent_stores?.find(({ channel }) => channel === name);
  return store && { attribute: store.attribute, yes: store.yes, no: store.no };
}

export const needsNoConsent = ({ consent }: Channel): boolean => consent === 'TRUE';

/**
 * Returns an attribute for a channel's own consent. No other channel reads it, since that one would get the new subscribers too. A stored
 * channel keeps its attribute or gets a new one, which can be filled before the channel reads it.
 */
export function ownAttributeOf(channel: string, all: Channel[], schema: Schema): string {
  const stored = all.find(({ name }) => name === channel);
  const mayExist = (wanted: string) => !stored || unquote(stored.consent) === wanted;
  const isFree = (wanted: string) =>
    !schema.attributes.some(({ name, type, computed }) => name === wanted && (type !== 'BOOL' || computed || !mayExist(wanted))) &&
    !all.some(({ name, consent }) => name !== channel && consent.includes(wanted));
  let attribute = `agreed_to_${channel}`;
  for (let number = 2; !isFree(attribute); number++) attribute = `agreed_to_${channel}_${number}`;
  return attribute;
}

/** The condition that a contact has an address, and has said no neither in `attribute` nor to a channel with that address. */
export function hasNotRefused(address: string, attribute: string, all: Channel[], schema: Schema): string {
  const ofChannels = all.filter((channel) => channel.address === address && storeOf(channel, schema)).map(({ consent }) => consent);
  const stored = schema.attributes.filter(({ name, type }) => type === 'BOOL' && [attribute, firstStore.attribute].includes(name));
  const consents = new Set([...ofChannels, ...stored.map(({ name }) => quoteName(name))]);
  return [`${quoteName(address)} IS NOT NULL`, ...[...consents].map((consent) => `(${consent}) IS NOT FALSE`)].join(' AND ');
}

/** Where "everybody here has agreed" is stored, and of whom it is said. */
export interface Everybody {
  attribute: string;
  where: string;
  /** The attribute has earlier answers, so a write to it cannot be taken back. */
  isStored: boolean;
}

/** The condition for those of them who have no answer yet. */
export const unanswered = ({ attribute, where }: Everybody): string => `${quoteName(attribute)} IS NULL AND ${where}`;

export const agreeing = (everybody: Everybody): string =>
  `UPDATE contacts SET ${quoteName(everybody.attribute)} = TRUE WHERE ${unanswered(everybody)}`;
