import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Page } from '@playwright/test';
import { program } from '../scripts/muster.js';
import { quoteName, quoteText } from '../src/api';
import { visible } from '../src/ui/format';
import { connectionOf, createBase, expect, expectAccessible, hostile, screenshots, settled } from './harness';
import { sayNoneAgreed, test } from './mailing';
import { cellsOf, choose } from './reading';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });

async function pickFile(page: Page, name: string, text: string): Promise<void> {
  await page.locator('input[type=file]').setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) });
}

test('a file is asked about, shown and loaded, and the result equals that of COPY', async ({ page, baseURL }, info) => {
  // Only the last row shows that zip is a text and that spent has a decimal comma. No row shows whether the day comes first.
  const rows = Array.from({ length: 9000 }, (_, i) => `c${i};01/02/2026;10115;1.${100 + (i % 900)};${i % 90}`);
  const text = ['Customer No;joined;zip;spent;age', ...rows, 'bad;;;;many', 'last;03/04/2026;01234;7,25;7', ''].join('\n');
  const [loaded, copied] = [
    await createBase('data_loaded', 'CREATE ATTRIBUTE age INT'),
    await createBase('data_copied', 'CREATE ATTRIBUTE age INT'),
  ];
  await page.goto('/#/data/load?base=data_loaded');
  await pickFile(page, 'people.csv', text);
  await expect(page.getByRole('region', { name: 'How is this meant?' })).toContainText('may have its day or its month first');
  await screenshots(page, 'question');
  await button(page, 'Month first: MM/DD/YYYY').click();
  await expect(page.getByRole('row', { name: 'zip' })).toContainText(/Text.*leading zeros/);
  expect(await cellsOf(page, 'Rows that are left out')).toEqual([
    ['The value does not fit the type “Whole number”', 'age', '"many" in line 9,002', '1'],
  ]);
  await expectAccessible(page);
  await screenshots(page, 'preview');
  expect([(await loaded.query('COUNT')).rows, (await loaded.schema()).attributes.length]).toEqual([[['0']], 1]);
  await button(page, 'Load 9,001 rows, leave out 1').click();
  await expect(page.getByText('9,001 rows loaded')).toBeVisible();

  const path = info.outputPath('people.csv');
  await writeFile(path, text);
  const copy = `COPY contacts FROM ${quoteText(path)} (*, id = "Customer No") WITH (dates = 'MM/DD/YYYY') ON ERROR SKIP`;
  await promisify(execFile)(program, ['query', '--url', `${baseURL}`, '--base', 'data_copied', '-c', copy]);
  const all = 'SELECT id, joined, zip, spent, age FROM contacts ORDER BY id';
  const [got, want] = [await loaded.query(all), await copied.query(all)];
  expect(got.rows.at(-1)).toEqual(['last', '2026-03-04', '01234', '7.25', '7']);
  expect(JSON.stringify([got.columns, got.rows])).toBe(JSON.stringify([want.columns, want.rows]));
});

const shop = [
  "UPSERT CONTACT '1' SET email = 'anna@mail.example', opt_in = TRUE, zip = '3'",
  "UPSERT CONTACT '2' SET email = 'ben@mail.example', opt_in = TRUE",
];
const figure = (page: Page, label: string) => page.locator(`dt:text-is("${label}") + dd`);
const keyChoice = (page: Page) => page.getByRole('button', { name: / That column has$/ });

