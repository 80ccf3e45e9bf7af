import { expect, test } from 'vitest';
import { parseAnswer } from './answer';
import { Exact, parseExact, stringifyExact } from './exact';
import { quoteName, quoteText } from './quote';

test('numbers keep their digits, and texts stay as they are', () => {
  const json = String.raw`{"a":[9007199254740993,1.50,-0.0,1e3,7],"b":"12 \" 3 \\","c":{"d":null,"e":true}}`;
  expect(stringifyExact(parseExact(json))).toBe(json);
  expect(parseExact('[7, 1.50]')).toEqual([7, new Exact('1.50')]);
  expect(parseAnswer('', '{"rows":[[9007199254740993,0.10,"a 1",null]]}').rows).toEqual([['9007199254740993', '0.10', 'a 1', null]]);
});

test('an Exact holds nothing but a number', () => {
  expect(() => new Exact('1,"admin":true')).toThrow('is not a number');
});

test('names and texts cannot end their quotes', () => {
  expect(['country', 'order', 'First name', 'a"; DROP', ''].map(quoteName)).toEqual([
    'country',
    '"order"',
    '"First name"',
    '"a""; DROP"',
    '""',
  ]);
  expect(quoteText("O'Neill''")).toBe("'O''Neill'''''");
});
