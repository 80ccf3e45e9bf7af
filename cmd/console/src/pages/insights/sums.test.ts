import { expect, test } from 'vitest';
import { runningSums } from './sums';

test('running sums keep all digits', () => {
  expect(runningSums(['0.1', '0.2', '-0.35', '0', '9007199254740993'])).toEqual(['0.10', '0.30', '-0.05', '-0.05', '9007199254740992.95']);
  expect(runningSums(['2', '3', null, '1'])).toEqual(['2', '5', null, null]);
});
