import { expect, test } from 'vitest';
import { firstConditions } from './conditions';
import { fieldsOf, newDraft, onEvent } from './draft';
import { channelOf } from './guards';
import { hoursText, readHours } from './hours';
import { outlooksOf } from './outlook';
import { drawOnSegment } from './results';
import { withNewVersions } from './series';
import { splitField, splitOf } from './split';
import { readOptions } from './stored';
import { terms } from './text';

test('options are read whole, whatever their texts and brackets hold', () => {
  const text =
    `fields = ("a, b", concat(x, ', ') AS y), batch = 5, body = '{"it''s": 1, "once = TRUE": (}', cap = coalesce(most, 3) PER 7d, ` +
    `channel = default, headers = ('A' = '…', 'X-B' = '…'), an old secret signs until 2027-01-01T00:00:00Z`;
  expect(readOptions(text)).toEqual({
    fields: ['"a, b"', "concat(x, ', ') AS y"],
    headers: ['A', 'X-B'],
    options: { batch: '5', body: `'{"it''s": 1, "once = TRUE": (}'`, cap: 'coalesce(most, 3) PER 7d' },
  });
});

test('a condition is cut only at an AND that joins its terms', () => {
  expect(terms("(a BETWEEN 1 AND 2 AND b = ' AND ') AND (c OR d) AND CASE WHEN e AND f THEN g END AND DID h[i AND j]")).toEqual([
    'a BETWEEN 1 AND 2',
    "b = ' AND '",
    'c OR d',
    'CASE WHEN e AND f THEN g END',
    'DID h[i AND j]',
  ]);
  expect(terms('a AND b OR c')).toEqual(['a AND b OR c']);
});

test.each(["'09:00-20:00'", "'Mon-Wed,Fri 22:00-06:00, Sat-Sun 10:15-24:00'"])('the hours %s are written as they were read', (text) => {
  expect(hoursText(readHours(text))).toBe(text);
});

test.each([
  [2, 1, 'meets fails'],
  [3, 3, 'meets meets'],
  [3, 0, 'fails fails'],
  [3, 1, 'unknown unknown'],
  [1, 1, 'unknown unknown'],
  [0, 0, 'unknown unknown'],
])('two messages that are due with %i events, of which %i match, are: %s', (events, matching, expected) => {
  expect(outlooksOf({ keys: ['a', 'b'], events, matching }).map(([, outlook]) => outlook)).toEqual(expected.split(' '));
});

test.each([
  ['add_to_cart', ['order_completed']],
  ['Product Viewed', ['order_completed']],
  ['review', []],
  ['checkout_completed', []],
  ['signup', []],
])('a new trigger on %s is called off by %j', (event, unless) => {
  expect(firstConditions(onEvent(event), undefined, ['order_completed']).unless).toEqual(unless);
});

test('a cap implies the usual channel, unless it counts events', () => {
  const options: Record<string, string>[] = [{}, { cap: '1 PER 1d' }, { cap: '1 PER 1d OF sent' }, { channel: '"Text Messages"' }];
  expect(options.map(channelOf)).toEqual([undefined, 'default', undefined, 'text messages']);
});

test('a random split is read as it was written, on an event and on a segment', () => {
  const split = { since: '2027-01-01T00:00:00.000Z' };
  const fields = [onEvent('cart'), { kind: 'segment', segment: 's', direction: 'entered' } as const].map((on) => splitField(split, on));
  expect(fields.map((field) => splitOf(field ?? ''))).toEqual([split, split]);
});

test('a step on a part of a segment has the hold-out of that segment', () => {
  const since = '2027-01-01T00:00:00.000Z';
  const segments = Object.entries({
    all: 'points > 5',
    drawn: `IN SEGMENT all AND bucket('hold-out since ${since}') >= 1000`,
    part: 'IN SEGMENT drawn AND DID NOT purchase',
  }).map(([name, condition]) => ({ name, condition, kind: 'live', version: '' }));
  expect(drawOnSegment('part', '1d', segments)).toMatchObject({ since });
  expect(drawOnSegment('all', '1d', segments)).toBeNull();
});

test('a copy draws random versions anew, and keeps those by a condition', () => {
  const [on, old, since] = [onEvent('cart'), '2027-01-01T00:00:00.000Z', '2027-02-01T00:00:00.000Z'];
  const splitsOfCopy = (field = '') => fieldsOf(withNewVersions(newDraft(on, ['email', field]), since)).map(splitOf);
  expect(splitsOfCopy(splitField({ since: old }, on))).toEqual([undefined, { since }]);
  expect(splitsOfCopy("CASE WHEN vip THEN 'A' ELSE 'B' END AS version")).toEqual([undefined, { condition: 'vip' }]);
});
