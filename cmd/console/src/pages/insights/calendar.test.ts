import { expect, test } from 'vitest';
import { dayAt, daysOf, isDay, periodOf, periodsIn, rangeBefore } from './calendar';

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
  expect(periodsIn({ from: '2027-12-31', to: '2028-03-01' }, 'month')).toEqual(['2027-12-01', '2028-01-01', '2028-02-01', '2028-03-01']);
  expect(periodsIn({ from: '1970-01-01', to: '2028-03-01' }, 'day', 3)).toEqual(['2028-02-28', '2028-02-29', '2028-03-01']);
});

test('a quarter and a year have their whole months', () => {
  expect(daysOf(periodOf('2028-05-31', 'quarter'), 'quarter')).toEqual({ from: '2028-04-01', to: '2028-06-30' });
  expect(daysOf(periodOf('2028-12-31', 'year'), 'year')).toEqual({ from: '2028-01-01', to: '2028-12-31' });
});

test('a day that is half typed, or that no calendar has, is none', () => {
  expect(['2028-02-29', '2027-02-29', '2027-13-01', '0020-01-01', "2027-01-01'", ''].filter(isDay)).toEqual(['2028-02-29']);
});

test('an earlier range has the same days of its months, and whole months stay whole', () => {
  expect(rangeBefore({ from: '2026-03-10', to: '2026-03-30' }, 'month', 1)).toEqual({ from: '2026-02-10', to: '2026-02-28' });
  expect(rangeBefore({ from: '2026-02-01', to: '2026-02-28' }, 'month', 1)).toEqual({ from: '2026-01-01', to: '2026-01-31' });
  expect(rangeBefore({ from: '2026-03-04', to: '2026-03-10' }, 'week', 2)).toEqual({ from: '2026-02-18', to: '2026-02-24' });
});
