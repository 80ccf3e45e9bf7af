import { expect, test } from 'vitest';
import { chanceOf, verdict, type Counts } from './verdict';

const week = 7 * 86_400;
const group = (contacts: number, reached: number, more: Partial<Counts> = {}): Counts => ({
  contacts,
  sent: 0,
  reached,
  reachedBefore: 0,
  running: 0,
  meanStart: 0,
  startError: 0,
  meanSeconds: week,
  ...more,
});
const titleOf = (mailed: Counts, held: Counts, spread = 0) => verdict({ mailed, held, spread }).title;

test('the chance is that of counting all ways', () => {
  // Of the 70 ways to pick four of eight, one has all four hits and 16 have three.
  expect(chanceOf(4, 4, 0, 4)).toBeCloseTo(2 / 70, 12);
  expect(chanceOf(3, 4, 1, 4)).toBeCloseTo(34 / 70, 12);
  expect(chanceOf(0, 9, 0, 5)).toBe(1);
  expect(chanceOf(90_000, 900_000, 10_000, 100_000)).toBeCloseTo(1, 1);
});

/** The probability of each number of buyers in a group. */
function binomial(size: number, rate: number): number[] {
  const all = [(1 - rate) ** size];
  for (let k = 0; k < size * rate * 2 + 30; k++) all.push(((all[k] ?? 0) * (size - k) * rate) / ((k + 1) * (1 - rate)));
  return all;
}

/** How often campaigns with these true rates are called winners. */
function shareOfWinners(mailed: number, mailedRate: number, held: number, heldRate: number): number {
  const wins = (a: number, b: number) => titleOf(group(mailed, a), group(held, b)) === 'The campaign worked';
  const outcomes = binomial(mailed, mailedRate).flatMap((p, a) =>
    binomial(held, heldRate).map((q, b) => (p * q > 1e-9 && wins(a, b) ? p * q : 0)),
  );
  return outcomes.reduce((sum, p) => sum + p);
}

test('fewer than one in 200 campaigns without an effect is a winner, also with a tiny hold-out', { timeout: 60_000 }, () => {
  expect(shareOfWinners(2000, 0.02, 50, 0.02)).toBeLessThan(0.005);
  expect(shareOfWinners(2700, 0.03, 300, 0.03)).toBeLessThan(0.005);
  expect(shareOfWinners(1000, 0.1, 1000, 0.1)).toBeLessThan(0.005);
  expect(shareOfWinners(1000, 0.1, 1000, 0.04)).toBeGreaterThan(0.99);
});

test('a difference with another possible cause wins nothing', () => {
  const held = group(1000, 40);
  expect(titleOf(group(1000, 100), held)).toBe('The campaign worked');
  expect(titleOf(group(1000, 10), held)).toBe('The campaign did harm');
  expect(titleOf(group(1000, 100, { reachedBefore: 30 }), held)).toBe('No verdict');
  expect(titleOf(group(1000, 100, { meanStart: week }), held)).toBe('No verdict');
  expect(titleOf(group(1000, 100, { meanStart: week, startError: week }), held)).toBe('The campaign worked');
  expect(titleOf(group(1000, 100), held, week)).toBe('No verdict');
  expect(titleOf(group(1000, 100), { ...held, running: 1000, meanSeconds: week / 2 })).toBe('No verdict');
});

test('a campaign that is still running needs stronger evidence', () => {
  expect(titleOf(group(1000, 70), group(1000, 40))).toBe('The campaign worked');
  expect(titleOf(group(1000, 70, { running: 1 }), group(1000, 40))).toBe('Too early to tell');
});