test('a file of addresses finds the contacts who have them, and says so first', async ({ page }) => {
  // The last contact is the duplicate that an earlier load has left.
  const base = await createBase('data_keys', ...shop, "UPSERT CONTACT 'ben@mail.example'");
  await page.goto('/#/data/load?base=data_keys');
  await pickFile(
    page,
    'out.csv',
    'E-Mail,opt_in\nAnna@mail.example,false\nben@mail.example,false\nben@mail.example,false\nnew@mail.example,false\n',
  );
  await expect(keyChoice(page)).toContainText('the Email of contacts');
  await expect(page.locator('dt + dd')).toHaveText(['1', '2', '1']);
  await expect(figure(page, 'Contacts updated')).toHaveText('2');
  await screenshots(page, 'key');

  await choose(page, 'That column has', 'ids of contacts');
  await expect(page.getByText('looks like the attribute Email')).toBeVisible();
  await expect(figure(page, 'Contacts created')).toHaveText('2');
  await choose(page, 'Column that names the contact', 'opt_in');
  await choose(page, 'Column that names the contact', 'E-Mail');
  await choose(page, 'The rows', 'only update known contacts');
  await sayNoneAgreed(page);
  await button(page, 'Load 3 rows, leave out 1').click();
  await expect(page.getByText('3 rows loaded')).toBeVisible();
  expect((await base.query('SELECT count(*), count(*) FILTER (WHERE opt_in) FROM contacts')).rows).toEqual([['3', '0']]);
});

test('events are matched by the values of their key, and new numbers stay ids', async ({ page }) => {
  await createBase('data_event_keys', ...shop, 'CREATE EVENT opened');
  await page.goto('/#/data/load?base=data_event_keys');
  await pickFile(page, 'opens.csv', 'contact,no,time\nanna@mail.example,3,2026-01-10\nben@mail.example,3,2026-01-11\n');
  await choose(page, 'Each row is', 'an event: Opened');
  await expect(keyChoice(page)).toContainText('the Email of contacts');
  await expect(figure(page, 'Contacts created')).toHaveText('0');
  await choose(page, 'Column that names the contact', 'no');
  await expect(figure(page, 'Contacts created')).toHaveText('1');
  await expect(keyChoice(page)).toContainText('ids of contacts');
});

test('a load of events is cancelled and goes on, and a second one finds them stored', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('data_events');
  const text = 'contact,when\nc1,2026-01-10T09:30:00Z\nc2,2026-01-11T09:30:00Z\n';
  const prepare = async () => {
    await pickFile(page, 'opens.csv', text);
    await choose(page, 'Each row is', 'an event of a new type…');
    await field(page, 'Name').fill('opened');
    await button(page, 'Use this name').click();
  };
  const connection = await connectionOf(page);
  await page.goto('/#/data/load?base=data_events');
  await prepare();
  await expect(button(page, 'Load 2 rows')).toBeVisible();
  connection.state = 'silent';
  await Promise.all([page.waitForRequest('**/copy?*'), button(page, 'Load 2 rows').click()]);
  await expect(page.getByRole('progressbar', { name: 'Loading' })).toBeVisible();
  await button(page, 'Cancel').click();
  await expect(page.getByText('The load was cancelled.')).toBeVisible();
  connection.state = 'refused';
  await button(page, 'Go on loading').click();
  await expect(page.getByRole('alert')).toContainText('cannot be reached');
  connection.state = 'open';
  await button(page, 'Go on loading').click();
  await expect(page.getByText('2 rows loaded')).toBeVisible();

  await button(page, 'Load another file').click();
  await pickFile(page, 'opens.csv', text);
  await expect(figure(page, 'Stored already')).toHaveText('2');
  await expect(button(page, 'Load 0 rows')).toBeDisabled();
  await button(page, 'Load all rows, and count those that are in twice').click();
  await expect(page.getByText('2 rows loaded')).toBeVisible();
  expect((await base.query('SELECT count(*) FROM opened')).rows).toEqual([['4']]);
});

