import { expect, test } from 'vitest';
import type { Schema } from '../../api';
import { followed, withIds } from './following';

/** The IDs are the places in the lists. An empty name is one that was dropped. */
function schemaOf(Version: number, segments: string[], events = ['buy'], attributes = ['city'], Base = 1): Schema {
  const numbered = (names: string[]) => names.flatMap((Name, i) => (Name ? { ID: i + 1, Name } : []));
  return { Base, Version, Segments: numbered(segments), Events: numbered(events), Attrs: numbered(attributes) } as unknown as Schema;
}

const after = (choices: Record<string, string>, before: Schema, now: Schema) =>
  Object.fromEntries(new URLSearchParams(followed(withIds(new URLSearchParams(choices).toString(), before), now)));

test('each parameter follows a rename, and a property of the same name does not', () => {
  const choices = (segment: string, event: string, attribute: string, quote: (name: string) => string): Record<string, string>[] => {
    const city = { kind: 'field', path: ['city'] };
    const rows = [
      { kind: 'membership', path: [segment] },
      { kind: 'field', path: [attribute] },
      { events: { names: [event], where: city } },
    ];
    return [
      { segment: `${quote(segment)}.part`, event, event2: `other\n${event}`, measure: 'sum city', split: `(IN SEGMENT ${quote(segment)})` },
      { who: JSON.stringify({ rows }), 'step1.where': JSON.stringify(city), step1: event, without: quote(event), split: 'city' },
      { split: `contact.${quote(attribute)}`, start: `attribute ${attribute}`, first: event, path: event },
      { by: 'segments', control: quote(segment), start: `event ${quote(event)}, other`, steps: `${quote(event)}.city` },
      { by: 'events', variant: event, split: 'by day' },
      { by: `contact.${quote(attribute)}`, control: "'vip'" },
    ];
  };
  const [before, now] = [schemaOf(1, ['vip']), schemaOf(4, ['V I P'], ['Buy it'], ['Town'])];
  expect(choices('vip', 'buy', 'city', (name) => name).map((one) => after(one, before, now))).toEqual(
    choices('V I P', 'Buy it', 'Town', (name) => `"${name}"`),
  );
});

test.each([
  ['a new segment has taken its name', schemaOf(9, ['gold', 'old', 'vip']), 'old'],
  ['it is deleted, and a new one has its name', schemaOf(9, ['gold', '', 'vip']), '"vip (as it was saved)"'],
  ['an older segment has taken its name', schemaOf(9, ['vip', 'old']), '"vip (as it was saved)"'],
  ['the base was made again', schemaOf(9, ['vip', 'other'], [], [], 2), 'vip'],
  ['the base was made again on another server', schemaOf(2, ['vip', 'other']), 'vip'],
])('a saved segment becomes no other one if %s', (_, now, segment) => {
  expect(after({ segment: 'vip' }, schemaOf(5, ['gold', 'vip']), now)).toEqual({ segment });
});
