import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Page } from '@playwright/test';
import { program } from '../scripts/muster.js';
import { quoteName, quoteText, textOf } from '../src/api';
import { formatNumber, visible } from '../src/ui/format';
import { clientOf, connectionOf, createBase, expect, expectAccessible, hostile, screenshots, test } from './harness';
import { choose } from './reading';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

async function pickFile(page: Page, name: string, text: string): Promise<void> {
  await page.locator('input[type=file]').setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) });
}

test('attributes and events have the distributions of the server', async ({ page }) => {
  const count = async (statement: string) => formatNumber(textOf((await clientOf('demo').query(statement)).rows[0]?.[0]));
  const shown = (label: string) =>
    page
      .getByRole('row')
      .filter({ has: page.getByRole('rowheader', { name: label, exact: true }) })
      .getByRole('cell');
  await page.goto('/#/data?base=demo');
  await expect(shown('DE')).toContainText(await count("COUNT country = 'DE'"));
  await expectAccessible(page);
  await screenshots(page, 'attributes');
  await page.getByRole('link', { name: 'tags' }).click();
  await expect(shown('likes_coats')).toContainText(await count("COUNT tags HAS 'likes_coats'"));
  await page.getByRole('link', { name: 'birthday' }).click();
  await expect(shown('1980s')).toContainText(await count('COUNT year(birthday) BETWEEN 1980 AND 1989'));
  await page.getByRole('tab', { name: 'Events' }).click();
  await choose(page, 'Type of event', 'purchase');
  await page.getByRole('link', { name: 'items' }).click();
  await expect(shown('2')).toContainText(await count('SELECT count(*) FROM purchase WHERE items = 2'));
  await screenshots(page, 'events');
});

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
  await expect(page.getByText('Which column names the contact?')).toBeVisible();
  await choose(page, 'Column that names the contact', 'Customer No');
  await expect(page.getByRole('region', { name: 'How is this meant?' })).toContainText('may have its day or its month first');
  await screenshots(page, 'question');
  await button(page, 'Month first: MM/DD/YYYY').click();
  await expect(page.getByRole('row', { name: 'zip' })).toContainText(/TEXT.*leading zeros/);
  await expect(page.getByRole('table', { name: 'Rows that do not fit' }).getByRole('cell')).toHaveText([
    '9,002',
    'age',
    '"many" is not a number',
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
  await expect(keyChoice(page)).toContainText('the email of known contacts');
  await expect(page.locator('dt + dd')).toHaveText(['2', '0', '1']);
  await expect(figure(page, 'Contacts updated')).toHaveText('2');
  await screenshots(page, 'key');

  await choose(page, 'That column has', 'ids of contacts');
  await expect(page.getByText('looks like the attribute email')).toBeVisible();
  await expect(figure(page, 'Contacts created')).toHaveText('2');
  await choose(page, 'Column that names the contact', 'opt_in');
  await choose(page, 'Column that names the contact', 'E-Mail');
  await button(page, 'Load 3 rows, leave out 1').click();
  await expect(page.getByText('3 rows loaded')).toBeVisible();
  expect((await base.query('SELECT count(*), count(*) FILTER (WHERE opt_in) FROM contacts')).rows).toEqual([['3', '0']]);
});

test('events are matched by the values of their key, and new numbers stay ids', async ({ page }) => {
  await createBase('data_event_keys', ...shop, 'CREATE EVENT opened');
  await page.goto('/#/data/load?base=data_event_keys');
  await pickFile(page, 'opens.csv', 'contact,no,time\nanna@mail.example,3,2026-01-10\nben@mail.example,3,2026-01-11\n');
  await choose(page, 'Each row is', 'an event: opened');
  await expect(keyChoice(page)).toContainText('the email of known contacts');
  await expect(figure(page, 'Contacts created')).toHaveText('0');
  await choose(page, 'Column that names the contact', 'no');
  await expect(figure(page, 'Contacts created')).toHaveText('1');
  await expect(keyChoice(page)).toContainText('ids of contacts');
});

