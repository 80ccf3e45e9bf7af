// All that "Add condition" finds, and the row that each entry begins with.

import {
  Activity,
  Brackets,
  Calendar,
  Dices,
  Hash,
  Layers,
  ListOrdered,
  MailCheck,
  MailQuestionMark,
  MailX,
  Package,
  Sigma,
  Tags,
  ToggleLeft,
  Trophy,
  Type,
  type LucideIcon,
} from 'lucide-react';
import type { Schema } from '../../api';
import type { Names, useText } from '../../ui';
import { fieldName, type Allowed, type RareKind } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import type { ValueKind } from '../model/functions';
import { testOfField, withSubject } from '../model/operators';
import { read } from '../model/read';
import { fieldsOf, propertiesOf, type KnownField, type Scope } from '../model/vocabulary';
import type { Offer } from './Offers';
import type { Reaction } from './reactions';

export const sections = {
  attributes: 'Who they are',
  properties: 'Properties',
  events: 'What they did',
  segments: 'Segments',
  more: 'More',
};

export type Entry = Omit<Offer, 'id'> & { section: string; make: () => draft.Row };

interface Base {
  schema: Schema;
  names: Names;
  allowed: Allowed;
  t: ReturnType<typeof useText>;
  /** Each is a segment, or a waterfall and its part. */
  segments: string[][];
  reactions: Reaction[];
  channels: string[];
}

const icons: Partial<Record<ValueKind, LucideIcon>> = { number: Hash, time: Calendar, bool: ToggleLeft, set: Tags };

export function catalogue(base: Base, scope: Scope, join: draft.Group['join']): Entry[] {
  const { schema, names, allowed } = base;
  const fields = fieldsOf(schema, scope)
    .filter(allowed.field)
    .map((field) => ({
      section: scope.events ? sections.properties : sections.attributes,
      Icon: icons[field.kind] ?? Type,
      label: fieldName(names, field),
      keywords: field.path,
      make: () => testOfField(field),
    }));
  const rare = rareEntries(base, join).filter(({ kind }) => allowed.part(kind) && (!scope.events || kind === 'group'));
  if (scope.events) return [...fields, ...rare];
  const events = schema.event_types.filter(({ name }) => allowed.event(name)).flatMap(({ name }) => entriesOfEvent(base, name));
  const segments = base.segments.map((path) => ({
    section: sections.segments,
    Icon: Layers,
    label: path.join('.'),
    make: () => blank.membership(path),
  }));
  return [
    ...fields,
    ...base.channels.flatMap(entriesOfChannel),
    ...events,
    ...entriesOfReactions(base),
    ...segments,
    ...opposites(base, scope),
    ...rare,
  ];
}

/** A consent attribute alone would not show an unsubscribe or a bounce, so the words for all of these find the channel. */
function entriesOfChannel(channel: string): Entry[] {
  const section = sections.attributes;
  return [
    {
      section,
      Icon: MailCheck,
      label: `Reachable by ${channel}`,
      description: 'Has an address, has agreed, and has not opted out or bounced',
      keywords: ['may be mailed', 'mailable marketable consent subscribed subscriber subscription opt-in opted in'],
      make: () => blank.reach(channel),
    },
    {
      section,
      Icon: MailX,
      label: `Not reachable by ${channel}`,
      keywords: ['no consent unsubscribed opt-out opted out bounced suppressed blocked'],
      onlyFound: true,
      make: () => blank.reach(channel, true),
    },
  ];
}

/** A reaction's row names properties, so it is offered only where none of them is hidden. */
function entriesOfReactions({ schema, names, allowed, t, reactions }: Base): Entry[] {
  return reactions
    .filter(({ event, tree }) => tree && allowed.event(event) && propertiesOf(schema, blank.events(event)).every(allowed.field))
    .map(({ event, role, tree }) => ({
      section: sections.events,
      Icon: Activity,
      label: `${names.event(event)}: ${t(role.replace('_', ' '))}`,
      keywords: [event, role],
      onlyFound: true,
      make: () => read(tree).rows[0] ?? blank.behaviour(),
    }));
}

