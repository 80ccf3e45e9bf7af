// A shop's exports and lists in its second week, loaded with every default kept.
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { createBase, dropIfThere, expect, expectAccessible, logInWithNewToken, screenshots, settled } from './harness';
import { button, field, figure, mailChannel, people, pickFile, sayNoneAgreed, test } from './mailing';
import { cellsOf, choose } from './reading';

const slow = { tag: '@slow' };

test.afterEach(() => dropIfThere('BASE imports'));

const loadButton = (page: Page) => page.getByRole('button', { name: /^Load [\d,]+ rows?/ });
const rowsOf = async (client: Client, statement: string) => (await client.query(statement)).rows.map((row) => row.join(' '));
const reached = (client: Client, channel = 'mail') => rowsOf(client, `SELECT id FROM contacts WHERE REACHABLE BY ${channel} ORDER BY id`);

async function drop(page: Page, name: string, lines: string[], place = 'data/load?'): Promise<void> {
  await page.goto(`/#/${place}base=imports`);
  await page.reload();
  await pickFile(page, lines.join('\n'), name);
}

async function load(page: Page): Promise<void> {
  await loadButton(page).click();
  await expect(page.getByText(/rows? loaded/)).toBeVisible();
}

/** Fails if the page has a keyword, an assignment or the name of an option. */
async function expectNoCode(page: Page): Promise<void> {
  await settled(page);
  await expect(page.getByRole('main')).not.toContainText(
    /\b(ALTER|CREATE|WITH|COPY|DECIMAL|TEXT|INT)\b|\w = |\b[a-z]+_(rows|columns|years|events)\b/,
  );
}

const shopify = (status: string) => [
  'Name,Email,Financial Status,Subtotal,Shipping,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price,Billing Name,Billing Street,Billing Zip,Billing Country,Billing Phone',
  `#1,ann@mail.example,${status},72.00,4.90,76.90,2026-01-10 10:00:00 +0100,2,Hat,20.00,Ann Lee,1 Elm Road,0150,NO,+4790000001`,
  '#1,ann@mail.example,,,,,2026-01-10 10:00:00 +0100,1,Scarf,40.00,,,,,',
  '#2,ben@mail.example,paid,43.00,4.90,47.90,2026-01-11 10:00:00 +0100,1,Boots,55.00,Ben Ek,2 Oak Road,0151,SE,+4790000002',
];

test('Shopify’s orders have its totals and no personal data, and a refund in the next export is applied', async ({ page }) => {
  const client = await createBase('imports', 'CREATE ATTRIBUTE email TEXT PERSONAL', ...people('ann', 'ben'));
  const orders = () => rowsOf(client, 'SELECT "Name", "Financial Status", "Billing Country", amount FROM purchase ORDER BY 1');
  await drop(page, 'orders_export.csv', shopify('paid'));
  await expect(figure(page, 'Amount in the file')).toHaveText('124.80');
  await expect(page.getByText(/Left out as personal data.*Billing Name, Billing Street, Billing Zip, Billing Phone/)).toBeVisible();
  await screenshots(page, 'shopify');
  await load(page);
  expect(await orders()).toEqual(['#1 paid NO 76.90', '#2 paid SE 47.90']);
  expect((await rowsOf(client, "SHOW CONTACT 'ann'")).join()).not.toMatch(/Lee|Elm|0150|4790/);

  // It has one more column too.
  await drop(
    page,
    'orders_export (1).csv',
    shopify('refunded').map((line, i) => `${line},${['Refunded Amount', '76.90', '', '0.00'][i]}`),
  );
  await expect(page.getByText('which had similar columns')).toBeVisible();
  await expect(page.getByText(/refunded/).first()).toBeVisible();
  await expectNoCode(page);
  await screenshots(page, 'refund');
  await button(page, 'They are corrections, and replace their events').click();
  await load(page);
  await expect(page.getByText('The lines make 0 new orders, and correct 2.')).toBeVisible();
  expect(await rowsOf(client, 'SELECT "Name", "Refunded Amount" FROM purchase ORDER BY 1')).toEqual(['#1 76.90', '#2 0.00']);
  expect(await orders()).toEqual(['#1 refunded NO 76.90', '#2 paid SE 47.90']);
});

