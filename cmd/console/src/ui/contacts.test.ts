import { expect, test } from 'vitest';
import { contactName } from './contacts';

test.each([
  [{ email: 'a@b.example', 'First Name': 'Ann', last_name: 'Lee', name: 'annie' }, 'Ann Lee'],
  [{ full_name: 'Ann Lee', first_name: 'Ann' }, 'Ann Lee'],
  [{ first_name: 'Ann', last_name: null, 'E-Mail': 'a@b.example' }, 'a@b.example'],
  [{ firstName: 'Ann', name: ' ' }, 'Ann'],
  [{ company_name: 'Shop', email_opt_in: true, email: true }, 'c1'],
])('a contact with %j is called %s', (attributes, name) => {
  expect(contactName('c1', attributes)).toBe(name);
});
