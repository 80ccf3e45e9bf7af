import { expect, test } from 'vitest';
import { propertiesOf } from './properties';

test('the properties of an event are read whatever their texts hold', () => {
  expect(propertiesOf(`total = 10.50, note = 'it''s, a = b', tags = ["x]","y"], "a "" = b" = true, said = 'true'`)).toEqual([
    { name: 'total', value: '10.50' },
    { name: 'note', value: "it's, a = b" },
    { name: 'tags', value: '["x]","y"]' },
    { name: 'a " = b', value: 'yes' },
    { name: 'said', value: 'true' },
  ]);
  expect([propertiesOf(''), propertiesOf('a = 1, and more')]).toEqual([[], undefined]);
});
