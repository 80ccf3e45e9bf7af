// What a template needs of a base, and which of the base's events and attributes could be that.
import { isNumeric, quoteName, quoteText, type Schema } from '../../../api';
import { reachableBy, type Channel } from '../../../mail/channels';
import type { EventRole } from '../../../mail/roles';
import type { Names, Option } from '../../../ui';

/** Its id is its text in a condition. */
export interface Candidate extends Option {
  isLikely: boolean;
}

export type Part =
  'purchase' | 'cart' | 'view' | 'sent' | 'opened' | 'clicked' | 'amount' | 'birthday' | 'joined' | 'latitude' | 'longitude' | 'consent';

export type Fit = Partial<Record<Part, string>>;

export interface Setting {
  schema: Schema;
  names: Names;
  /** What is chosen for the parts before this one. */
  fit: Fit;
  mayUsePersonal: boolean;
  channels: Channel[];
  roles: EventRole[];
}

const wordsOf = (name: string) =>
  name
    .replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .replace(/[\s_.-]+/g, ' ')
    .toLowerCase();

const fits = (pattern: RegExp, { name, display_name = '' }: { name: string; display_name?: string }) =>
  pattern.test(wordsOf(name)) || pattern.test(wordsOf(display_name));

const attributesOf = ({ schema, mayUsePersonal }: Setting) =>
  (schema.attributes ?? []).filter(({ personal }) => mayUsePersonal || !personal);

/** The presets of mail providers keep all in one type of events, and say in `kind` what happened. */
const isOfMailPreset = (properties: { name: string }[]) =>
  ['kind', 'message', 'machine'].every((own) => properties.some(({ name }) => name === own));

const events =
  (pattern: RegExp, role?: string, kinds: string[] = []) =>
  ({ schema, names, roles }: Setting): Candidate[] =>
    (schema.event_types ?? []).flatMap((type) => {
      // What the base has declared goes before any name.
      const declared = roles.filter((one) => one.role === role).map(({ event }) => event);
      const isLikely = declared.length > 0 ? declared.includes(type.name) : fits(pattern, type);
      const [id, label] = [quoteName(type.name), names.event(type.name)];
      if (kinds.length === 0 || !isOfMailPreset(type.properties ?? [])) return { id, label, isLikely };
      return {
        id: `${id}[kind IN (${kinds.map(quoteText).join(', ')}) AND NOT machine]`,
        label: `${label}: ${kinds.join(' or ')}`,
        isLikely: true,
      };
    });

function dates(pattern: RegExp, setting: Setting): Candidate[] {
  return attributesOf(setting)
    .filter(({ type }) => type === 'DATE' || type === 'TIMESTAMP')
    .map((attribute) => ({
      id: quoteName(attribute.name),
      label: setting.names.attribute(attribute.name),
      isLikely: fits(pattern, attribute),
    }));
}

const coordinates =
  (pattern: RegExp) =>
  (setting: Setting): Candidate[] =>
    attributesOf(setting)
      .filter((attribute) => isNumeric(attribute.type) && fits(pattern, attribute))
      .map(({ name }) => ({ id: quoteName(name), label: setting.names.attribute(name), isLikely: true }));

function amounts({ schema, names, fit }: Setting): Candidate[] {
  const type = schema.event_types?.find(({ name }) => quoteName(name) === fit.purchase);
  if (!type) return [];
  const numbers = (type.properties ?? []).filter((property) => isNumeric(property.type));
  const own = numbers.map((property) => ({
    id: `${quoteName(type.name)}.${quoteName(property.name)}`,
    label: names.property(type.name, property.name),
    isLikely: fits(/^(order |purchase )?(amount|total|value|revenue|total price)$/, property),
  }));
  // Purchases that came in different ways may have their worth under two names.
  const [first, second] = own.filter(({ isLikely }) => isLikely);
  if (first && second) {
    const either = { id: `coalesce(${first.id}, ${second.id})`, label: `${first.label}, or else ${second.label}`, isLikely: true };
    return [either, ...own.map((candidate) => ({ ...candidate, isLikely: false }))];
  }
  const [quantity, price] = [/quantity|^qty$/, /price/].map((pattern) => own[numbers.findIndex((property) => fits(pattern, property))]);
  if (!quantity || !price) return own;
  const isLikely = !own.some((candidate) => candidate.isLikely);
  return [...own, { id: `${quantity.id} * ${price.id}`, label: `${quantity.label} × ${price.label}`, isLikely }];
}

