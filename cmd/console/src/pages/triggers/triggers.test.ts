import { expect, test } from 'vitest';
import { hoursText, readHours } from '../../mail/hours';
import { terms } from '../../mail/text';
import { readOptions, readSteps } from '../../mail/triggers';
import { firstConditions } from './conditions';
import { onEvent } from './draft';
import { outlooksOf } from './outlook';
import { splitField, splitOf } from './split';

test('options are read whole, whatever their texts and brackets hold', () => {
  const text =
    `fields = ("a, b", concat(x, ', ') AS y), batch = 5, body = '{"it''s": 1, "once = TRUE": (}', cap = coalesce(most, 3) PER 7d, ` +
    `channel = default, headers = ('A' = '…', 'X-B' = '…'), an old secret signs until 2027-01-01T00:00:00Z`;
  expect(readOptions(text)).toEqual({
    fields: ['"a, b"', "concat(x, ', ') AS y"],
    headers: ['A', 'X-B'],
    options: { batch: '5', body: `'{"it''s": 1, "once = TRUE": (}'`, cap: 'coalesce(most, 3) PER 7d', channel: 'default' },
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
  expect(firstConditions(onEvent(event), ['order_completed']).unless).toEqual(unless);
});

test('a random split is read as it was written, on an event and on a segment', () => {
  const split = { since: '2027-01-01T00:00:00.000Z' };
  const fields = [onEvent('cart'), { kind: 'segment', segment: 's', direction: 'entered' } as const].map((on) => splitField(split, on));
  expect(fields.map((field) => splitOf(field ?? ''))).toEqual([split, split]);
});

test('steps are cut only at a THEN AFTER that joins them', () => {
  expect(
    readSteps("THEN AFTER 1d WHERE (note = ') THEN AFTER ') THEN AFTER 2h THEN AFTER 1d WHERE (a WITH (b)) WITH (channel = sms)"),
  ).toEqual([
    { after: '1d', where: "note = ') THEN AFTER '" },
    { after: '2h', where: '' },
    { after: '1d', where: 'a WITH (b)', channel: 'sms' },
  ]);
});
