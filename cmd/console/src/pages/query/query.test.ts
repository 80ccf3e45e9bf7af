import { expect, test } from 'vitest';
import { leadingSetting } from '../../api';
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
