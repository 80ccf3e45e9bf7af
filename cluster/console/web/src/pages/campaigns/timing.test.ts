import { expect, test } from 'vitest';
import { cappedOf, whenWords } from './skipping';
import { atOnce, problemsOfTiming, readTiming, timingWords, type Timing } from './timing';

const nowIn = (zone: string) => (zone === 'UTC' ? '2027-01-10T12:00' : '2027-01-10T00:00');
const problems = (timing: Partial<Timing>) => problemsOfTiming({ ...atOnce, clock: 'tz', ...timing }, 'UTC', nowIn);

test('a time on the recipients’ clocks may have passed in some zones, but not in all', () => {
  expect(problems({ kind: 'local', time: '2027-01-10T09:00' })).toEqual([]);
  expect(problems({ kind: 'at', time: '2027-01-10T09:00' })).toHaveLength(1);
  expect(problems({ kind: 'local', time: '2027-01-09T23:00' })).toHaveLength(1);
  expect(problems({ kind: 'local', time: '20271-01-10T09:00' })).toHaveLength(1);
});

test('a stored timing brings nothing but numbers into the batches', () => {
  const stored = readTiming({ kind: 'batches', time: '2028-01-01T09:00', batches: '2) OR (1', hoursApart: 5, late: 'never' });
  expect(stored).toEqual({ ...atOnce, kind: 'batches', time: '2028-01-01T09:00', batches: '2) OR (1' });
  expect(problems({ ...stored })).toEqual(['Choose 2 to 100 batches.']);
  expect(readTiming({ kind: 'other' })).toBeUndefined();
});

test('batches can be a quarter or half of an hour apart', () => {
  const timing: Timing = { ...atOnce, kind: 'batches', beginsNow: true, hoursApart: '0.25' };
  expect(problems(timing)).toEqual([]);
  expect(timingWords(timing, 'UTC')).toBe('in 4 batches, one every 15 minutes, beginning at once');
  expect(problems({ ...timing, hoursApart: '0.33' })).toHaveLength(1);
});

test('only a cap on events can be counted beforehand', () => {
  expect(cappedOf({ cap: '2 PER 16h OF sent' })).toBe('count(sent WITHIN 16h) >= 2');
  expect(cappedOf({ cap: '2 PER 16h' })).toBeUndefined();
  expect(cappedOf({ cap: 'most PER 7d OF sent' })).toBeUndefined();
});

test('a planned time gives way to the sending hours', () => {
  expect(whenWords({ ...atOnce, kind: 'at', time: '2027-01-10T09:00' }, 'UTC', { hours: "'10:00-12:00'" }, false)).toBe(
    'on 2027-01-10 at 09:00 (UTC), or else when the trigger’s sending hours next begin',
  );
});
