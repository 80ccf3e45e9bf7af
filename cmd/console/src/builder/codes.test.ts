import { expect, test } from 'vitest';
import { codesNamed, namerOf } from './codes';

test('codes are told by the name of their field, or by enough values', () => {
  expect(['DE', 'de', 'Germany', ''].map((value) => namerOf('billing_country', [])?.(value)[0])).toEqual([
    'Germany',
    'Germany',
    undefined,
    undefined,
  ]);
  expect(namerOf('locale', [])?.('pt_BR')[0]).toBe('Brazilian Portuguese');
  expect(namerOf('kraj', ['PL', 'DE', 'FR', 'CZ', 'SK'])?.('PL')[0]).toBe('Poland');
  expect(namerOf('state', ['CA', 'DE'])).toBeUndefined();
  expect(namerOf('state', ['CA', 'DE', 'NY', 'TX', 'GA'])).toBeUndefined();
});

test('a name finds its code', () => {
  const countries = namerOf('country', []);
  expect(countries && codesNamed(countries, 'TUVAL')).toEqual(['tv']);
});