/** The opposites of flags and segments, which only a search finds. */
function opposites({ schema, names, allowed, segments, t }: Base, scope: Scope): Entry[] {
  const not = (section: string, Icon: LucideIcon, name: string, make: Entry['make']): Entry => ({
    section,
    Icon,
    label: t('Not {name}', { name }),
    onlyFound: true,
    make,
  });
  const flags = fieldsOf(schema, scope).filter((field) => allowed.field(field) && field.kind === 'bool');
  return [
    ...flags.map((field) =>
      not(sections.attributes, ToggleLeft, fieldName(names, field), () => blank.test(blank.field(field.path), 'not true')),
    ),
    ...segments.map((path) => not(sections.segments, Layers, path.join('.'), () => ({ ...blank.membership(path), relation: 'not in' }))),
  ];
}

/** The event itself, and what only a search finds: its opposite, its numbers and its properties. */
function entriesOfEvent({ schema, names, allowed, t }: Base, name: string): Entry[] {
  const event = names.event(name);
  const did = (more: Partial<draft.Behaviour> = {}) => ({ ...blank.behaviour(), events: blank.events(name), ...more });
  const measured = (fn: string, kind: ValueKind, property: string[] = []) =>
    withSubject(blank.test(), { ...blank.aggregate(fn), events: blank.events(name), property }, undefined, kind);
  const found = (Icon: LucideIcon, label: string, keywords: string, make: Entry['make']): Entry => ({
    section: sections.events,
    Icon,
    label,
    keywords: [name, t(keywords)],
    onlyFound: true,
    make,
  });
  const properties = propertiesOf(schema, blank.events(name)).filter((field) => allowed.field(field) && field.kind !== 'time');
  const words = (field: KnownField) => ({ event, property: fieldName(names, field) });
  const filtered = (field: KnownField) => did({ events: { ...blank.events(name), where: blank.group('and', [testOfField(field)]) } });
  const totals = [
    found(Sigma, t('Number of {event}', { event }), 'how many often times count', () => measured('count', 'number')),
    found(Sigma, t('Time since the last {event}', { event }), 'days recency inactive', () => measured('recency', 'duration')),
    ...properties
      .filter(({ kind }) => kind === 'number')
      .map((field) =>
        found(Sigma, t('Total {property} of {event}', words(field)), 'sum average spent revenue', () =>
          measured('sum', 'number', field.path),
        ),
      ),
  ];
  return [
    { section: sections.events, Icon: Activity, label: event, keywords: [name, t('did')], make: did },
    found(Activity, t('Did not do {event}', { event }), 'has never no without', () => did({ verb: 'not' })),
    ...(allowed.part('total') ? totals : []),
    ...properties.map((field) => found(Activity, t('{event} with a certain {property}', words(field)), 'where', () => filtered(field))),
  ];
}

function rareEntries({ schema, allowed, t }: Base, join: draft.Group['join']): (Entry & { kind: RareKind })[] {
  const entry = (kind: RareKind, Icon: LucideIcon, label: string, example: string, make: Entry['make']) => ({
    section: sections.more,
    kind,
    Icon,
    label: t(label),
    description: t(example),
    make,
  });
  const ofEvents = [
    entry('total', Sigma, 'Total or number', 'How much they spent, how often, or how long ago', () => blank.test(blank.aggregate(), '>=')),
    entry('sequence', ListOrdered, 'Steps in order', 'Added to the cart, and then did not buy', blank.sequence),
    entry('response', MailQuestionMark, 'Response', 'Opened none of their last five mails', blank.response),
  ];
  const owned = entry('object', Package, 'Something they have', 'A subscription, an address, a pet', blank.possession);
  return [
    entry('group', Brackets, 'Group', 'One thing or another, or none of several', () => blank.group(join === 'and' ? 'or' : 'and')),
    ...(schema.event_types.some(({ name }) => allowed.event(name)) ? ofEvents : []),
    entry('rank', Trophy, 'Rank', 'The top 10 % by what they spent', blank.rank),
    entry('random', Dices, 'Random share', 'A sample or control group that stays the same', blank.split),
    ...(schema.object_types.some(({ name }) => allowed.event(name))
      ? [{ ...owned, keywords: schema.object_types.map(({ name }) => name) }]
      : []),
  ];
}
