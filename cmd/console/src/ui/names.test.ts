import { expect, test } from 'vitest';
import type { Schema } from '../api';
import { namesOf, readable } from './names';

test.each([
  ['email_opt_in', 'Email opt in'],
  ['InvoiceNo', 'Invoice no'],
  ['CustomerID', 'Customer ID'],
  ['ltv', 'LTV'],
  ['address.city', 'Address city'],
  ['Placed Order', 'Placed Order'],
  ['żółw', 'Żółw'],
  ['_', '_'],
])('%s reads %s', (name, words) => expect(readable(name)).toBe(words));

const text = (name: string, display_name?: string) => ({ name, type: 'TEXT', display_name });
const schema = {
  attributes: [text('first_name'), text('firstName'), text('city', 'Town'), text('town')],
  event_types: [{ name: 'purchase', display_name: 'Order placed', properties: [text('amount', 'Order value')] }],
} as Schema;

test('a label goes before a display name, and that before the name', () => {
  expect(namesOf(schema).event('purchase')).toBe('Order placed');
  expect(namesOf(schema).property(['view', 'purchase'], 'amount')).toBe('Order value');
  expect(namesOf(schema, { events: { purchase: 'Kauf' } }).event('purchase')).toBe('Kauf');
  expect(namesOf(schema, { attributes: {} }).attribute('constructor')).toBe('Constructor');
});

test('no two attributes read alike', () => {
  expect(schema.attributes.map(({ name }) => namesOf(schema).attribute(name))).toEqual(['first_name', 'firstName', 'Town (city)', 'town']);
});
