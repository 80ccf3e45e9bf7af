// The upkeep of a list of contacts: duplicates, a person's data, all members at once, and files that need a second step.
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, figure, mailChannel, pickFile, sayNoneAgreed, test } from './mailing';
import { cellsOf } from './reading';

test.afterEach(() => dropIfThere('BASE upkeep'));

async function downloaded(page: Page, name: string): Promise<string> {
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, name).click()]);
  return readFile(await file.path(), 'utf8');
}

test('duplicates are found and merged, a no stays, and a person gets their data', { tag: '@slow' }, async ({ page }) => {
  const client = await createBase(
    'upkeep',
    "UPSERT CONTACT 'a1' SET email = 'ann@mail.example', opt_in = TRUE, city = 'Oslo'",
    "UPSERT CONTACT 'a2' SET email = 'Ann@mail.example ', opt_in = FALSE, city = 'Rome', age = 30",
    "UPSERT CONTACT 'a3' SET email = 'ann@work.example'",
    "UPSERT CONTACT 'bob' SET email = 'bob@mail.example'",
    "TRACK visit FOR 'a2' (page = 'boots')",
    mailChannel(),
  );
  await page.goto('/#/contacts?base=upkeep');
  await screenshots(page, 'contacts');
  await button(page, 'Find duplicates').click();
  await expectSoon(() => cellsOf(page, 'Duplicates'), [['ann@mail.example', '2', 'Merge…']]);
  await expectAccessible(page);
  await page.getByRole('link', { name: 'Merge…' }).click();
  await expect(page.getByText('has said no')).toBeVisible();
  await expectAccessible(page);
  await screenshots(page, 'merge');
  await button(page, 'Merge').click();
  const people = async () => (await client.query('SELECT id, REACHABLE BY mail, city, age, count(visit) FROM contacts ORDER BY id')).rows;
  await expectSoon(
    async () => (await people()).slice(0, 2),
    [
      ['a1', false, 'Oslo', '30', '1'],
      ['a3', false, null, null, '0'],
    ],
  );
  await expect(page.getByRole('dialog')).toBeHidden();

  await button(page, 'Merge…').click();
  await page.getByRole('searchbox', { name: 'Find the duplicate' }).fill('work');
  await page.getByRole('button', { name: 'ann@work.example' }).click();
  await button(page, 'Keep the other one instead').click();
  await button(page, 'Merge').click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('ann@work.example');
  await expect
    .poll(async () => (await people()).map(([id, agrees]) => [id, agrees]))
    .toEqual([
      ['a3', false],
      ['bob', false],
    ]);
  expect(await downloaded(page, 'Download their data')).toMatch(/Oslo.*boots/s);
});

test('those near a place are tagged, unsubscribed and deleted, and nobody else', { tag: '@slow' }, async ({ page }) => {
  const places = { paris: '48.857, lon = 2.352', soho: '51.513, lon = -0.136', windsor: '51.483, lon = -0.604' };
  const client = await createBase(
    'upkeep',
    ...Object.entries(places).map(
      ([id, place]) => `UPSERT CONTACT '${id}' SET email = '${id}@mail.example', opt_in = TRUE, lat = ${place}`,
    ),
    mailChannel(),
  );
  await page.goto('/#/segments/templates?base=upkeep');
  await page.getByRole('button', { name: 'Near a place' }).click();
  await page.getByRole('button', { name: 'Who may be in it?' }).click();
  await page.getByRole('option', { name: 'Everybody' }).click();
  await expect(page.getByLabel('Matching now')).toHaveText('2 contacts');
  await screenshots(page, 'near');
  await button(page, 'Use this template').click();
  const forAll = async (action: string) => {
    await button(page, 'All members').click();
    await page.getByRole('menuitem', { name: action }).click();
  };
  const ids = async (where: string) => (await client.query(`SELECT id FROM contacts WHERE ${where} ORDER BY id`)).rows.flat();
  const save = async () => {
    await button(page.getByRole('dialog'), 'Save').click();
    await expect(page.getByRole('dialog')).toBeHidden();
  };
  const count = page.getByRole('status', { name: 'Contacts in this segment' });
  await expect(field(page, 'Longitude of the place')).toHaveValue('-0.128');
  await field(page, 'Kilometres').fill('5');
  await expect(count).toHaveText('1');
  await field(page, 'Kilometres').fill('400');
  await expect(count).toHaveText('3');
  await field(page, 'Latitude of the place').fill('91');
  await expect(button(page, 'All members')).toBeDisabled();
  await field(page, 'Latitude of the place').fill('51.5');
  await field(page, 'Kilometres').fill('50');
  await expect(count).toHaveText('2');
  await expectAccessible(page);
  await screenshots(page, 'near-segment');
  await forAll('Add or remove a tag');
  await field(page, 'Value').fill('london');
  await button(page, 'Review').click();
  await save();
  expect(await ids("tags HAS 'london'")).toEqual(['soho', 'windsor']);
  await forAll('Unsubscribe them');
  await expect(page.getByRole('dialog')).toContainText('that is 2 contacts');
  await button(page, 'Unsubscribe').click();
  await expectSoon(() => ids('REACHABLE BY mail'), ['paris']);
  await forAll('Delete the contacts');
  await field(page, 'Type their number to confirm').fill('3');
  await expect(button(page, 'Delete for good')).toBeDisabled();
  await expectAccessible(page);
  await screenshots(page, 'delete-all');
  await field(page, 'Type their number to confirm').fill('2');
  await button(page, 'Delete for good').click();
  await expectSoon(() => ids('TRUE'), ['paris']);
});

