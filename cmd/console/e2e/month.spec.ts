// The files of a shop's first month, loaded with every default kept. Only what the console asks is answered.
import type { Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import {
  button,
  expectSoon,
  field,
  figure,
  guard,
  mailChannel,
  people,
  pickFile,
  region,
  saveAndSend,
  test,
  type Receiver,
} from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE month'));

const answer = (page: Page, name: string) => page.getByRole('radio', { name });
const loadButton = (page: Page) => page.getByRole('button', { name: /^Load [\d,]+ rows?/ });

async function drop(page: Page, name: string, ...lines: string[]): Promise<void> {
  await page.goto('/#/data/load?base=month');
  await page.reload();
  await pickFile(page, lines.join('\n'), name);
}

async function load(page: Page, label: string): Promise<void> {
  await button(page, label).click();
  await expect(page.getByText(/rows? loaded/)).toBeVisible();
}

async function submit(page: Page, label: string): Promise<void> {
  await button(page.getByRole('dialog'), label).click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

const column = async (client: Client, statement: string) => (await client.query(statement)).rows.map((row) => row.join(' '));
const nameIn = (attribute: string) => `split_part(lower(${attribute}), '@', 1)`;
const reached = (client: Client, attribute = '"Email Address"') =>
  column(client, `SELECT ${nameIn(attribute)} FROM contacts WHERE REACHABLE BY mail ORDER BY 1`);

/** Sends a campaign to all contacts, and expects it at exactly these addresses. */
async function expectMailed(page: Page, receiver: Receiver, channel: string, names: string[]): Promise<void> {
  receiver.accepted.length = 0;
  await page.goto('/#/campaigns/new?base=month');
  await page.reload();
  await field(page, 'Name').fill(`To ${channel}`);
  await choose(page, 'Segment', 'All contacts');
  await choose(page, 'Channel', channel);
  await guard(page, 'Hold some').uncheck();
  await saveAndSend(page);
  await expect(figure(page, 'Handed over')).toHaveText(String(names.length));
  await expectSoon(() => receiver.accepted.map(({ address = '' }) => address.toLowerCase().replace(/@.*/, '')).sort(), names);
}

const subscribers = ['Email Address,First Name', 'Ann@example.com,Ann', 'ben@example.com,Ben', 'cy@example.com,Cy', 'dee@example.com,Dee'];

test('in a shop’s first month, exactly those who agreed are mailed, and each buyer is one contact', async ({ page, receiver }) => {
  test.slow();
  const client = await createBase('month');
  await drop(page, 'subscribed.csv', ...subscribers);
  await expect(figure(page, 'Contacts created')).toHaveText('4');
  await expect(loadButton(page)).toBeDisabled();
  await expectAccessible(page);
  await screenshots(page, 'month-list');
  await answer(page, 'All have agreed').check();
  await load(page, 'Load 4 rows');
  expect(await column(client, "COUNT id CONTAINS '@'")).toEqual(['0']);
  expect((await client.schema()).attributes.flatMap(({ name, personal }) => (personal ? name : []))).toEqual(['Email Address']);
  await button(page, 'Choose the column…').click();
  await field(page, 'Address (URL)').fill(receiver.url);
  await expect(page.getByRole('dialog')).toContainText('4 of 4 contacts have agreed');
  await screenshots(page, 'month-channel');
  await button(page, 'Save the channel').click();
  await button(page, 'Done').click();

  await drop(page, 'unsubscribed.csv', 'Email Address,First Name', 'CY@example.com,Cy', 'zoe@example.com,Zoe');
  await expect(answer(page, 'All have agreed')).not.toBeChecked();
  await screenshots(page, 'month-suppression-file');
  await button(page, 'Unsubscribe them all').click();
  await choose(page, 'Its rows are', 'Unsubscribes');
  await choose(page, 'Column with the date', 'It has no dates');
  await button(page, 'Unsubscribe 2 addresses…').click();
  await screenshots(page, 'month-suppression');
  await submit(page, 'Unsubscribe');
  await drop(page, 'unsubscribed.csv', 'Email Address,First Name', 'cy@example.com,Cy');
  await button(page, 'Unsubscribe them all').click();
  await expect(button(page, 'Unsubscribe 1 address…')).toBeEnabled();

  const orders = ['1,ann@example.com,2026-12-01 10:00,20', '2,BEN@example.com,2026-12-02 10:00,30', '3,gus@example.com,2026-12-03 10:00,5'];
  await drop(page, 'orders.csv', 'Order ID,Email,Order date,Total', ...orders, '4,Gus@Example.com,2026-12-04 10:00,6');
  await expect(page.getByRole('table', { name: 'Rows that are left out' })).toContainText('"gus@example.com" in line 4');
  await screenshots(page, 'month-orders');
  await button(page, 'Create the contacts…').click();
  await expect(page.getByRole('dialog')).toContainText('1 contact with nothing but the address, so without consent to mail');
  await screenshots(page, 'month-guests');
  await submit(page, 'Create them');
  await load(page, 'Load 4 rows');

  const signUps = ['ben@example.com,Ben,', 'Nora@example.com,Nora,Yes', 'otto@example.com,Otto,no', 'dee@example.com,Dee,no'];
  await drop(page, 'fair.csv', 'Email,First Name,Newsletter', ...signUps, 'zoe@example.com,Zoe,yes');
  await answer(page, 'A column says who').check();
  await choose(page, 'Column with the answer', 'Newsletter');
  await choose(page, '“yes” means', 'agreed');
  await expect(loadButton(page)).toBeDisabled();
  await choose(page, '“no” means', 'said no');
  await expectAccessible(page);
  await screenshots(page, 'month-sheet');
  await load(page, 'Load 5 rows');
  expect(await reached(client)).toEqual(['ann', 'ben', 'nora']);

  // The list still has Cy, who unsubscribed, and Dee, who said no at the fair.
  await drop(page, 'subscribed.csv', ...subscribers, 'eve@example.com,Eve');
  await expect(answer(page, 'All have agreed')).toBeChecked();
  await screenshots(page, 'month-list-again');
  await load(page, 'Load 5 rows');

  await button(page, 'Add a channel…').click();
  await field(page, 'Name of the channel').fill('offers');
  await choose(page, 'Column with the address', 'Email Address');
  await choose(page, 'Column with the consent', 'Agreed to mail');
  await guard(page, 'yes').check();
  await field(page, 'Address (URL)').fill(receiver.url);
  await screenshots(page, 'month-second-channel');
  await button(page, 'Save the channel').click();
  await button(page, 'Done').click();
  await screenshots(page, 'month-channels');

  await expectMailed(page, receiver, 'mail', ['ann', 'ben', 'eve', 'nora']);
  await expectMailed(page, receiver, 'offers', ['ann', 'ben', 'eve', 'nora']);
  const buyers = `SELECT ${nameIn('"Email Address"')}, count(purchase) FROM contacts WHERE DID purchase ORDER BY 1`;
  expect(await column(client, buyers)).toEqual(['ann 1', 'ben 1', 'gus 2']);
  expect(await column(client, 'SELECT count(*), count(DISTINCT lower("Email Address")) FROM contacts')).toEqual(['9 9']);
});

test('“everybody here has agreed” covers nobody who comes later, and a later “none” withdraws nothing', async ({ page }) => {
  const client = await createBase('month', "UPSERT CONTACT '1' SET email = 'ann@example.com'", "UPSERT CONTACT '2'");
  await page.goto('/#/campaigns?base=month');
  await button(page, 'Choose the column…').click();
  await choose(page, 'Column with the consent', 'None: everybody here has agreed');
  await expect(page.getByRole('dialog')).toContainText('1 of 2 contacts have agreed');
  await submit(page, 'Save the channel');

  await drop(page, 'leads.csv', 'id,E-Mail,agreed_to_mail', '1,ann@example.com,false', '2,ben@example.com,true', '3,cy@example.com,');
  await answer(page, 'None, or I do not know').check();
  await choose(page, 'An empty cell', 'clears the stored value');
  await load(page, 'Load 3 rows');
  expect(await reached(client, 'email')).toEqual(['ann']);
  expect(await column(client, 'COUNT email IS NOT NULL')).toEqual(['3']);
});

test('a second channel asks about the first one’s opt-outs, and gets nobody who said no there', async ({ page }) => {
  const given = [
    ...people('ann', 'ben', 'cy'),
    "UPSERT CONTACT 'cy' SET opt_in = FALSE",
    mailChannel(),
    "UNSUBSCRIBE CONTACT 'ben' FROM mail",
  ];
  const client = await createBase('month', ...given);
  await page.goto('/#/campaigns?base=month');
  await button(page, 'Add a channel…').click();
  await field(page, 'Name of the channel').fill('offers');
  await choose(page, 'Column with the address', 'Email');
  await choose(page, 'Column with the consent', 'None: everybody here has agreed');
  await button(page, 'Save the channel').click();
  await expect(page.getByRole('dialog')).toContainText('“offers” would reach 1 contact whom the channel “mail” refuses');
  await screenshots(page, 'carry-over');
  await submit(page, 'Carry them over');
  expect(await column(client, 'SELECT id FROM contacts WHERE REACHABLE BY offers')).toEqual(['ann']);
  await expect(region(page, 'Warnings')).toHaveCount(0);
});

test('a column’s answers are offered again, and a value that only a late row has is asked about', async ({ page }) => {
  const channel = "CREATE CHANNEL mail ADDRESS email CONSENT (state = 'in' OR state = 'vip')";
  const client = await createBase('month', "UPSERT CONTACT '1' SET email = 'ann@example.com', state = 'in'", channel);
  await drop(page, 'week1.csv', 'Email,News', 'ben@example.com,y');
  await answer(page, 'A column says who').check();
  await choose(page, 'Column with the answer', 'News');
  await choose(page, '“y” means', 'agreed');
  await load(page, 'Load 1 row');

  await drop(page, 'week2.csv', 'News,Email', ...Array<string>(1100).fill('Y,cy@example.com'), 'stop,ann@example.com');
  await expect(page.getByText('These are your answers for “week1.csv”')).toBeVisible();
  await expect(loadButton(page)).toBeDisabled();
  await choose(page, '“stop” means', 'said no');
  await loadButton(page).click();
  await expectSoon(() => reached(client, 'email'), ['ben', 'cy']);
});

test('customer numbers that come after addresses make nobody twice', async ({ page }) => {
  const client = await createBase('month');
  await drop(page, 'orders.csv', 'Order ID,Email,Order date', '1,Ann@example.com,2026-12-01');
  await button(page, 'Create the contacts…').click();
  await submit(page, 'Create them');
  await load(page, 'Load 1 row');
  await drop(page, 'customers.csv', 'id,E-Mail', '7,ann@example.com', '8,ben@example.com', '9,cy@example.com');
  await answer(page, 'None, or I do not know').check();
  await load(page, 'Load 3 rows');
  await drop(page, 'orders.csv', 'Order ID,Customer No,Order date', '2,7,2026-12-02', '3,8,2026-12-03');
  await load(page, 'Load 2 rows');
  expect(await column(client, `SELECT ${nameIn('"Email"')}, count(purchase) FROM contacts ORDER BY 1`)).toEqual(['ann 2', 'ben 1', 'cy 0']);
});

test('a subscriber who gets a customer number later is merged into it', async ({ page }) => {
  const client = await createBase('month');
  const customers = ['customer_id,Email', '7,ann@example.com', '8,home@example.com', '9,home@example.com'];
  await drop(page, 'customers.csv', ...customers);
  await answer(page, 'None, or I do not know').check();
  await load(page, 'Load 3 rows');
  await drop(page, 'fair.csv', 'Email Address', 'ANN@example.com', 'nora@example.com');
  await answer(page, 'All have agreed').check();
  await load(page, 'Load 2 rows');
  await drop(page, 'customers.csv', ...customers, '10,Nora@example.com');
  await expect(page.getByText('Some of the new ids come with an address')).toBeVisible();
  await load(page, 'Load 4 rows');
  await button(page, 'Merge them…').click();
  await submit(page, 'Merge');
  expect(await column(client, 'SELECT id, agreed_to_mail FROM contacts ORDER BY id')).toEqual(['10 true', '7 true', '8 ', '9 ']);
});

test('addresses stay ids where a channel mails to the ids', async ({ page }) => {
  const client = await createBase('month', "UPSERT CONTACT 'ann@example.com' SET ok = TRUE", 'CREATE CHANNEL mail ADDRESS id CONSENT (ok)');
  await drop(page, 'fair.csv', 'Email', 'ben@example.com');
  await answer(page, 'All have agreed').check();
  await load(page, 'Load 1 row');
  expect(await reached(client, 'id')).toEqual(['ann', 'ben']);
});

test('a shop that is connected beside a channel without consent is warned of', async ({ page }) => {
  await createBase('month', ...people('ann'), 'CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)');
  await page.goto('/#/data/sources/new/shopify?base=month');
  await button(page, 'Create the source').click();
  await expect(region(page, 'Warnings')).toContainText('can reach customers who have not subscribed');
});

test('a load says that a channel for service mail will reach its people', async ({ page }) => {
  await createBase('month', ...people('ann'), 'CREATE CHANNEL receipts ADDRESS email CONSENT (TRUE)');
  await drop(page, 'orders.csv', 'Order ID,Email,Order date', '9,new@example.com,2026-12-01');
  await button(page, 'Create the contacts…').click();
  await expect(page.getByRole('dialog')).toContainText('reaches these people whether they have agreed or not');
  await expect(page.getByRole('dialog')).not.toContainText('without consent to mail');
});

/** Subscribers who came by their addresses, and whose customer numbers a later file has left in an attribute. */
async function numberedSubscribers(page: Page): Promise<Client> {
  const client = await createBase('month');
  await drop(page, 'list.csv', 'Email Address', 'Ann@example.com', 'Ben@example.com');
  await answer(page, 'All have agreed').check();
  await load(page, 'Load 2 rows');
  await client.query('CREATE CHANNEL mail ADDRESS "Email Address" CONSENT (agreed_to_mail)');
  await drop(page, 'crm.csv', 'id,Email', '7,ann@example.com', '8,ben@example.com');
  await answer(page, 'None, or I do not know').check();
  await load(page, 'Load 2 rows');
  return client;
}

test('a customer whose address changes stays one contact', async ({ page }) => {
  const client = await numberedSubscribers(page);
  await drop(page, 'crm.csv', 'id,Email', '7,ann.new@example.com', '8,ben@example.com', '9,cy@example.com');
  await expect(page.getByText('In 1 row, the address is not that of the contact')).toBeVisible();
  await expect(loadButton(page)).toBeDisabled();
  await screenshots(page, 'changed-address');
  await button(page, 'Update the addresses…').click();
  await screenshots(page, 'changed-address-dialog');
  await submit(page, 'Update them');
  await expect(figure(page, 'Contacts created')).toHaveText('1');
  await load(page, 'Load 3 rows');

  // Other columns, so that no answers are remembered.
  await drop(page, 'shop.csv', 'Customer No,E-Mail', '8,ben.new@example.com', '10,dee@example.com');
  await answer(page, 'None, or I do not know').check();
  await button(page, 'Update the addresses…').click();
  await submit(page, 'Update them');
  await load(page, 'Load 2 rows');
  expect(await reached(client)).toEqual(['ann.new', 'ben.new']);
  expect(await column(client, 'SELECT count(*) FROM contacts')).toEqual(['4']);
});

test('an order with a known customer number and another address makes no second contact', async ({ page }) => {
  const client = await numberedSubscribers(page);
  const head = 'Order ID,Customer No,Email,Order date';
  await drop(page, 'orders.csv', head, '1,,ann@example.com,2026-12-01', '2,,ben@example.com,2026-12-01', '3,8,ben@example.com,2026-12-02');
  await load(page, 'Load 3 rows');
  await drop(page, 'orders.csv', head, '4,7,ann.work@example.com,2026-12-03', '5,8,ben@example.com,2026-12-04');
  await expect(button(page, 'Create the contacts…')).toBeDisabled();
  await button(page, 'Find the contacts by Customer No').click();
  await load(page, 'Load 2 rows');
  const buyers = `SELECT ${nameIn('"Email Address"')}, count(purchase) FROM contacts ORDER BY 1`;
  expect(await column(client, buyers)).toEqual(['ann 2', 'ben 3']);
});

test('an opt-out in a row that is left out counts, and can be applied to a shared address', async ({ page }) => {
  const family = ['1', '2'].map((id) => `UPSERT CONTACT '${id}' SET email = 'home@example.com', opt_in = TRUE`);
  const client = await createBase('month', 'CREATE ATTRIBUTE age INT', ...family, ...people('ann'), mailChannel());
  await drop(page, 'sheet.csv', 'Email,opt_in,age', 'Home@example.com,no,', 'ben@example.com,yes,', 'ann@mail.example,no,old');
  await answer(page, 'as it is').check();
  await expect(button(page, 'Unsubscribe 1 address…')).toBeVisible();
  await answer(page, 'A column says who').check();
  await choose(page, '“yes” means', 'agreed');
  await choose(page, '“no” means', 'said no');
  await screenshots(page, 'left-out-opt-outs');
  await load(page, 'Load 1 row, leave out 2');
  await button(page, 'Unsubscribe 1 address…').click();
  await submit(page, 'Unsubscribe');
  await expect(button(page, 'Unsubscribe 1 address…')).toHaveCount(0);
  await expect(page.getByText('The load leaves out the opt-out in line 4')).toHaveCount(0);
  expect(await reached(client, 'email')).toEqual(['ben']);
});

test('the names of the columns are found below a heading', async ({ page }) => {
  const client = await createBase('month');
  const heading = ['Customer report,,', 'Month:,2026-10,', ',,'];
  await drop(page, 'report.csv', ...heading, 'E-Mail,Name,City', 'ann@example.com,Ann,Bonn', 'ben@example.com,Ben,Rome');
  await expect(button(page, 'Take back: The names of the columns are in line 4')).toBeVisible();
  await answer(page, 'All have agreed').check();
  await load(page, 'Load 2 rows');
  expect(await column(client, 'SELECT "City" FROM contacts ORDER BY 1')).toEqual(['Bonn', 'Rome']);

  await drop(page, 'report.csv', ...heading, 'Name,City,E-Mail', 'Cy,Oslo,cy@example.com');
  await button(page, 'Take back: The names of the columns are in line 4').click();
  await expect(page.getByText('If the file begins with a heading')).toBeVisible();
});