test('Shopify’s orders take the time that every line has, and a correction is offered for the next file', async ({ page }) => {
  await createBase('data_shopify', ...shop);
  const head = 'Name,Email,Paid at,Created at,Lineitem name,Lineitem quantity,Lineitem price';
  const lines = ['#1,anna@mail.example,2026-01-10 10:05,2026-01-10 10:00,Hat,1,5', '#1,anna@mail.example,,2026-01-10 10:00,Scarf,2,7'];
  const time = page.getByRole('button', { name: / Column with the time$/ });
  await page.goto('/#/data/load?base=data_shopify');
  await pickFile(page, 'orders_export.csv', [head, ...lines].join('\n'));
  await expect(time).toContainText('Created at');
  await expect(figure(page, 'New lines')).toHaveText('2');
  await choose(page, 'Column with the time', 'Paid at');
  await button(page, 'Load 1 row, leave out 1').click();
  await button(page, 'Load another file').click();
  await pickFile(page, 'orders_export (1).csv', [head, ...lines].join('\n'));
  await expect(time).toContainText('Paid at');
  await button(page, 'Start afresh').click();
  await expect(time).toContainText('Created at');
});

test('clicks are not taken for the opens that had the same columns', async ({ page }) => {
  await createBase('data_alike', ...shop);
  const text = 'contact,time\n1,2026-01-10 10:00';
  await page.goto('/#/data/load?base=data_alike');
  await pickFile(page, 'opens.csv', text);
  await button(page, 'Load 1 row').click();
  await button(page, 'Load another file').click();
  await pickFile(page, 'clicks.csv', text);
  await expect(page.getByRole('button', { name: / Each row is$/ })).toContainText('Clicks');
});

test('a file that may repeat stored events is asked about', async ({ page }) => {
  const base = await createBase('data_unclear', "TRACK buy FOR 'a' AT '2026-01-05' (number = 7, amount = 10)");
  await page.goto('/#/data/load?base=data_unclear');
  await pickFile(page, 'buy.csv', 'contact,time,number,amount\na,2026-01-05,7,-10\n');
  await expect(page.getByText(/stored: contact "a".*amount 10/)).toBeVisible();
  await button(page, 'All rows of this file are new events, even equal ones').click();
  await button(page, 'Load 1 row').click();
  await expect(page.getByText('1 row loaded')).toBeVisible();
  expect((await base.query('SELECT count(*) FROM buy')).rows).toEqual([['2']]);
});

test('the answer about a refund is stored, so the next file is not asked about', async ({ page }) => {
  const base = await createBase('data_refund', "TRACK buy FOR 'a' AT '2026-01-05' (number = 7, amount = 10)");
  await page.goto('/#/data/load?base=data_refund');
  await pickFile(page, 'buy.csv', 'contact,time,number,amount\na,2026-01-05,7,4\n');
  await button(page, 'They are corrections, and replace their events').click();
  await button(page, 'Load 1 row').click();
  await button(page, 'Load another file').click();
  await pickFile(page, 'buy.csv', 'contact,time,number,amount\na,2026-01-05,7,0\n');
  await expect(figure(page, 'Events replaced')).toHaveText('1');
  expect((await base.query('SELECT amount FROM buy')).rows).toEqual([['4']]);
});

