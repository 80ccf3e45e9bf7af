import { expect, test } from 'vitest';
import { formatCell, formatDuration, formatNumber, formatShare, visible } from './format';

test('numbers keep all digits', () => {
  expect(['-9007199254740993', '1234.56780', '999'].map(formatNumber)).toEqual(['-9,007,199,254,740,993', '1,234.56780', '999']);
  expect(formatCell('12345', 'TEXT', 'UTC')).toBe('12345');
});

test('a share is not rounded to none or all', () => {
  expect([0, 0.00001, 0.006, 0.49, 0.996, 0.99999, 1].map(formatShare).join('|')).toBe('0 %|< 0.1 %|0.6 %|49 %|99.6 %|> 99.9 %|100 %');
});

test("times are shown in the base's zone", () => {
  expect(formatCell('2026-07-01T22:30:00Z', 'TIMESTAMP', 'Europe/Warsaw')).toBe('2026-07-02 00:30:00');
});

test('control characters can be seen', () => {
  expect(visible('a\u001b[0m\u202e\n')).toBe('a␛[0m\\u202e␊');
});

test('a duration has its two largest units', () => {
  const durations = ['0ms', '0.25s', '522s', '10m', '86459s', '90061000ms', '3mo'];
  expect(durations.map(formatDuration)).toEqual(['0 ms', '250 ms', '8 min 42 s', '10 min', '1 d', '1 d 1 h', '3mo']);
});
