import type { Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { quoteName, quoteText } from '../src/api/quote';
import { readable } from '../src/ui/names';
import { clientOf, createBase, createBaseInZone, dropIfThere, expect, expectAccessible, hostile, screenshots, test } from './harness';
import { cellsOf, choose, hostileName, hostileNameShown, hostileShown } from './reading';

const id = `a/b?c#%41 ${hostileName}`;
let client: Client;

const inDialog = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });

async function whyNot(page: Page, segment: string): Promise<void> {
  await page.getByRole('button', { name: /^Another segment/ }).click();
  await page.getByRole('option', { name: segment, exact: true }).click();
  await expect(page.getByRole('listbox')).toHaveCount(0);
}

test.beforeAll(async () => {
  client = await createBaseInZone(
    'Asia/Tokyo',
    'people',
    'CREATE ATTRIBUTE email TEXT PERSONAL',
    'CREATE ATTRIBUTE price DECIMAL(2)',
    `UPSERT CONTACT ${quoteText(id)} SET email = 'Ann.Lee@example.com', big = 9007199254740993, price = 10.50, note = ${quoteText(hostile)}`,
    `UPSERT CONTACT 'bob' SET email = 'bob.lee@example.com'`,
    `TRACK visit FOR ${quoteText(id)} AT '2020-01-10 09:30' (page = ${quoteText(hostileName)})`,
    `CREATE SEGMENT ${quoteName(hostileName)} AS DID visit WITHIN 100y AND big > 0`,
    'CREATE SEGMENT cheap AS price < 5',
    "CREATE SEGMENT new AS email CONTAINS '@'",
    'CREATE WATERFALL sizes AS large: big > 0, rest',
  );
});

test('a contact is found, and shows attributes, events, segments and reasons', async ({ page }) => {
  await page.goto('/#/contacts?base=people');
  await page.getByRole('searchbox', { name: 'Find a contact' }).fill('lee ANN');
  await page.getByRole('searchbox', { name: 'Find a contact' }).press('Enter');
  await expect.poll(async () => (await cellsOf(page, 'Contacts')).map(([first]) => first)).toEqual(['Ann.Lee@example.com']);
  await expectAccessible(page);
  await page.getByRole('link', { name: 'Ann.Lee@example.com' }).click();

  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Ann.Lee@example.com');
  const values = page.getByRole('region', { name: 'Attributes' }).getByRole('definition');
  for (const value of ['Ann.Lee@example.com', '9,007,199,254,740,993', '10.50', hostileShown]) {
    await expect(values.getByText(value, { exact: true })).toBeVisible();
  }
  expect(await cellsOf(page, 'Timeline')).toEqual([['2020-01-10 09:30:00', 'Visit', expect.stringContaining('<img src=x')]]);
  expect((await cellsOf(page, 'Segments')).map(([name]) => name)).toEqual([hostileNameShown, 'new', 'sizes.large']);
  await expectAccessible(page);

  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: `Why? ${hostileNameShown}` }).click();
  await expect(dialog).toContainText('This contact is in, and leaves at 2120-01-10 09:30:00 (Asia/Tokyo) if nothing new happens.');
  expect(await cellsOf(dialog, 'Reasons')).toContainEqual(['Their Big is more than 0', 'yes', '9007199254740993', '']);
  await dialog.getByRole('button', { name: 'Close' }).click();

  await whyNot(page, 'sizes.rest');
  await expect(dialog).toContainText('This contact is not in.');
  await dialog.getByRole('button', { name: 'Close' }).click();

  await page.getByRole('link', { name: 'new', exact: true }).click();
  await expect(page.getByText('Saved · Dynamic')).toBeVisible();
});

test('erasing asks first', async ({ page }) => {
  const count = async () => (await client.query("COUNT id = 'o''neil'")).rows;
  await client.query("UPSERT CONTACT 'o''neil'");
  await page.goto("/#/contacts/o'neil?base=people");
  await page.getByRole('button', { name: 'Erase…' }).click();
  await page.getByRole('button', { name: 'Cancel' }).click();
  expect(await count()).toEqual([['1']]);
  await page.getByRole('button', { name: 'Erase…' }).click();
  await page.getByRole('button', { name: 'Erase for good' }).click();
  await expect(page.getByText('The contact is erased.')).toBeVisible();
  expect(await count()).toEqual([['0']]);
  await page.goto("/#/contacts/o'neil?base=people");
  await expect(page.getByRole('alert')).toContainText('There is no contact');
});

test('a user without personal finds contacts, sees no address and cannot erase', async ({ page }) => {
  await dropIfThere('TOKEN people_reader');
  const { message = '' } = await client.query('CREATE TOKEN people_reader ROLES read ON people');
  await page.goto('/#/contacts?base=people&q=bob');
  await expect(page.getByRole('link', { name: 'bob.lee@example.com' })).toBeVisible();
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('button', { name: 'Use a token' }).click();
  await page.getByLabel('Token').fill(/mst_[\w-]+/.exec(message)?.[0] ?? '');
  await page.getByLabel('Token').press('Enter');
  await expect(page.getByRole('button', { name: 'ID Look in' })).toBeVisible();
  await page.getByRole('link', { name: 'bob' }).click();
  await expect(page.getByText('Personal attributes are hidden from your roles.')).toBeVisible();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('bob');
  await expect(page.getByRole('main')).not.toContainText('example.com');
  expect((await cellsOf(page, 'Segments')).map(([name]) => name)).toEqual(['sizes.rest']);
  await expect(page.getByRole('button', { name: 'Erase…' })).toHaveCount(0);
});