test('columns are renamed, typed, computed, left out and marked as personal', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('data_columns', "UPSERT CONTACT '1' SET notes = 'stored'");
  const toggle = (name: string) => page.getByRole('checkbox', { name, exact: true }).press('Space');
  await page.goto('/#/data/load?base=data_columns');
  await pickFile(
    page,
    'people.csv',
    'id,first,last,email,plz,kids,notes\n1,Ann,Lee,ann@mail.example,10115,2,new\n2,Bo,,bo@mail.example,20095,2b,\n,Cy,,,,,\n',
  );
  await expect(page.getByRole('row', { name: 'kids' })).toContainText('Kept as text: "2b" in line 3');

  await button(page, 'Change plz').click();
  await field(page, 'Name').fill('first');
  await expect(button(page, 'Apply')).toBeDisabled();
  await field(page, 'Name').fill('postcode');
  await choose(page, 'Type', 'Text');
  await expectAccessible(page);
  await screenshots(page, 'column-form');
  await button(page, 'Apply').click();
  await settled(page); // the preview moves the columns down when it comes
  await button(page, 'Change kids').click();
  await choose(page, 'Type', 'Whole number');
  await toggle('If a value does not fit, load its row without it');
  await button(page, 'Apply').click();
  await settled(page);
  await button(page, 'Add a computed column').click();
  await field(page, 'Name').fill('name');
  await choose(page, 'Its value is', 'two columns joined');
  await choose(page, 'First column', 'first');
  await choose(page, 'Second column', 'last');
  await expectAccessible(page);
  await screenshots(page, 'formula-form');
  await button(page, 'Apply').click();
  for (const name of ['Load notes', 'Load last', 'first and last is personal']) await toggle(name);

  await sayNoneAgreed(page);
  await expect(page.locator('dt + dd')).toHaveText(['1', '1', '1']);
  await screenshots(page, 'columns');
  const [list] = await Promise.all([page.waitForEvent('download'), button(page, 'Download the list').click()]);
  expect(await readFile(await list.path(), 'utf8')).toMatch(/reason\r\n4,.*\r\n$/);
  await button(page, 'Load 2 rows, leave out 1').click();
  await expect(page.getByText('2 rows loaded, with 1 new contact')).toBeVisible();
  expect((await base.query('SELECT id, name, postcode, kids, notes FROM contacts ORDER BY id')).rows).toEqual([
    ['1', 'Ann Lee', '10115', '2', 'stored'],
    ['2', 'Bo', '20095', null, null],
  ]);
  const attributes = (await base.schema()).attributes.map(({ name, type, personal }) => `${name} ${type}${personal ? ' PERSONAL' : ''}`);
  expect(attributes.toSorted()).toEqual([
    'email TEXT PERSONAL',
    'first TEXT PERSONAL', // a personal attribute is made of it
    'kids INT',
    'name TEXT PERSONAL',
    'notes TEXT',
    'postcode TEXT',
  ]);
});

test('a load that sets off a trigger asks whether it is to send', async ({ page }) => {
  const base = await createBase('data_trigger', ...shop, 'CREATE LIVE SEGMENT gone AS NOT opt_in');
  // It is paused at once, so that nothing is posted.
  await base.query(`CREATE TRIGGER bye ON SEGMENT gone ENTERED POST ${quoteText(`${process.env.CONSOLE_URL}/nowhere`)}`);
  await base.query('PAUSE TRIGGER bye');
  await page.goto('/#/data/load?base=data_trigger');
  await pickFile(page, 'out.csv', 'id,opt_in\n1,false\n2,false\n');
  await expect(page.getByText('This load sets off the trigger bye 2 times')).toBeVisible();
  await expect(button(page, 'Load 2 rows')).toBeDisabled();
  await choose(page, 'What triggers do', 'Send nothing, only load the data');
  await screenshots(page, 'load-trigger');
  await button(page, 'Load 2 rows').click();
  await expect(page.getByText('The trigger bye sends nothing for this load')).toBeVisible();
});

test('markup and control characters stay text', async ({ page }) => {
  const name = `<b>"x"</b> 'y'`;
  await createBase(
    'data_hostile',
    `CREATE ATTRIBUTE ${quoteName(name)} TEXT`,
    'CREATE ATTRIBUTE n INT',
    `UPSERT CONTACT 'c1' SET ${quoteName(name)} = ${quoteText(hostile)}`,
  );
  await page.goto('/#/data?base=data_hostile');
  await expect(page.getByRole('table', { name: `Values of ${name}` }).getByRole('rowheader')).toHaveText(visible(hostile));
  await page.getByRole('tab', { name: 'Load a file' }).click();
  const cell = (text: string) => `"${text.replaceAll('"', '""')}"`;
  await pickFile(page, `${hostile}.csv`, `id,${cell(name)},n\nc2,${cell(hostile)},1\nc3,x,<img src=x>\n`);
  await expect(page.getByRole('heading', { name: visible(`${hostile}.csv`) })).toBeVisible();
  await expect(page.getByRole('table', { name: 'Columns' })).toContainText(visible(hostile));
  await expect(page.getByRole('table', { name: 'Rows that are left out' })).toContainText('<img src=x>');
  await expect(page.locator('main img, main b')).toHaveCount(0);
});

