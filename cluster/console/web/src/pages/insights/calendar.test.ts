import { expect, test } from 'vitest';
import { dayAt, periodOf, periodsBetween } from './calendar';

test("today is that of the base's zone", () => {
  const instant = Date.parse('2026-03-31T22:30:00Z');
  expect(['UTC', 'Europe/Warsaw', 'America/New_York'].map((zone) => dayAt(instant, zone))).toEqual([
    '2026-03-31',
    '2026-04-01',
    '2026-03-31',
  ]);
});

test('a week begins on Monday, also across the end of a year', () => {
  expect(['2027-01-03', '2027-01-04'].map((day) => periodOf(day, 'week'))).toEqual(['2026-12-28', '2027-01-04']);
});

test('periods have no gaps, and of too many the latest stay', () => {
  expect(periodsBetween('2027-12-01', '2028-03-01', 'month', 9)).toEqual(['2027-12-01', '2028-01-01', '2028-02-01', '2028-03-01']);
  expect(periodsBetween('0001-01-01', '2028-03-01', 'day', 3)).toEqual(['2028-02-28', '2028-02-29', '2028-03-01']);
});
