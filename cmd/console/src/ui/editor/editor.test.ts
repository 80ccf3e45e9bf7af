import { expect, test } from 'vitest';
import { diagnosticsOf } from './assist';
import { byteLength, indexOfByte } from './offsets';
import { tokens } from './tokens';

test('a byte is found in a text with characters of every length', () => {
  const text = 'aé€😀b';
  expect([-1, 0, 1, 3, 6, 8, 10, 11, 1e12].map((byte) => indexOfByte(text, byte))).toEqual([0, 0, 1, 2, 3, 3, 5, 6, 6]);
});

test('an error stands under the word that the server means', () => {
  const text = "city = 'Łódź 😀'\nAND contry";
  const start = byteLength(text) - 'contry'.length;
  const error = { code: 'UNKNOWN_NAME', message: 'there is no attribute contry', hint: 'did you mean country?', start, end: start + 6 };
  const [found] = diagnosticsOf(text, { error, warnings: [] });
  expect(text.slice(found?.from, found?.to)).toBe('contry');
  expect(found?.message).toBe('There is no attribute contry. Did you mean country?');
});

test('words inside texts, quoted names and comments are no keywords', () => {
  const text = `count(x.in) and "OR" = 'it''s AND' -- NOT\nWITHIN 30d /* IN */ $n 'open`;
  expect(tokens(text).map(({ kind, from, to }) => `${kind} ${text.slice(from, to)}`)).toEqual([
    'function count',
    'keyword and',
    "text 'it'",
    "text 's AND'",
    'comment -- NOT',
    'keyword WITHIN',
    'number 30d',
    'comment /* IN */',
    'parameter $n',
    "text 'open",
  ]);
});