test('a file of events can create its contacts, and a tag goes beside a file’s own', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase(
    'upkeep',
    "UPSERT CONTACT 'ann' SET email = 'ann@mail.example', tags = set('old')",
    'CREATE EVENT purchase (amount INT)',
  );
  await page.goto('/#/data/load?base=upkeep');
  const purchases = ['ann', 'new', 'new'].map((name, i) => `${name}@mail.example,2026-01-0${i + 1} 10:00,5`);
  await pickFile(page, ['email,time,amount', ...purchases].join('\n'), 'purchase.csv');
  await button(page, 'Create the contacts…').waitFor();
  await screenshots(page, 'strangers');
  await button(page, 'Create the contacts…').click();
  await expect(page.getByRole('dialog')).toContainText('This creates 1 contact ');
  await expectAccessible(page);
  await button(page, 'Create them').click();
  await button(page, 'Load 3 rows').click();
  await button(page, 'Load another file').click();
  const columnOf = async (value: string) => (await client.query(`SELECT ${value} FROM contacts ORDER BY email`)).rows.map(([cell]) => cell);
  expect(await columnOf('count(purchase)')).toEqual(['1', '2']);

  const loadTagged = async (rows: string, tag: string) => {
    await pickFile(page, `email,tags\n${rows}`);
    await sayNoneAgreed(page);
    await field(page, 'Tag these contacts').fill(tag);
    await expect(page.getByText('get your tag beside those of the file')).toBeVisible();
    await button(page, 'Load 1 row').click();
  };
  await loadTagged('ann@mail.example,tea;cups', 'fair');
  await button(page, 'Load another file').click();
  expect(await columnOf('tags')).toEqual([['cups', 'fair', 'old', 'tea'], null]);

  await client.query("CREATE LIVE SEGMENT guests AS tags HAS 'guest'");
  await client.query(`CREATE TRIGGER greeting ON SEGMENT guests ENTERED POST '${receiver.url}'`);
  await loadTagged('ann@mail.example,pots', 'guest');
  await button(page, 'Give the tag…').click();
  await expect(page.getByRole('dialog')).toContainText('1 contact will be sent to greeting');
  expect((await client.query('COUNT IN SEGMENT guests')).rows).toEqual([['0']]);
  await page.getByRole('dialog').getByText('Send', { exact: true }).click();
  await button(page, 'Give the tag').click();
  await expectSoon(receiver.contacts, ['ann']);
});