const amounts: Record<string, [lines: string[], sum: string]> = {
  'each line repeats the total': [
    ['order_id,customer,date,qty,price,total', '1,a,2026-01-01,1,5,13.50', '1,a,2026-01-01,2,5,13.50'],
    '13.50',
  ],
  'each line has its own total': [
    ['order_id,customer,date,qty,price,total', '1,a,2026-01-01,1,5,4.50', '1,a,2026-01-01,2,5,9.00'],
    '13.50',
  ],
  'two lines have one price': [['order_id,customer,date,item,qty,price,total', '1,a,2026-01-01,x,1,5,5', '1,a,2026-01-01,y,1,5,5'], '10'],
  'each order has one line': [['order_id,customer,date,qty,price,total', '1,a,2026-01-01,1,5,9.90', '2,a,2026-01-02,2,5,9.00'], '18.90'],
};
for (const [name, [lines, sum]] of Object.entries(amounts)) {
  test(`revenue is the file’s if ${name}`, slow, async ({ page }) => {
    const client = await createBase('imports');
    await drop(page, 'orders.csv', lines);
    await expect(figure(page, 'Amount in the file')).toHaveText(sum);
    await load(page);
    expect(await rowsOf(client, 'SELECT sum(amount) FROM purchase')).toEqual([sum]);
  });
}

test('a refund that an earlier answer leaves out can still be taken', slow, async ({ page }) => {
  const client = await createBase(
    'imports',
    "TRACK buy FOR 'a' AT '2026-01-05' (state = 'paid')",
    "ALTER EVENT buy WITH (rows = 'repeat')",
  );
  await drop(page, 'buy.csv', ['contact,time,state', 'a,2026-01-05,refunded']);
  await button(page, 'Take the values of the file').click();
  await load(page);
  expect(await rowsOf(client, 'SELECT state FROM buy')).toEqual(['refunded']);
});

test('a column whose values tell the contacts apart is taken for their ids, whatever it is called', slow, async ({ page }) => {
  const client = await createBase('imports');
  await client.post(
    client.basePath('contacts'),
    Array.from({ length: 20 }, (_, i) => ({ id: `c${i}`, email: `${i}@mail.example`, Debitor: 100 + i, age: 30 + (i % 9) })),
  );
  await drop(page, 'people.csv', ['email,Debitor,age', 'new@mail.example,999,31']);
  await expect(figure(page, 'Contacts created')).toHaveText('1');
  await expect(page.getByRole('button', { name: /^Update the addresses/ })).toHaveCount(0);
  await drop(page, 'people.csv', ['email,Debitor,age', 'moved@mail.example,107,37']);
  await expect(page.getByRole('button', { name: /^Update the addresses/ })).toBeVisible();
});

test('the answer about a corrected address holds for one file', slow, async ({ page }) => {
  const client = await createBase('imports', ...people('ann'), mailChannel(), "UPSERT CONTACT 'ann' SET email = 'new@mail.example'");
  const same = button(page, 'They are the same people, and the file still has their old addresses');
  await drop(page, 'people.csv', ['id,email,city', 'x1,ann@mail.example,Ulm']);
  await choose(page, 'Column that names the contact', 'email');
  await sayNoneAgreed(page);
  await expect(same).toBeVisible();
  await expectNoCode(page);
  await same.click();
  await expect(figure(page, 'Contacts updated')).toHaveText('1');
  await expectNoCode(page);
  await load(page);
  expect(await rowsOf(client, 'SELECT id, email, city FROM contacts')).toEqual(['ann new@mail.example Ulm']);
  await drop(page, 'people.csv', ['id,email,city', 'x1,ann@mail.example,Rom']);
  await expect(same).toBeVisible();
});

