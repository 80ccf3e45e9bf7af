import { expect, test } from 'vitest';
import { Client } from '../../api';
import { cellsOf, isRun, textOfFile } from './lists/cells';
import { everyColumn, match, valuesOf } from './lists/match';
import { createStatement, type Saved } from './saved';
import { segmentsNamedIn } from './uses';
import { nothingWatched, watch } from './watch';

test('a watch goes on after its last whole line, and stops at an error that does not pass', async () => {
  const line = (contact: string, position: string) => JSON.stringify({ contact, transition: 'entered', at: '', position });
  const answers = [
    `${line('anna', 'p1')}\n${line('ben', 'p2').slice(0, 20)}`,
    `${line('ben', 'p2')}\n{"@error":{"code":"UNKNOWN_NAME","message":"gone"}}\n`,
  ];
  const asked: unknown[] = [];
  const client = new Client((_, { body }) => {
    asked.push(JSON.parse(body as string));
    return Promise.resolve(new Response(answers.shift()));
  }, 'shop');
  let seen = nothingWatched;
  await watch(client, { segment: 'vip', fields: ['e-mail'] }, (newest) => (seen = newest), new AbortController().signal, 0);
  expect(asked).toEqual([
    { statement: 'WATCH SEGMENT vip WITH (fields = ("e-mail"))' },
    { statement: `WATCH SEGMENT vip FROM 'p1' WITH (fields = ("e-mail"))` },
  ]);
  expect(seen).toMatchObject({ state: 'ended', entered: 2, latest: [{ contact: 'ben' }, { contact: 'anna' }] });
});

test('a live segment that is replaced names its version, and keeps how often it is refreshed', () => {
  const saved = { refresh: '6h', version: 'v1' } as Saved;
  expect(createStatement('a b', 'live', 'vip', saved, ['dry_run'])).toBe(
    `CREATE OR REPLACE LIVE SEGMENT "a b" AS vip REFRESH EVERY 6h WITH (if_version = 'v1', dry_run)`,
  );
  expect(createStatement('a', 'plain', 'vip', saved)).toBe(`CREATE OR REPLACE SEGMENT a AS vip WITH (if_version = 'v1')`);
});

test.each([
  ['a@x.de\r\n\r\n b@x.de ', [['a@x.de'], ['b@x.de']]],
  [
    'name;sum\n"Lee; ""Ann""\nB";1,5',
    [
      ['name', 'sum'],
      ['Lee; "Ann"\nB', '1,5'],
    ],
  ],
  ['a\t\tb,c\n', [['a', '', 'b,c']]],
  ['"Ann" <a@x.de>, 5" disk', [['"Ann" <a@x.de>', '5" disk']]],
])('the list %j has its cells', (text, cells) => expect(cellsOf(text)).toEqual(cells));

test.each([
  'a@x.de\nDoe, Jo <b@x.de>\nc@x.de',
  'Doe, Jo <a@x.de>\nb@x.de, c@x.de',
  '"Doe, Jo" <a@x.de>; Roe, Al <b@x.de>\nc@x.de',
  "mailto:a@x.de?subject=Hi\n'b@x.de'\n“c@x.de”",
  'MAILTO:a%40x.de,b@x.de\n(c@x.de).',
  '"a@x.de", "b@x.de"\n<mailto:c@x.de>',
  'a@x.de/b@x.de | \u200bc@x.de.',
])('the pasted text %j is a run of three addresses', (text) => {
  expect(isRun(cellsOf(text))).toBe(true);
  expect(valuesOf(cellsOf(text), everyColumn)).toEqual(['a@x.de', 'b@x.de', 'c@x.de']);
});

test('an address is kept whole, also a mistyped one', () => {
  const text = 'o\'brien+x@x.de ann@ b@@x.de\n"jo doe"@x.de';
  expect(valuesOf(cellsOf(text), everyColumn)).toEqual(["o'brien+x@x.de", 'ann@', 'b@@x.de', '"jo doe"@x.de']);
});

test('the addresses of a table that are not in the chosen column are listed', async () => {
  const answer = JSON.stringify({ columns: [], rows: [['c1', 'a@x.de']] });
  const client = new Client(() => Promise.resolve(new Response(answer)), 'shop');
  const cells = cellsOf('name,email\nAnn,a@x.de\nDoe, Jo,b@x.de');
  const matched = await match(client, cells, { column: 1, key: { name: 'email', type: 'TEXT' } }, new AbortController().signal);
  expect(matched).toMatchObject({ ids: ['c1'], misses: ['Jo'], passedOver: ['b@x.de'] });
});

test('a file is read in the encodings of Excel, and a workbook is no text', () => {
  const files = [[0xff, 0xfe, 0xe9, 0], [0xef, 0xbb, 0xbf, 0xc3, 0xa9], [0xe9], [0x50, 0x4b, 3, 4, 0]];
  expect(files.map((bytes) => textOfFile(new Uint8Array(bytes)))).toEqual(['é', 'é', 'é', undefined]);
});

test('the segments of a condition are found, and none in its texts', () => {
  const text = `IN SEGMENT "a ""b"" c" AND note = 'IN SEGMENT no' AND NOT IN ANY SEGMENT (d, e.part) OR LEFT SEGMENT f`;
  expect(segmentsNamedIn(text)).toEqual(['a "b" c', 'd', 'e', 'f']);
});