test('a campaign lists its links, and what each recipient did is downloaded', { tag: '@slow' }, async ({ page }) => {
  const clicks = ["'ann' (url = '/a'", "'ann' (url = '/a'", "'bob' (url = '/a'", "'bob' (url = '/b'"];
  const client = await createBase(
    'upkeep',
    'CREATE EVENT sent (campaign TEXT) WITH (role = sent)',
    'CREATE EVENT click (campaign TEXT, url TEXT) WITH (role = clicked)',
    ...['ann', 'bob', 'cy'].flatMap((id) => [
      `UPSERT CONTACT '${id}' SET email = '${id}@mail.example'`,
      `TRACK sent FOR '${id}' (campaign = 'Sale')`,
    ]),
    ...clicks.map((click) => `TRACK click FOR ${click}, campaign = 'Sale')`),
    "TRACK click FOR 'cy' (url = '/b', campaign = 'Other')",
  );
  await page.goto('/#/campaigns/report/Sale?base=upkeep');
  await expectSoon(
    () => cellsOf(page, 'Links'),
    [
      ['/a', '2', '3'],
      ['/b', '1', '1'],
    ],
  );
  await expect(figure(page, 'Clicked')).toHaveText('2');
  await expectAccessible(page);
  await screenshots(page, 'links');
  const rows = (await downloaded(page, 'Download what each recipient did')).trim().split(/\r?\n/).slice(1);
  expect(rows.sort()).toEqual(['ann,ann@mail.example,yes', 'bob,bob@mail.example,yes', 'cy,cy@mail.example,no']);
  await page.getByRole('row', { name: '/b' }).getByRole('link').click();
  await expect(page.getByRole('table', { name: 'Members' }).locator('tbody tr')).toHaveText([/bob@/]);

  await client.query('CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)');
  await client.query("TRACK mail FOR 'cy' (kind = 'bounced', campaign = 'Sale', machine = FALSE)");
  await client.query("TRACK mail FOR 'ann' (kind = 'bounced', campaign = 'Other', machine = FALSE)");
  await page.goto('/#/campaigns/report/Sale?base=upkeep');
  await page.reload();
  await page.getByRole('link', { name: 'Bounced' }).click();
  await expect(page.getByRole('table', { name: 'Members' }).locator('tbody tr')).toHaveText([/cy@/]);
});

test('a merge warns of consent for another address, and stops at a no that came meanwhile', { tag: '@slow' }, async ({ page }) => {
  const client = await createBase(
    'upkeep',
    "UPSERT CONTACT 'home' SET email = 'ann@mail.example', opt_in = TRUE",
    "UPSERT CONTACT 'work' SET email = 'ann@work.example'",
    mailChannel(),
  );
  const consents = async () => (await client.query('SELECT REACHABLE BY mail FROM contacts ORDER BY id')).rows.flat();
  const dialog = page.getByRole('dialog');
  await page.goto('/#/contacts/work?base=upkeep&merge=home');
  await expect(dialog).toContainText('The address that stays may get that consent');
  await client.query("UPDATE contacts SET opt_in = (id = 'work') WHERE TRUE");
  await button(page, 'Merge').click();
  await expect(dialog).toContainText('one of the two has changed');
  await expect(dialog).not.toContainText('may get that consent');
  expect(await consents()).toEqual([false, true]);
  await button(page, 'Merge').click();
  await expectSoon(consents, [false]);
});

test('a deletion that is cut off says how far it came, and asks again for the rest', { tag: '@slow' }, async ({ page }) => {
  const client = await createBase('upkeep', "UPSERT CONTACT 'stays' SET n = 0", 'CREATE SEGMENT old AS n = 1');
  await client.post(
    client.basePath('contacts'),
    Array.from({ length: 1200 }, (_, i) => ({ id: `c${i}`, n: 1 })),
  );
  let deletions = 0;
  await page.route('**/v1/query*', (route) =>
    route.request().postData()?.includes('DELETE FROM') && ++deletions === 2 ? route.abort() : route.continue(),
  );
  const confirm = async (count: string) => {
    await field(page, 'Type their number to confirm').fill(count);
    await button(page, 'Delete for good').click();
  };
  await page.goto('/#/segments/saved/old?base=upkeep');
  await button(page, 'All members').click();
  await page.getByRole('menuitem', { name: 'Delete the contacts' }).click();
  await confirm('1200');
  await expect(page.getByRole('dialog')).toContainText(/deletes 200 contacts.*1,000 of the 1,200 contacts are deleted/);
  await confirm('200');
  await expectSoon(async () => (await client.query('SELECT id FROM contacts')).rows.flat(), ['stays']);
});
