import { expect, test } from 'vitest';
import { parseExact } from '../api';
import { areShared, compareShares } from './differences';
import * as blank from './model/blank';
import type * as draft from './model/draft';
import { narrowed, withSubject } from './model/operators';
import { read } from './model/read';
import { deserialize, serialize } from './model/serial';
import { inLines, plainTree, type Expression } from './model/tree';
import { write } from './model/write';

const vip: Expression = { name: 'vip' };
const didOpen = { type: 'did', selector: { events: ['open'] } } as const;
const older = (text: string): draft.Test => ({ ...blank.test(blank.field(['age']), '>'), value: blank.number(text) });

test.each<[string, unknown]>([
  ['an alias', { ...didOpen, as: 'o' }],
  ['a PER', { type: 'did', selector: { events: ['open'], per: { key: 'campaign' } } }],
  ['a member that the language gains later', { ...didOpen, unheard_of: true }],
  ['a unit without a word', { ...didOpen, window: { kind: 'within', duration: { duration: '500ms' } } }],
  ['the third event', { type: 'nth', n: 3, selector: didOpen.selector, window: { kind: 'within', duration: { duration: '1d' } } }],
  ['a null among values', { type: 'in', x: vip, values: ['a', null] }],
  ['distinct from false', { type: 'is_distinct', x: vip, y: false }],
  ['a bucket above a bound', { type: 'compare', op: '>', x: { type: 'call', function: 'bucket', args: ['a'] }, y: 1000 }],
  ['the constant false', false],
])('%s makes its row verbatim, beside rows that have a form', (_, term) => {
  const tree = { type: 'and', terms: [vip, term] } as Expression;
  expect(read(tree).rows.map(({ kind }) => kind)).toEqual(['test', 'verbatim']);
  expect(write(read(tree)).tree).toEqual(tree);
});

test('negations and groups keep their places', () => {
  const not = (x: unknown) => ({ type: 'not', x });
  const either = { type: 'or', terms: [not(didOpen), not(not(vip))] };
  for (const tree of [not(not(either)), not({ type: 'and', terms: [vip, either] }), not(didOpen)]) {
    expect(write(read(tree as Expression)).tree).toEqual(tree);
  }
});

test('numbers keep their digits', () => {
  const tree = plainTree(parseExact('{"type":"between","x":{"name":"n"},"low":{"type":"negative","x":1.50},"high":9007199254740993}'));
  expect(read(tree).rows[0]).toMatchObject({ value: { text: '-1.50' }, high: { text: '9007199254740993' } });
  expect(write(read(tree)).tree).toEqual(tree);
});

test.each(['', '1,000', '1.', '-', '1e3', '5 OR TRUE'])('a row whose number is "%s" is left out and named', (text) => {
  const row = older(text);
  expect(write(blank.group('or', [blank.test(blank.field(['vip']), 'true'), row]))).toEqual({ tree: vip, unfinished: new Set([row.id]) });
});

test('every kind of row comes back from a link with its holes, and nothing else does', () => {
  const aggregate = blank.test(blank.aggregate(), '>=');
  const kinds = [blank.behaviour, blank.sequence, blank.response, blank.possession, blank.membership, blank.rank, blank.split, blank.group];
  const group = blank.group('or', [older('1,000'), aggregate, ...kinds.map((make) => make()), ...read(false).rows]);
  const text = serialize(group);
  const again = deserialize(text) ?? blank.group();
  expect(JSON.parse(serialize(again))).toEqual(JSON.parse(text));
  expect(write(again).unfinished.size).toBe(10);
  const withPart = text.replace('"path":["age"]', '"path":["age"],"part":"1) OR (2"');
  for (const other of ['null', text.slice(0, -1), text.replace('"1,000"', '7'), withPart]) expect(deserialize(other)).toBeUndefined();
});

test('an empty group and a hole in a filter are unfinished', () => {
  const [empty, hole] = [blank.group('or'), blank.test()];
  const filtered = { ...blank.behaviour(), events: { ...blank.events('open'), where: blank.group('and', [hole]) } };
  expect(write(blank.group('and', [empty, filtered])).unfinished).toEqual(new Set([empty.id, hole.id]));
});

test('a test forgets its number when its subject becomes a duration', () => {
  const recency = { ...blank.aggregate('recency'), events: blank.events('open') };
  expect(write(withSubject(older('5'), recency, 'number', 'duration')).tree).toBeUndefined();
});

test('narrowing a group of alternatives keeps them together', () => {
  const either: Expression = { type: 'or', terms: [vip, { name: 'new' }] };
  expect(write(narrowed(read(either), older('5'))).tree).toMatchObject({ type: 'and', terms: [either, { y: 5 }] });
});

test('lines break between terms only', () => {
  expect(inLines(`a BETWEEN 1 AND 2 AND "b AND c" = 'x AND ''(' AND (d OR e) AND DID f[g AND h]`).split('\n')).toEqual([
    'a BETWEEN 1 AND 2',
    `AND "b AND c" = 'x AND ''('`,
    'AND (d OR e)',
    'AND DID f[g AND h]',
  ]);
});

test('shares are of the members and of all contacts', () => {
  const values = (de: number, fr: number) => Object.entries({ de, fr }).map(([value, count]) => ({ value, count }));
  expect(compareShares(values(1, 3), 4, values(50, 25), 100)).toEqual({
    gap: 0.5,
    shares: [
      { value: 'fr', ofMembers: 0.75, ofAll: 0.25 },
      { value: 'de', ofMembers: 0.25, ofAll: 0.5 },
    ],
  });
});

test('values that nearly nobody shares tell nothing of how members differ', () => {
  const counted = (...counts: number[]) => counts.map((count, i) => ({ value: `v${i}`, count }));
  expect([areShared(counted(2, 1, 1, 1, 1)), areShared(counted(9, 4, 1, 1, 1))]).toEqual([false, true]);
});
