// What is done with segments beside building them. Each number is compared with one that follows from the test's own contacts.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from '@playwright/test';
import { quoteText, records, textOf, type Client } from '../src/api';
import { builderLink, shownCount } from './clicks';
import { createBase, expect, expectAccessible, screenshots, settled, test } from './harness';
import { cellsOf, choose } from './reading';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const inDialog = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
const tab = (page: Page, name: string) => page.getByRole('tab', { name }).click();
const firstCells = async (page: Page, table: string) => (await cellsOf(page, table)).map(([first]) => first);

/** Every tenth has no score. */
const people = Array.from({ length: 60 }, (_, i) => ({ id: `c${i}`, email: `p${i}@example.com`, n: i, score: i % 10 === 0 ? null : i }));

async function createPeople(base: string, ...statements: string[]): Promise<Client> {
  const client = await createBase(base);
  await client.post(client.basePath('contacts'), people);
  for (const statement of statements) await client.query(statement);
  return client;
}

const membersOf = async (client: Client, segment: string) =>
  (await client.query(`SELECT id FROM contacts WHERE IN SEGMENT ${segment} ORDER BY n`)).rows.flat();

test('a pasted list becomes a segment without its misses, and a file takes members out', async ({ page }) => {
  const client = await createPeople('listed');
  await page.goto('/#/segments?base=listed');
  await page.getByRole('link', { name: 'From a file or list' }).click();
  await page
    .getByRole('textbox', { name: /^Paste/ })
    .fill('E-mail\n P1@Example.com\np2@example.com\np2@example.com\nnobody@example.com\nAnn <p3@example.com>');
  await expect(page.getByRole('list', { name: 'Not found' })).toHaveText('nobody@example.com');
  await page.getByRole('textbox', { name: 'Name' }).fill('fair');
  await expectAccessible(page);
  await screenshots(page, 'from-list');
  await button(page, 'Save with 3 contacts').click();
  await expect(shownCount(page)).toHaveText('3');
  await expect.poll(() => membersOf(client, 'fair')).toEqual(['c1', 'c2', 'c3']);
  expect((await client.query('COUNT TRUE')).rows).toEqual([[String(people.length)]]);

  // The two columns name different contacts.
  await button(page, 'Add or remove').click();
  const buffer = Buffer.from('customer;friend\nc1;p2@example.com\nc9;p3@example.com\n');
  await page.locator('input[type=file]').setInputFiles({ name: 'out.csv', mimeType: 'text/csv', buffer });
  await expect(page.getByRole('dialog')).toContainText('can be read in two ways');
  await page.getByRole('button', { name: / Column$/ }).click();
  await page.getByRole('option', { name: 'customer' }).click();
  await page.getByRole('radio', { name: /^Remove/ }).check();
  await screenshots(page, 'change-members');
  await inDialog(page, 'Remove 1 contact').click();
  await expect(shownCount(page)).toHaveText('2');
  await expect.poll(() => membersOf(client, 'fair')).toEqual(['c2', 'c3']);

  await client.query('CREATE LIVE SEGMENT of_fair AS IN SEGMENT fair AND n > 5');
  await client.query(`CREATE TRIGGER hello ON SEGMENT of_fair ENTERED POST ${quoteText(`${process.env.CONSOLE_URL}/nowhere`)}`);
  await client.query('PAUSE TRIGGER hello');
  await page.goto('/#/contacts/c7?base=listed');
  await page.getByRole('button', { name: /Add to a list$/ }).click();
  await page.getByRole('option', { name: 'fair' }).click();
  await expect(page.getByText('1 contact will be sent to hello once it is resumed')).toBeVisible();
  await expect(inDialog(page, 'Add 1 contact')).toBeDisabled();
  await page.getByRole('radio', { name: /^Do not send/ }).check();
  await screenshots(page, 'list-trigger');
  const [written] = await Promise.all([
    page.waitForResponse((response) => /ALTER/.test(response.request().postData() ?? '')),
    inDialog(page, 'Add 1 contact').click(),
  ]);
  expect(await written.text()).toContain('kept from trigger hello');
  await expect.poll(() => firstCells(page, 'Segments')).toEqual(['fair', 'of_fair']);
  expect(await membersOf(client, 'fair')).toEqual(['c2', 'c3', 'c7']);

  await page.getByRole('button', { name: /Remove from a list$/ }).click();
  await page.getByRole('option', { name: 'fair' }).click();
  await inDialog(page, 'Remove 1 contact').click();
  await expect(page.getByText('This contact is in no segment.')).toBeVisible();
  await expect.poll(() => membersOf(client, 'fair')).toEqual(['c2', 'c3']);
});