function joined(setting: Setting): Candidate[] {
  const own = dates(/sign ?up|signed up|regist|joined|subscribed|created|since/, setting);
  return [...own, { id: 'created_at', label: 'When the contact was first stored here', isLikely: !own.some(({ isLikely }) => isLikely) }];
}

export const everybody = 'TRUE';

/** Whether to leave out who has not agreed is never guessed. */
function consents({ channels }: Setting): Candidate[] {
  const all = channels.map(({ name }) => ({ id: reachableBy(name), label: `Only those whom ${name} may reach`, isLikely: false }));
  return [...all, { id: everybody, label: 'Everybody, with or without consent', isLikely: all.length === 0 }];
}

interface Need {
  question: string;
  /** What a base lacks that has no candidate. */
  lacking: string;
  candidates: (setting: Setting) => Candidate[];
}

const ofEvent = (what: string, pattern: RegExp, role?: string, kinds?: string[]): Need => ({
  question: `Which event is ${what}?`,
  lacking: `an event for ${what}`,
  candidates: events(pattern, role, kinds),
});

/** Stands for the opens or the clicks of a base that records only the others. */
export const unrecorded = '*';

const anyOpens = ofEvent('opening a mail', /^(e?mail )?open(ed|s)?( e?mail)?$/, 'opened', ['opened']);
const anyClicks = ofEvent('a click in a mail', /^(e?mail )?click(ed|s)?( e?mail)?$/, 'clicked', ['clicked']);

const isFound = (need: Need, setting: Setting) => need.candidates(setting).some(({ isLikely }) => isLikely);

/** A reader opens or clicks, so one of the two events will do. */
const orNone = (need: Need, other: Need, label: string): Need => ({
  ...need,
  candidates: (setting) => {
    const all = need.candidates(setting);
    const isLikely = !isFound(need, setting) && isFound(other, setting);
    return all.length === 0 || setting.fit.opened === unrecorded ? all : [...all, { id: unrecorded, label, isLikely }];
  },
});

const opens = orNone(anyOpens, anyClicks, 'Opens are not recorded');
const clicks = orNone(anyClicks, anyOpens, 'Clicks are not recorded');

export const needs: Record<Part, Need> = {
  purchase: ofEvent(
    'a purchase',
    /^((placed|completed?) )?(purchase[ds]?|order(ed|s)?|payments?|transactions?|sales?|bought)( (placed|completed|paid))?$|^checkout completed$/,
    'bought',
  ),
  cart: ofEvent('adding to the cart', /^(?!.*(remov|view|abandon)).*(cart|basket)|checkout started|(begin|started) checkout| checkouts$/),
  view: ofEvent('a visit or a product view', /visit|view|browse|session|^page$|active on site/),
  sent: ofEvent('a mail that was sent', /^(e?mail )?(sent|send|delivered)$|^(sent|received) e?mail$/, 'sent', ['sent', 'delivered']),
  opened: opens,
  clicked: clicks,
  amount: { question: 'What is a purchase worth?', lacking: 'an amount in its purchases', candidates: amounts },
  birthday: {
    question: 'Which date is the birthday?',
    lacking: 'a date of birth',
    candidates: (setting) => dates(/birth|^dob$|born/, setting),
  },
  joined: { question: 'Which date says when they joined?', lacking: 'a date of joining', candidates: joined },
  latitude: { question: 'Which attribute is the latitude?', lacking: 'a latitude', candidates: coordinates(/\blat(itude)?$/) },
  longitude: {
    question: 'Which attribute is the longitude?',
    lacking: 'a longitude',
    candidates: coordinates(/\b(lng|lon|long|longitude)$/),
  },
  consent: { question: 'Who may be in it?', lacking: 'consent', candidates: consents },
};

export interface Fitted {
  part: Part;
  /** The likely ones first. */
  candidates: Candidate[];
  /** Undefined while the user must choose. */
  value: string | undefined;
}

/** Takes the user's choice for each part, or else its one likely candidate. Between several, and among unlikely ones, it does not guess. */
export function fitted(parts: Part[], setting: Omit<Setting, 'fit'>, chosen: Fit): Fitted[] {
  const fit: Fit = {};
  return parts.map((part) => {
    const all = needs[part].candidates({ ...setting, fit });
    const likely = all.filter(({ isLikely }) => isLikely);
    fit[part] = (all.find(({ id }) => id === chosen[part]) ?? (likely.length === 1 ? likely[0] : undefined))?.id;
    return { part, candidates: [...likely, ...all.filter(({ isLikely }) => !isLikely)], value: fit[part] };
  });
}