test('a load of events is cancelled and goes on, and a second one finds them stored', async ({ page }) => {
  const base = await createBase('data_events');
  const text = 'contact,when\nc1,2026-01-10T09:30:00Z\nc2,2026-01-11T09:30:00Z\n';
  const prepare = async () => {
    await pickFile(page, 'opens.csv', text);
    await choose(page, 'Each row is', 'an event of a new type…');
    await page.getByRole('textbox', { name: 'Name' }).fill('opened');
    await button(page, 'Use this name').click();
    await choose(page, 'Column with the time', 'when');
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
  await prepare();
  await expect(page.getByText('0 new, 2 already in')).toBeVisible();
  await expect(button(page, 'Load 0 rows')).toBeDisabled();
  await button(page, 'Load all rows, and count those that are in twice').click();
  await expect(page.getByText('2 rows loaded')).toBeVisible();
  expect((await base.query('SELECT count(*) FROM opened')).rows).toEqual([['4']]);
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
  const field = (text: string) => `"${text.replaceAll('"', '""')}"`;
  await pickFile(page, `${hostile}.csv`, `id,${field(name)},n\nc2,${field(hostile)},1\nc3,x,<img src=x>\n`);
  await expect(page.getByRole('heading', { name: visible(`${hostile}.csv`) })).toBeVisible();
  await expect(page.getByRole('table', { name: 'Columns' })).toContainText(visible(hostile));
  await expect(page.getByRole('table', { name: 'Rows that do not fit' })).toContainText('<img src=x>');
  await expect(page.locator('main img, main b')).toHaveCount(0);
});

test('sources show what they have stored, refused and parked, and can be paused', async ({ page, baseURL }) => {
  const base = await createBase('data_sources', 'CREATE ATTRIBUTE age INT');
  const create = async (definition: string) => /\bmsk_[\w-]+/.exec((await base.query(`CREATE SOURCE ${definition}`)).message ?? '')?.[0];
  const post = async (path: string, login: string, body: string) => {
    const headers = { Authorization: `Basic ${btoa(login)}`, 'Content-Type': 'application/json' };
    return (await fetch(`${baseURL}${path}`, { method: 'POST', headers, body })).status;
  };
  const [ofSite, ofMails] = [
    await create('site TRACKING'),
    await create('mails WEBHOOK INTO mail (contact = who, time = sent, event_id = n)'),
  ];
  const batch = [31, hostile].map((age, i) => ({ type: 'identify', userId: `c${i}`, traits: { age } }));
  const mails = ['1', '2', '2'].map((n) => ({ who: 'c0', sent: '2026-01-10T09:30:00Z', n }));
  expect(await post('/v1/batch', `${ofSite}:`, JSON.stringify({ batch }))).toBe(200);
  expect(await post('/v1/sources/mails', `:${ofMails}`, JSON.stringify(mails))).toBe(200);
  expect(await post('/v1/sources/mails', `:${ofMails}`, 'no JSON')).toBe(400);

  await page.goto('/#/data/sources?base=data_sources');
  const card = (name: string) => page.getByRole('region', { name, exact: true });
  const figures = (name: string) => card(name).locator('dt + dd');
  await expect(figures('mails')).toHaveText(['3', '2', '0', '1', 'none']);
  await expect(card('mails')).toContainText(/1 came twice.*Last error.*no JSON/);
  await expect(figures('site')).toHaveText(['2', '2', '1', '0', 'none']);
  await expectAccessible(page);
  await screenshots(page, 'sources');

  await button(page, 'Show parked').click();
  await expect(page.getByRole('table', { name: 'Parked messages' })).toContainText('src=x');
  await screenshots(page, 'parked');
  await button(page, 'Close').click();
  await button(page, 'Give up parked…').click();
  await button(page, 'Give up').click();
  await expect(figures('site').nth(2)).toHaveText('0');
  await card('site').getByRole('button', { name: 'Pause…' }).click();
  await button(page, 'Pause').click();
  await expect(card('site')).toContainText('paused');
});