test('the members of an unsaved condition are paged and searched, and an overlap leads to its contacts', async ({ page }) => {
  await createPeople('browsed', 'CREATE SEGMENT low AS n < 35', 'CREATE SEGMENT other AS n > 50');
  const members = people.filter(({ score }) => score !== null && score > 20);
  await page.goto(builderLink('browsed', 'new', 'score > 20'));
  await expect(page.getByRole('region', { name: 'Trend' })).toContainText('No trend is known');
  await tab(page, 'Members');
  await choose(page, 'Sort by', 'Score, highest first');
  const names = members.map(({ email }) => email).reverse();
  await expect.poll(() => firstCells(page, 'Members')).toEqual(names.slice(0, 25));
  await expectAccessible(page);
  await screenshots(page, 'members');
  await button(page, 'Next page').click();
  await expect.poll(() => firstCells(page, 'Members')).toEqual(names.slice(25));
  await page.getByRole('searchbox', { name: 'Find a contact' }).fill('P2');
  await expect.poll(() => firstCells(page, 'Members')).toEqual(names.filter((name) => name.startsWith('p2')));

  await tab(page, 'Compare');
  await page.getByRole('button', { name: /^Segments:/ }).click();
  await page.getByRole('dialog').getByRole('combobox').fill('lo');
  await expect(page.getByRole('option')).toHaveText(['low']);
  await page.getByRole('option').click();
  await inDialog(page, 'Done').click();
  const both = members.filter(({ n }) => n < 35).length;
  const numbers = [35, both, members.length - both, 35 - both].map(String);
  await expect.poll(async () => (await cellsOf(page, 'Overlap'))[0]?.slice(1, 5)).toEqual(numbers);
  await screenshots(page, 'compare');
  await page.getByRole('table', { name: 'Overlap' }).getByRole('link').last().click();
  await expect(page.getByRole('group', { name: 'Pages of the table' })).toContainText(`of ${35 - both}`);
});

test('a segment is renamed and described, and an earlier version comes back without a mail', async ({ page }) => {
  const sent: string[] = [];
  const receiver = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => (body += chunk.toString()));
    request.on('end', () => {
      sent.push(...[...body.matchAll(/"contact":\s*"(\w+)"/g)].map(([, id = '']) => id));
      response.end();
    });
  });
  await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  const client = await createPeople(
    'versioned',
    'CREATE SEGMENT vip AS n > 58',
    'CREATE LIVE SEGMENT s AS n >= 20',
    'CREATE OR REPLACE LIVE SEGMENT s AS n >= 50',
    `CREATE TRIGGER "Cart mail" ON SEGMENT s ENTERED POST 'http://127.0.0.1:${(receiver.address() as AddressInfo).port}/'`,
  );
  try {
    await page.goto(builderLink('versioned', 'saved/s'));
    await expect(page.getByRole('region', { name: 'Triggers' })).toContainText('Cart mail');
    await button(page, 'More').click();
    await page.getByRole('menuitem', { name: 'Rename or describe' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('VIP');
    await expect(page.getByRole('dialog')).toContainText('There is a segment “vip” already');
    await page.getByRole('textbox', { name: 'Description' }).fill("Ann's best");
    await page.getByRole('textbox', { name: 'Labels' }).fill('weekly, mail');
    await screenshots(page, 'details');
    await inDialog(page, 'Save').click();
    await expect(page.getByRole('heading', { level: 1 })).toHaveText('VIP');
    const renamed = records(await client.query('SHOW SEGMENTS')).find(({ segment }) => segment === 'VIP');
    expect([renamed?.description, textOf(renamed?.labels).split(', ').sort()]).toEqual(["Ann's best", ['mail', 'weekly']]);
    await screenshots(page, 'saved');

    await button(page, 'More').click();
    await page.getByRole('menuitem', { name: 'Delete' }).click();
    await expect(page.getByRole('dialog').getByRole('link')).toHaveText(['Cart mail']);
    await inDialog(page, 'Cancel').click();

    await tab(page, 'Versions');
    await screenshots(page, 'versions');
    await button(page, 'Restore…').click();
    await expect(page.getByRole('dialog')).toContainText('30 contacts will be sent to Cart mail now');
    await expect(inDialog(page, 'Save')).toBeDisabled();
    await expectAccessible(page);
    await screenshots(page, 'restore');
    await page.getByRole('radio', { name: /^Do not send/ }).check();
    await inDialog(page, 'Save').click();
    await expect(page.getByRole('dialog')).toHaveCount(0);
    await expect(shownCount(page)).toHaveText('40');
    // This one comes behind whatever the restoring might have sent.
    await client.query("UPSERT CONTACT 'late' SET n = 99");
    await expect.poll(() => sent).toEqual(['late']);
  } finally {
    await client.query('DROP TRIGGER "Cart mail"');
    receiver.close();
  }
});

