import { expect, test } from 'vitest';
import { guardFormulas } from './formulas';

test('formulas get an apostrophe, and phone numbers and handles do not', () => {
  const kept = `c,+49 (0)30 1234\nd,@bob (work)\ne,"'=1+1"\nf,"a\n=b"\ng,-5\n`;
  expect(guardFormulas(`id,name\na,=1+1\nb,"@SUM(1,""2"")"\n${kept}h,"'=f(a,b)"\n`)).toEqual({
    csv: `id,name\na,'=1+1\nb,"'\u2060@SUM(1,""2"")"\n${kept}h,"'=f(a,b)"\n`,
    cells: 2,
  });
});