const fair = [
  ...shop,
  "UPSERT CONTACT '1' SET tags = ('old', 'vip'), name = 'Anna'",
  "UPSERT CONTACT '3' SET email = 'gone@mail.example'",
  "DELETE CONTACT '3' NOW SUPPRESS (email)",
];

test('a file updates known addresses, adds new ones and tags both, and loses no stored value', async ({ page }) => {
  const base = await createBase('data_fair', ...fair);
  const rows = ['Anna@mail.example,', ' New@mail.example,Nina', 'new@mail.example,', 'gone@mail.example,Gus', 'n/a,Nobody'];
  await page.goto('/#/contacts?base=data_fair');
  await page.getByRole('link', { name: 'Load a file' }).click();
  await pickFile(page, 'fair.csv', ['Email Address,name', ...rows].join('\n'));
  await sayNoneAgreed(page);
  await field(page, 'Tag these contacts').fill("it's fair");
  await expect(figure(page, 'Contacts updated')).toHaveText('up to 1');
  await expect(figure(page, 'Contacts created')).toHaveText('1');
  await screenshots(page, 'fair');
  await button(page, 'Load 3 rows, leave out 2').click();
  await page.getByRole('link', { name: 'The contacts with the tag' }).click();
  await expect
    .poll(async () => (await base.query('SELECT email, name, tags FROM contacts ORDER BY lower(email)')).rows)
    .toEqual([
      ['anna@mail.example', 'Anna', ["it's fair", 'old', 'vip']],
      ['ben@mail.example', null, null],
      ['New@mail.example', 'Nina', ["it's fair"]],
    ]);

  await button(page, 'Export').click();
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
  expect(await readFile(await file.path(), 'utf8')).toContain(",it's fair; old; vip");
});

test('a file clears and replaces if asked to, and its contacts are kept as a list and tagged', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('data_replaced', ...fair);
  await page.goto('/#/data/load?base=data_replaced');
  await pickFile(page, 'fair.csv', 'Email Address,name,tags\nanna@mail.example,,old\nnew@mail.example,Nina,vip\n');
  await sayNoneAgreed(page);
  await choose(page, 'An empty cell', 'clears the stored value');
  await choose(page, 'The file’s Tags', 'replace the stored ones');
  await expect(page.getByText('The load replaces the Tags of known contacts')).toBeVisible();
  await expectAccessible(page);
  await screenshots(page, 'fair-replace');
  await button(page, 'Load 2 rows').click();

  await button(page, 'Keep them as a list…').click();
  await field(page, 'Name').fill('Fair');
  await button(page, 'Save with 2 contacts').click();
  await page.getByRole('tab', { name: 'Members' }).click();
  const review = async (change: string, tag: string) => {
    await button(page, 'All members').click();
    await page.getByRole('menuitem', { name: 'Add or remove a tag' }).click();
    await choose(page, 'Change', change);
    await field(page, 'Value').fill(tag);
    await button(page, 'Review').click();
  };
  const save = async (title: string) => {
    await page.getByRole('dialog', { name: title }).getByRole('button', { name: 'Save' }).click();
    await expect(page.getByRole('dialog')).toHaveCount(0);
  };
  await review('Add a value', 'fair');
  await save('Change 2 contacts?');
  await review('Remove a value', 'old');
  await save('Change 1 contact?');
  expect((await base.query('SELECT email, name, tags FROM contacts ORDER BY email')).rows).toEqual([
    ['anna@mail.example', null, ['fair']],
    ['ben@mail.example', null, null],
    ['new@mail.example', 'Nina', ['fair', 'vip']],
  ]);
  await review('Add a value', 'VIP');
  await expect(page.getByRole('dialog')).toContainText('“VIP” is saved beside “vip”');
});
