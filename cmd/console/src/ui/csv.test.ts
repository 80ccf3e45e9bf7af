import { expect, test } from 'vitest';
import { csvOf } from './csv';

const linesOf = (csv: string) => csv.slice(1).split('\r\n').slice(0, -1);

test('no text is a formula, and a negative number stays a number', () => {
  const texts = ['=1+1', ' @SUM(A1)', '-2', '\t=1', 'a,=1', 'a;=1', '"+1'];
  expect(linesOf(csvOf({ head: ['+name', 'n'], texts: 1, rows: texts.map((text) => [text, '-2.5']) }))).toEqual([
    "'+name,n",
    "'=1+1,-2.5",
    "' @SUM(A1),-2.5",
    "'-2,-2.5",
    `"'\t=1",-2.5`,
    '"a,=1",-2.5',
    '"a;=1",-2.5',
    '"""+1",-2.5',
  ]);
});

test('no digit is lost, and only numbers get a decimal comma', () => {
  const rows = [
    ['0049', '9007199254740993', null],
    ['v1.5', '0.25', 3],
  ];
  expect(linesOf(csvOf({ head: ['a', 'b', 'c'], texts: 1, rows }, true))).toEqual([
    'a;b;c',
    '"=""0049""";"=""9007199254740993""";',
    'v1.5;0,25;3',
  ]);
});