const stored = "TRACK buy FOR 'a' AT '2026-01-05 10:00' (no = 1, state = 'paid', amount = 5)";
const questions: Record<string, { given?: string[]; lines: string[] }> = {
  'dates in two orders': { lines: ['contact,time', 'a,01/02/2026'] },
  'two-digit years': { lines: ['id,member_since', 'a,7/19/48'] },
  'single quotes': { lines: ["'id','city'", "'a','Ulm, Donau'", "'b','Oslo'"] },
  backslashes: { lines: ['id,said', String.raw`a,"a \"b\" c"`, 'b,x'] },
  'a line of totals': { lines: ['id,spent', 'a,1', 'b,2', 'Total,3'] },
  'a line of labels': { lines: ['id,age,joined', 'Customer,Age in years,Date of joining', 'a,30,2026-01-01', 'b,31,2026-01-02'] },
  'a cell of several lines': { lines: ['id,remark', 'b,"late', 'c,early"'] },
  'padded numbers in two columns': { given: ['CREATE ATTRIBUTE x INT', 'CREATE ATTRIBUTE y INT'], lines: ['id,x,y', 'a,01067,00123'] },
  'several currencies': { lines: ['id,spent', 'a,$5', 'b,€6'] },
  'a zone in the header': { lines: ['contact,Date (CST)', 'a,2026-01-05 10:00'] },
  'another type': { given: ["UPSERT CONTACT 'a' SET score = 1"], lines: ['id,score', 'a,high'] },
  'repeated ids': { given: ['CREATE EVENT buy (no INT) ID no'], lines: ['contact,time,no,item', 'a,2026-01-05,1,x', 'a,2026-01-05,1,y'] },
  'shifted times': {
    given: [5, 7, 9].map((day, i) => `TRACK buy FOR 'a' AT '2026-01-0${day} 10:00' (no = ${i + 1})`),
    lines: ['contact,time,no', 'a,2026-01-05 11:00,1', 'a,2026-01-07 11:00,2', 'a,2026-01-09 11:00,3'],
  },
  'a missing column': { given: [stored], lines: ['contact,time,no,state', 'a,2026-01-05 10:00,1,refunded'] },
  'another contact’s id': { given: ['CREATE EVENT buy (no INT) ID no', stored], lines: ['contact,time,no', 'b,2026-01-05 10:00,1'] },
};
for (const [name, { given = [], lines }] of Object.entries(questions)) {
  test(`the question of ${name} is answered by buttons`, slow, async ({ page }) => {
    await createBase('imports', ...given);
    await drop(page, 'buy.csv', lines);
    const answers = page.locator('.data-question').getByRole('button');
    await expect(answers.first()).toBeVisible();
    for (let asked = 0; await answers.count(); asked++) {
      expect(asked).toBeLessThan(3);
      await expectNoCode(page);
      const pressed = await answers.first().elementHandle();
      await pressed?.click();
      await pressed?.waitForElementState('hidden');
      await expect(answers.first().or(loadButton(page)).first()).toBeVisible();
    }
    await expectNoCode(page);
    await expect(loadButton(page)).not.toContainText('leave out');
    await load(page);
  });
}

test('a list says whom it loses, and its undo keeps real opt-outs and leaves nothing to later channels', async ({ page }) => {
  const client = await createBase('imports', ...people('ann', 'ben', 'cy', 'dee'), mailChannel(), "UNSUBSCRIBE CONTACT 'ann'");
  const list = [
    'Email,When',
    'ann@mail.example,31.12.2025 10:00',
    'ben@mail.example,01.02.2025 9:05',
    'cy@mail.example,01.02.2025',
    'x@mail.example,01.02.2025',
  ];
  await drop(page, 'list.csv', list, 'data/load?rows=unsubscribed&');
  await choose(page, 'Its rows are', 'Unsubscribes');
  await choose(page, 'Column with the date', 'When');
  await choose(page, 'Format of dates', 'Month first: 12/31/2026');
  await expect(page.getByText('1 date cannot be read in this format, such as “31.12.2025 10:00”')).toBeVisible();
  await expect(button(page, 'Unsubscribe 4 addresses…')).toBeDisabled();
  await choose(page, 'Format of dates', 'Day first: 31.12.2026');
  await button(page, 'Unsubscribe 4 addresses…').click();
  await expect(page.getByRole('dialog')).toContainText('loses 2 of the 3 contacts that it reaches now');
  await screenshots(page, 'list-effect');
  await button(page, 'Unsubscribe').click();
  await expect(page.getByText('4 addresses unsubscribed')).toBeVisible();
  expect(await reached(client)).toEqual(['dee']);
  expect(await rowsOf(client, "SELECT time FROM channel_choices WHERE channel = 'mail' AND contact = 'ben'")).toEqual([
    expect.stringMatching(/^2025-02-01T09:05/),
  ]);

  await client.query("UNSUBSCRIBE CONTACT 'cy'");
  await page.goto('/#/data/load?base=imports');
  await page.reload();
  await button(page, 'Show past suppression lists').click();
  await expect
    .poll(() => cellsOf(page, 'Past suppression lists'))
    .toEqual([['Undo…', expect.any(String), '4', 'Unsubscribes', 'All channels', 'ann@mail.example']]);
  await page.getByRole('button', { name: /^Undo the list/ }).click();
  await expect(page.getByRole('dialog')).toContainText('1 contact will no longer be refused, and 2 will still be');
  await expectAccessible(page);
  await screenshots(page, 'list-undo');
  await button(page, 'Undo the list').click();
  await expect(page.getByText('No list is in force')).toBeVisible();
  for (const statement of [...people('x'), 'CREATE CHANNEL later ADDRESS email CONSENT (opt_in)']) await client.query(statement);
  for (const channel of ['mail', 'later']) expect(await reached(client, channel)).toEqual(['ben', 'dee', 'x']);
});

