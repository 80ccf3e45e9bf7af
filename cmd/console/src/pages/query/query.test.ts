import { expect, test } from 'vitest';
import { leadingSetting } from '../../api';
import { axisOf } from './axis';
import { mayHoldSecret } from './history';
import { closeAfterLastRow, readAnswer } from './read';

const rows = [
  ['a]"[', ['x', 'y'], 1],
  ['\\', [], 2],
  ['"stats"', null, 3],
];
const whole = JSON.stringify({ columns: [{ name: 'rows]', type: 'TEXT' }], rows, stats: { warnings: [{ message: 'm' }] } });

test('an answer that is cut anywhere keeps exactly its whole rows', () => {
  for (let end = 0; end <= whole.length; end++) {
    const closed = closeAfterLastRow(whole.slice(0, end));
    const kept = closed === null ? [] : (JSON.parse(closed) as { rows: unknown }).rows;
    expect(kept).toEqual(rows.filter((row) => whole.slice(0, end).includes(JSON.stringify(row))));
  }
});

test('an answer without an end is cut', async () => {
  const encoder = new TextEncoder();
  const endless = new ReadableStream({
    start: (stream) => stream.enqueue(encoder.encode('{"columns":[{"name":"n","type":"INT"}],"rows":[')),
    pull: (stream) => stream.enqueue(encoder.encode('[9007199254740993],')),
  });
  const answer = await readAnswer('', new Response(endless), () => undefined, 80);
  expect(answer).toMatchObject({ isCut: true, rows: [['9007199254740993'], ['9007199254740993']] });
});

test('statements with secrets are told from others', () => {
  const secret = [
    "create user a pasword 'x'",
    "ALTER USER a\nPASSWORD 'x'",
    "CRATE TRIGGER t ON SEGMENT s POST 'https://a/b'",
    '-- mst_AB',
  ];
  expect(secret.filter((statement) => !mayHoldSecret(statement))).toEqual([]);
  expect(["COUNT source = 'ads' AND postcode = '1'", 'SHOW USERS', 'PAUSE TRIGGER t'].filter(mayHoldSecret)).toEqual([]);
});

test('a text may begin by setting the dialect', () => {
  expect(leadingSetting("SET muster.dialect = 'postgresql';\nSELECT 1")).toEqual({ dialect: 'postgresql', rest: 'SELECT 1' });
  expect(leadingSetting('set muster.dialect to PostgreSQL')).toEqual({ dialect: 'postgresql', rest: '' });
  expect(leadingSetting('RESET muster.dialect; ')).toEqual({ dialect: 'muster', rest: '' });
  expect(leadingSetting("SET muster.dialect = 'mysql'")).toBeUndefined();
  expect(leadingSetting("SELECT 'RESET muster.dialect;'")).toBeUndefined();
});

test.each([
  ['DATE', ['2026-03-04', '2026-03-01', '2026-03-03'], ['2026-03-01', '2026-03-02', '2026-03-03', '2026-03-04']],
  ['DATE', ['2026-03-02', '2026-03-16'], ['2026-03-02', '2026-03-09', '2026-03-16']],
  ['DATE', ['2025-12-01', '2026-02-01'], ['2025-12-01', '2026-01-01', '2026-02-01']],
  ['INT', ['2024', '2026'], ['2024', '2025', '2026']],
  ['TIMESTAMP', ['2026-03-27T23:00:00Z', '2026-03-29T22:00:00Z'], ['2026-03-28', '2026-03-29', '2026-03-30']],
  [
    'TIMESTAMP',
    ['2026-01-01T08:00:00Z', '2026-01-01T09:00:00Z', '2026-01-01T11:00:00Z'],
    ['09', '10', '11', '12'].map((hour) => `2026-01-01 ${hour}:00:00`),
  ],
])('the axis of the %s values %j is evenly spaced', (type, values, labels) => {
  const axis = axisOf(values, type, 'Europe/Berlin');
  expect(axis?.labels).toEqual(labels);
  expect(labels).toEqual(expect.arrayContaining(values.map((value) => axis?.labelOf(value))));
});
