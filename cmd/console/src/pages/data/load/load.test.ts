import { expect, test } from 'vitest';
import { instantOf, likelyOrder } from './listDates';
import { isPersonalInEvents } from './personal';

test('the dates of a list are read in their order, or not at all', () => {
  const read = {
    '31.12.2026 10:00': '2026-12-31T10:00:00',
    '1/2/26': '2026-02-01',
    '2026-01-02 09:05:07 +0100': '2026-01-02T09:05:07+01:00',
    '2026-01-02T09:05:07.250Z': '2026-01-02T09:05:07.250Z',
    'Dec 31, 2026 12:30 AM': '2026-12-31T00:30:00',
    '3 March 2026 1:05pm UTC': '2026-03-03T13:05:00Z',
    '1767225600': '2026-01-01T00:00:00.000Z',
  };
  expect(Object.keys(read).map((cell) => instantOf(cell, 'dmy'))).toEqual(Object.values(read));
  expect(['31.02.2026', '12/31/2026', '1.1.2026 25:00', 'week 3', '1.1.202'].filter((cell) => instantOf(cell, 'dmy'))).toEqual([]);
  const lists = [['01.02.2026', '31.12.2026'], ['12/31/2026', 'soon 1'], ['2026-01-02'], ['01/02/2026']];
  expect(lists.map(likelyOrder)).toEqual(['dmy', 'mdy', 'ymd', undefined]);
});

test('personal columns of events are told by their names or their values', () => {
  const isPersonal = ([column = '', ...values]: string[]) =>
    isPersonalInEvents({ fileName: '', columns: ['who', column], rows: values.map((value) => ['a', value]) }, column, 'who');
  const named = (column: string) => [column, 'x1'];
  const personal = [
    ['Shipping Address1', '1 Elm Road'],
    ['billing_first_name', 'Ann'],
    ['Rechnungsadresse', 'Ulmweg 1'],
    ['Nachname', 'Lee'],
    ['Browser IP', '::1'],
    ['cc', 'a@mail.example'],
    ['Handy', '+49 170 1234567'],
    ['Name', 'Ann Lee', 'Ann Lee'],
    ['Reach me', '0170 1234567'],
    ...['First Name (Billing)', 'Last Name (Shipping)', 'Address 1&2 (Billing)', 'Postcode (Billing)', 'Phone (Billing)'].map(named),
    ...['name_billing', 'lastnamebilling', 'ShipToName', 'Name, First', 'Address (Shipping) Line 2', 'Billing Surname'].map(named),
    ...['Vorname (Rechnung)', 'PLZ Lieferung', 'Company (Billing)', 'Tel. (Billing)', 'Name of customer', 'Phone 2'].map(named),
  ];
  expect(personal.filter((column) => !isPersonal(column))).toEqual([]);
  const others = [
    ['Name', '#1001'],
    ['Name', 'Hat', 'Scarf'],
    ['Lineitem name', 'Hat'],
    ['Shipping', '4.90'],
    ['Shipping Country', 'NO'],
    ['Accepts email', 'yes'],
    ['tip', '2'],
    ['Due', '01/02/2026 10'],
    ['Order', '028-1234567-1234567'],
    ...['Country (Billing)', 'Item Name', 'Shipping Method Name', 'Order Shipping Amount', 'Customer', 'Invoice No'].map(named),
  ];
  expect(others.filter(isPersonal)).toEqual([]);
});