test("the timeline has the server's newest events, and more on request", { tag: '@slow' }, async ({ page }) => {
  const demo = clientOf('demo');
  const busiest = String((await demo.query('SELECT id FROM contacts ORDER BY count(visit) DESC, id LIMIT 1')).rows[0]?.[0]);
  const events = (await demo.query(`SHOW CONTACT '${busiest}' LIMIT 200`)).rows.filter(([, what]) => what === 'event');
  const shown = async () =>
    (await cellsOf(page, 'Timeline')).filter(([, what]) => !/^(entered|left) /.test(what ?? '')).map(([, what]) => what);
  await page.goto('/#/contacts?base=demo');
  await screenshots(page, 'contacts');
  await page.goto(`/#/contacts/${busiest}?base=demo`);
  await expect.poll(shown).toEqual(events.slice(0, 50).map(([, , name]) => readable(String(name))));
  await screenshots(page, 'contact');
  await page.getByRole('button', { name: 'Show more', exact: true }).click();
  await expect.poll(async () => (await shown()).length).toBeGreaterThan(50);
  await whyNot(page, 'lapsed');
  await expectAccessible(page);
  await screenshots(page, 'why');
});

test('an edit writes only what was changed, after it has shown what it meets', async ({ page }) => {
  const shop = await createBase(
    'edited',
    "UPSERT CONTACT 'anna' SET email = 'anna@example.com', city = 'Oslo', visits = 1, tags = tags + 'a', email_opt_in = FALSE",
    "UPSERT CONTACT 'ben' SET email = 'ben@example.com'",
    'CREATE LIVE SEGMENT reached AS email_opt_in',
    `CREATE TRIGGER hello ON SEGMENT reached POST '${process.env.CONSOLE_URL}/nowhere' WITH (after = 1d)`,
  );
  const stored = async (columns: string) => (await shop.query(`SELECT ${columns} FROM contacts WHERE id = 'anna'`)).rows[0];
  const dialog = page.getByRole('dialog');
  await page.goto('/#/contacts/anna?base=edited');
  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  await dialog.getByRole('textbox', { name: 'Visits' }).fill('many');
  await expect(inDialog(page, 'Review')).toBeDisabled();
  await dialog.getByRole('textbox', { name: 'Visits' }).fill('9007199254740993');
  await dialog.getByRole('textbox', { name: 'Email' }).fill('Ben@example.com');
  await dialog.getByRole('textbox', { name: 'Tags' }).fill('b, c\nd');
  await expectAccessible(page);
  await screenshots(page, 'contact-edit');
  await shop.query("UPSERT CONTACT 'anna' SET city = 'Bergen', visits = 7");
  await inDialog(page, 'Review').click();
  await expect.poll(() => cellsOf(dialog, 'Changes')).toContainEqual(['Visits', '7', '9007199254740993']);
  await expect(dialog).toContainText('Another contact has this address already: ben');
  await inDialog(page, 'Save').click();
  await expect(dialog).toHaveCount(0);
  expect(await stored('city, visits, tags')).toEqual(['Bergen', '9007199254740993', ['b, c', 'd']]);

  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  await choose(page, 'Email opt in', 'Yes');
  await inDialog(page, 'Review').click();
  await expect(dialog).toContainText('1 contact will be sent to hello after its wait');
  await expect(inDialog(page, 'Save')).toBeDisabled();
  await screenshots(page, 'contact-review');
  await dialog.getByRole('radio', { name: /^Do not send/ }).check();
  await inDialog(page, 'Save').click();
  await expect.poll(() => stored('email_opt_in')).toEqual([true]);
  await shop.query('DROP TRIGGER hello');
});

test('who is erased and blocked cannot be added until the block is lifted', { tag: '@slow' }, async ({ page }) => {
  const shop = await createBase('blocked', "UPSERT CONTACT 'anna' SET email = 'anna@example.com'");
  const dialog = page.getByRole('dialog');
  const add = async () => {
    await page.getByRole('button', { name: 'Add a contact' }).click();
    await dialog.getByRole('textbox', { name: 'ID' }).fill('anna2');
    await dialog.getByRole('textbox', { name: 'Email' }).fill('anna@example.com');
    await inDialog(page, 'Review').click();
  };
  await page.goto('/#/contacts/anna?base=blocked');
  await page.getByRole('button', { name: 'Erase…' }).click();
  await dialog.getByRole('checkbox', { name: /^Block/ }).check();
  await inDialog(page, 'Erase for good').click();
  await add();
  await expect(dialog.getByRole('alert')).toContainText('suppressed');
  await expect(inDialog(page, 'Save')).toBeDisabled();
  await inDialog(page, 'Cancel').click();
  await inDialog(page, 'Cancel').click();

  await page.getByRole('button', { name: 'Lift a block' }).click();
  await dialog.getByRole('textbox', { name: 'Value' }).fill('anna@example.com');
  await inDialog(page, 'Lift the block').click();
  await inDialog(page, 'Close').click();
  await add();
  await inDialog(page, 'Save').click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('anna@example.com');
  await expect.poll(async () => (await shop.query('SELECT id FROM contacts')).rows).toEqual([['anna2']]);
});