test('all members are unsubscribed at once, and nobody else is', async ({ page }) => {
  const client = await createPeople(
    'unsubscribed',
    'UPDATE contacts SET email_opt_in = n >= 5 WHERE TRUE',
    'CREATE LIVE SEGMENT reached AS email_opt_in',
    `CREATE TRIGGER bye ON SEGMENT reached LEFT POST '${process.env.CONSOLE_URL}/nowhere' WITH (after = 1d)`,
  );
  const members = people.filter(({ score }) => score !== null && score < 33);
  await page.goto(`${builderLink('unsubscribed', 'new', 'score < 33')}&view=members`);
  await button(page, 'All members').click();
  await page.getByRole('menuitem', { name: 'Edit an attribute' }).click();
  await choose(page, 'Attribute', 'Email opt in');
  await page.getByRole('button', { name: 'No value Email opt in' }).click();
  await page.getByRole('option', { name: 'No', exact: true }).click();
  await expectAccessible(page);
  await screenshots(page, 'edit-all');
  await inDialog(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText(`Change ${members.length} contacts?`);
  await expect(page.getByRole('dialog')).toContainText(
    `${members.filter(({ n }) => n >= 5).length} contacts will be sent to bye after its wait`,
  );
  await screenshots(page, 'edit-all-review');
  await page.getByRole('radio', { name: /^Do not send/ }).check();
  await inDialog(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  const left = people.filter((person) => person.n >= 5 && !members.includes(person));
  expect(await membersOf(client, 'reached')).toEqual(left.map(({ id }) => id));
  await client.query('DROP TRIGGER bye');
});

test('the templates find the contacts that they promise', { tag: '@slow' }, async ({ page }) => {
  const client = await createBase('promised');
  const daysAgo = (days: number) => new Date(Date.now() - days * 86_400_000).toISOString();
  // The year of birth is a leap year, so that each day has a date in it.
  const birthdayIn = (days: number) => `1992${daysAgo(-days).slice(4, 10)}`;
  const buyers = people.filter(({ n }) => n % 3 === 0).map(({ id, n }) => ({ id, n, days: 4 * n + 1 }));
  const cartDays = (n: number) => (n < 9 ? 2 : 30);
  await client.post(
    client.basePath('contacts'),
    people.map(({ id, n }) => ({ id, signed_up: daysAgo(3 * n + 0.5), birthday: birthdayIn(5 * n) })),
  );
  await client.post(
    client.basePath('events', 'purchase'),
    buyers.map(({ id, n, days }) => ({ contact: id, time: daysAgo(days), amount: n + 1 })),
  );
  await client.post(
    client.basePath('events', 'add_to_cart'),
    people.map(({ id, n }) => ({ contact: id, time: daysAgo(cartDays(n)) })),
  );
  const boughtSinceCart = (n: number) => buyers.some((buyer) => buyer.n === n && buyer.days < cartDays(n));
  const promised = {
    Welcome: people.filter(({ n }) => 3 * n < 7),
    'Abandoned cart': people.filter(({ n }) => cartDays(n) < 3 && !boughtSinceCart(n)),
    'Win-back': buyers.filter(({ days }) => days > 90),
    Birthday: people.filter(({ n }) => 5 * n < 7),
    'Best customers': buyers.slice(-buyers.length / 10),
  };
  for (const [title, members] of Object.entries(promised)) {
    await page.goto('/#/segments/templates?base=promised');
    await page.getByRole('button', { name: title }).click();
    await inDialog(page, 'Use this template').click();
    await tab(page, 'Members');
    await expect.poll(async () => (await firstCells(page, 'Members')).sort(), title).toEqual(members.map(({ id }) => id).sort());
  }
});

test('a template takes the events of the base, and asks between two', async ({ page }) => {
  await createPeople(
    'templated',
    `TRACK "Placed Order" FOR 'c1' AT '2020-01-01' (total = 5)`,
    `TRACK "Placed Order" FOR 'c2' AT '2020-01-01' (total = 5)`,
    `TRACK "Placed Order" FOR 'c2' (total = 5)`,
    "TRACK payment FOR 'c3'",
  );
  await page.goto('/#/segments/templates?base=templated');
  await expect(page.getByRole('button', { name: /^Birthday/ })).toBeDisabled();
  await page.getByRole('button', { name: /^Win-back/ }).click();
  await expect(inDialog(page, 'Use this template')).toBeDisabled();
  await choose(page, 'Which event is a purchase\\?', 'Placed Order');
  await expect(page.getByRole('status', { name: 'Matching now' })).toHaveText('1 contact');
  await expectAccessible(page);
  await inDialog(page, 'Use this template').click();
  await expect(shownCount(page)).toHaveText('1');
  await button(page, 'Save').click();
  await expect(page.getByRole('textbox', { name: 'Name' })).toHaveValue('Win-back');
});

test('each template fits the demo, and asks only for consent', { tag: '@slow' }, async ({ page }) => {
  await page.goto('/#/segments/templates?base=demo');
  await expectAccessible(page);
  await screenshots(page, 'templates');
  const all = await page.locator('.template').filter({ hasNotText: 'Near a place' }).all();
  expect(all).toHaveLength(12);
  for (const template of all) {
    await template.click();
    await expect(inDialog(page, 'Use this template')).toBeDisabled();
    await choose(page, 'Who may be in it\\?', 'Only those whom mail may reach');
    await expect(page.getByRole('status', { name: 'Matching now' })).toHaveText(/^\d/);
    if (template === all[5]) await screenshots(page, 'template');
    await inDialog(page, 'Cancel').click();
  }
});

test('of 500 segments the list asks only about those in sight', { tag: '@slow' }, async ({ page }) => {
  const client = await createPeople('five_hundred');
  const create = (i: number) => client.query(`CREATE SEGMENT s${i} AS n < ${i} WITH (labels = ('${i % 100 === 7 ? 'rare' : 'usual'}'))`);
  for (let from = 0; from < 500; from += 20) await Promise.all(Array.from({ length: 20 }, (_, i) => create(from + i)));
  const askedAbout = new Set<number>();
  page.on('request', (request) => {
    const [, i] = /(?:IN SEGMENT s|"n < )(\d+)/.exec(request.postData() ?? '') ?? [];
    if (i) askedAbout.add(Number(i));
  });
  const row = (name: string) => page.getByRole('row').filter({ has: page.getByText(name, { exact: true }) });
  await page.goto('/#/segments?base=five_hundred');
  await expect(row('s3').getByRole('cell').nth(2)).toHaveText('3');
  await expect(row('s3')).toContainText('less than 3');
  await settled(page);
  const inSight = await page
    .locator('tbody tr')
    .evaluateAll((rows) => rows.filter((tr) => tr.getBoundingClientRect().top < innerHeight).length);
  expect(Math.max(...askedAbout)).toBeLessThan(inSight);

  await row('s150').scrollIntoViewIfNeeded();
  await expect(row('s150').getByRole('cell').nth(2)).toHaveText('60');
  expect(askedAbout.has(75)).toBe(false);

  await choose(page, 'Label', 'rare');
  await expect(page.locator('.listed-name')).toHaveText(['s7', 's107', 's207', 's307', 's407']);
  await page.getByRole('searchbox', { name: 'Find a segment' }).fill('s4');
  await expect(page.locator('.listed-name')).toHaveText(['s407']);
});