test('a long list is undone as one, and unsubscribes that came as events are no list', slow, async ({ page }) => {
  const client = await createBase('imports', ...people('ann', 'ben', 'cy'), mailChannel(), 'CREATE EVENT bye WITH (role = unsubscribed)');
  await client.post(
    client.basePath('events', 'bye'),
    ['ben', 'cy'].map((contact) => ({ contact, time: '2026-01-01' })),
  );
  const addresses = ['ann', ...Array.from({ length: 17_000 }, (_, i) => `u${i}`)].map((name) => `'${name}@mail.example'`);
  await client.query(`UNSUBSCRIBE ADDRESS ${addresses.join()} FROM mail AT NULL REASON 'bounced'`);
  await page.goto('/#/data/load?rows=unsubscribed&base=imports');
  await expect
    .poll(async () => (await cellsOf(page, 'Past suppression lists')).map((cells) => cells.slice(2, 5)))
    .toEqual([['17,001', 'Bounces', 'mail']]);
  await page.getByRole('button', { name: /^Undo the list/ }).click();
  await button(page, 'Undo the list').click();
  await expect(page.getByText('No list is in force')).toBeVisible();
  expect(await reached(client)).toEqual(['ann']);
});

test('a new contact gets a generated id, and their download has their opt-out', async ({ page }) => {
  const client = await createBase('imports', ...people('ann'), mailChannel());
  await page.goto('/#/contacts?base=imports');
  await button(page, 'Add a contact').click();
  await field(page, 'Email').fill('new@mail.example');
  await screenshots(page, 'new-contact');
  await button(page, 'Review').click();
  await button(page, 'Save').click();
  await expect(button(page, 'Download their data')).toBeVisible();
  expect(await rowsOf(client, "SELECT id FROM contacts WHERE email = 'new@mail.example'")).toEqual([
    expect.stringMatching(/^a[0-9a-f]{24}$/),
  ]);
  await client.query("UNSUBSCRIBE ADDRESS 'new@mail.example' REASON 'phoned'");
  const download = page.waitForEvent('download');
  await button(page, 'Download their data').click();
  expect(await readFile(await (await download).path(), 'utf8')).toMatch(/choice,unsubscribe,.*phoned/);
});

test('a user without personal loads no addresses that would stay unmasked, and is told what a list hides', slow, async ({ page }) => {
  const client = await createBase('imports', 'CREATE ATTRIBUTE email TEXT PERSONAL', ...people('ann'), mailChannel());
  await logInWithNewToken(page, 'clerk', 'read, ingest, export, define ON imports');
  await drop(page, 'more.csv', ['id,city,Handy,Street', 'ann,Ulm,+49 170 1234567,1 Elm Road']);
  await expect(page.getByText(/Left out as personal data.*Handy, Street/)).toBeVisible();
  await screenshots(page, 'clerk-load');
  await load(page);
  expect((await client.schema()).attributes.map(({ name }) => name)).toEqual(['email', 'opt_in', 'city']);
  await drop(page, 'list.csv', ['ann@mail.example'], 'data/load?rows=unsubscribed&');
  await expect(page.getByText('To see and undo past lists, you need the role personal.')).toBeVisible();
  await choose(page, 'Its rows are', 'Unsubscribes');
  await button(page, 'Unsubscribe 1 address…').click();
  await expect(page.getByRole('dialog')).toContainText('Your roles do not allow counting');
  await screenshots(page, 'clerk-list');
  await button(page, 'Unsubscribe').click();
  await expect.poll(() => reached(client)).toEqual([]);
  await dropIfThere('TOKEN clerk');
});
