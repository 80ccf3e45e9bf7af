import { expect, test } from 'vitest';
import type { Schema } from '../../../api';
import { guessPlan, type Sample } from './guess';
import type { Plan, Totals } from './plan';
import { isInDoubt, moneyOf, withTotals } from './totals';

const schema = { attributes: [], event_types: [] } as unknown as Schema;

/** Each line is the number of its order, its quantity, its price and the total. */
const fileOf = (lines: string): Sample => ({
  fileName: 'orders.csv',
  columns: ['customer', 'date', 'order_id', 'qty', 'price', 'total'],
  rows: lines.split(' ').map((line) => ['a', '2026-12-01', ...line.split(',')]),
});

const guessed = (lines: string) => guessPlan(fileOf(lines), { schema, mayGroup: true });

function answered(lines: string, of: Totals['of']): Plan {
  const plan = withTotals(guessed(lines), fileOf(lines), { number: 'order_id', column: 'total', of });
  return { ...plan, totals: { column: 'total', of } };
}

function readingOf(lines: string, plan = guessed(lines)) {
  const money = moneyOf(plan, fileOf(lines));
  return money && isInDoubt(money, plan.totals, fileOf(lines)) ? 'asks' : money?.of;
}

const discounted = '1,1,20,18 1,1,20,18 2,2,20,36';
const different = '3,1,20,18 3,1,100,90';
const repeated = '3,1,20,124.90 3,1,100,124.90';

test('a total is read without a question only if the rows show what it is', () => {
  const readings = {
    [discounted]: 'asks',
    '1,1,20,44.90 1,1,20,44.90': 'asks',
    '1,1,20,18 1,1,18,18': 'asks',
    [different]: 'line',
    '1,1,20,20 1,1,20,20': 'line',
    [repeated]: 'order',
    [`${repeated} 3,-1,20,-20`]: 'order',
  };
  expect(Object.keys(readings).map((lines) => readingOf(lines))).toEqual(Object.values(readings));
});

test('an earlier reading holds until a file contradicts it', () => {
  const [ofLine, ofOrder] = [answered(discounted, 'line'), answered(discounted, 'order')];
  expect([discounted, different, repeated].map((lines) => readingOf(lines, ofLine))).toEqual(['line', 'line', 'asks']);
  expect([discounted, different, repeated].map((lines) => readingOf(lines, ofOrder))).toEqual(['order', 'asks', 'order']);
  expect(['1,1,20,24.90', '1,1,20,20'].map((first) => readingOf(repeated, guessed(first)))).toEqual(['order', 'asks']);
});
