import type { Page, Request } from '@playwright/test';
import { formatNumber } from '../src/ui/format';
import {
  clientOf,
  connectionOf,
  createBase,
  dropIfThere,
  expect,
  expectAccessible,
  logInWithNewToken,
  screenshots,
  settled,
  test,
} from './harness';
import { startServer } from './server';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const menu = (page: Page) => page.getByRole('navigation', { name: 'Pages' }).getByRole('link');

test('the first screen needs at most 300 KB as they are transferred, all from its own origin', async ({ page, baseURL }) => {
  const requests: Request[] = [];
  page.on('requestfinished', (request) => requests.push(request));
  await page.goto('/#/?base=demo');
  await expect(page.getByRole('figure', { name: 'Active contacts by week' })).toBeVisible();
  await settled(page);
  const sizes = await Promise.all(requests.map((request) => request.sizes()));
  const bytes = sizes.reduce((sum, { responseHeadersSize, responseBodySize }) => sum + responseHeadersSize + responseBodySize, 0);
  console.log(`the first screen has ${bytes} bytes, with headers and answers`);
  expect(bytes).toBeGreaterThan(50_000);
  expect(bytes).toBeLessThanOrEqual(300_000);
  expect([...new Set(requests.map((request) => new URL(request.url()).origin))]).toEqual([baseURL]);
});

test('code is behind one switch, which is off at first and is remembered', async ({ page }) => {
  await page.goto('/#/?base=demo');
  const statements = button(page, 'Statement');
  await expect(page.getByRole('figure', { name: 'Active contacts by week' })).toBeVisible();
  await expect(statements.or(menu(page).filter({ hasText: 'Query' }))).toHaveCount(0);
  await page.getByRole('switch', { name: 'Show code' }).check();
  await page.reload();
  await statements.first().click();
  await expect(page.getByRole('main')).toContainText('REPORT CAMPAIGNS');
  await expect(menu(page).filter({ hasText: 'Query' })).toBeVisible();
});

test('a user logs in, keeps no password, and logs in again where the work was', async ({ page }) => {
  const server = await startServer(['serve', '--ephemeral', '--login']);
  try {
    const token = await server.adminToken();
    const run = async (statement: string) => {
      const response = await fetch(`${server.url}/v1/query?base=shop`, {
        method: 'POST',
        body: statement,
        headers: { Authorization: `Bearer ${token}` },
      });
      expect(response.status).toBe(200);
    };
    const logIn = async (password: string) => {
      await page.getByRole('textbox', { name: 'User' }).fill('maría');
      await page.getByLabel('Password').fill(password);
      await page.getByLabel('Password').press('Enter');
    };
    await run('CREATE BASE shop');
    await run('CREATE BASE hidden');
    await run("UPSERT CONTACT 'c1' SET city = 'Oslo'");
    await run(`CREATE USER "maría" PASSWORD 'pässword one' ROLES read ON shop`);

    await page.goto(`${server.url}/#/data/events`);
    await logIn('not the password');
    await expect(page.getByRole('alert')).toContainText('This login does not work');
    await expectAccessible(page);
    await screenshots(page, 'login');
    await logIn('pässword one');
    await expect(page.getByText('There are no events yet')).toBeVisible();
    expect(await page.evaluate(() => [sessionStorage, localStorage].flatMap(Object.values) as string[])).toEqual([
      expect.stringMatching(/^mstk_/),
      'shop',
    ]);

    await run(`ALTER USER "maría" PASSWORD 'pässword two'`);
    await page.getByRole('button', { name: 'shop Base' }).click();
    await expect(page.getByRole('option')).toHaveText(['shop']);
    await page.getByRole('listbox').press('Escape');
    await page.getByRole('tab', { name: 'Attributes' }).click();
    await expect(page.getByRole('dialog', { name: 'Log in again' })).toBeVisible();
    await logIn('pässword two');
    await expect(page.getByRole('dialog')).toHaveCount(0);
    await expect(page.getByRole('row', { name: 'Oslo' })).toBeVisible();
    await page.goto(`${server.url}/#/data?base=hidden`);
    await expect(page.getByText('There is no base hidden, or you have no role on it.')).toBeVisible();

    await button(page, 'Log out').click();
    await button(page, 'Use a token').click();
    await page.getByLabel('Token').fill(token);
    await button(page, 'Log in').click();
    await expect(button(page, 'New base')).toBeVisible();
  } finally {
    await server.stop();
  }
});

test('a count token gets the pages and the numbers that it may have', async ({ page }) => {
  await logInWithNewToken(page, 'frame_counter', 'count ON demo WITH (minimum = 10)');
  await page.goto('/#/data/attributes/country');
  const [[german] = []] = (await clientOf('demo').query("COUNT country = 'DE'")).rows;
  await expect(page.getByRole('row', { name: /^DE / })).toContainText(formatNumber(String(german)));
  await expect(menu(page)).toHaveText(['Home', 'Segments', 'Insights', 'Data']);
  await expect(page.getByRole('tab')).toHaveText(['Attributes', 'Events']);
  await page.getByRole('link', { name: 'birthday' }).click();
  await expect(page.getByRole('table', { name: 'Values of birthday' })).toBeVisible();
  await button(page, 'frame_counter').click();
  await expect(page.getByRole('dialog')).toContainText('fewer than 10 contacts');
  await expect(page.getByRole('row', { name: 'See single contacts' })).toContainText('no');
  await screenshots(page, 'roles');
  await button(page, 'Close').click();
  await page.goto('/#/contacts?base=demo');
  await expect(page.getByText('It needs the role read.')).toBeVisible();
});

test('a user without personal sees no personal value', async ({ page }) => {
  await createBase(
    'frame_masked',
    'CREATE ATTRIBUTE email TEXT PERSONAL',
    "UPSERT CONTACT 'c1' SET email = 'secret@example.com', city = 'Oslo'",
  );
  await dropIfThere('TOKEN frame_reader');
  const { message = '' } = await clientOf('').query('CREATE TOKEN frame_reader ROLES read ON frame_masked');
  await page.goto('/#/data/attributes/email?base=frame_masked');
  await expect(page.getByText('secret@example.com')).toBeVisible();
  await button(page, 'Log in').click();
  await button(page, 'Use a token').click();
  await page.getByLabel('Token').fill(/mst_[\w-]+/.exec(message)?.[0] ?? '');
  await page.getByLabel('Token').press('Enter');
  await expect(page.getByText('To see these values you need the role personal.')).toBeVisible();
  await settled(page);
  await expect(page.locator('body')).not.toContainText('secret@');
  await page.getByRole('link', { name: 'city' }).click();
  await expect(page.getByRole('row', { name: 'Oslo' })).toBeVisible();
});

test('a server that cannot be reached is said to be so, and the console goes on when it is back', { tag: '@slow' }, async ({ page }) => {
  const connection = await connectionOf(page);
  connection.state = 'refused';
  await page.goto('/#/data/attributes/country?base=demo');
  await expect(page.getByRole('alert')).toContainText('The server cannot be reached.');
  await screenshots(page, 'unreachable');
  connection.state = 'open';
  await expect(page.getByRole('table', { name: 'Values of country' })).toBeVisible();

  connection.state = 'refused';
  await page.getByRole('link', { name: 'city' }).click();
  await expect(page.getByRole('region', { name: 'Values of city' })).toContainText('The server cannot be reached.');
  connection.state = 'open';
  await page.getByRole('region', { name: 'Values of city' }).getByRole('button', { name: 'Try again' }).click();
  await expect(page.getByRole('row', { name: 'Berlin' })).toBeVisible();
});

test('an empty server leads from no base to a first segment', { tag: '@slow' }, async ({ page }) => {
  const server = await startServer(['serve', '--ephemeral']);
  try {
    await page.goto(server.url);
    await expectAccessible(page);
    await screenshots(page, 'welcome');
    await button(page, 'Create a base').click();
    await page.getByRole('textbox', { name: 'Name' }).fill('shop');
    await button(page, 'Create').click();
    await expect(button(page, 'Choose a file')).toBeVisible();
    await screenshots(page, 'drop');
    const buffer = Buffer.from('id,country\nc1,PL\nc2,DE\nc3,PL\n');
    await page.locator('input[type=file]').setInputFiles({ name: 'people.csv', mimeType: 'text/csv', buffer });
    await button(page, 'Load 3 rows').click();
    await expect(page.locator('[aria-current=step]')).toContainText('Build a segment');
    await screenshots(page, 'loaded');
    await page.getByRole('link', { name: 'Build a segment' }).click();
    await expect(page).toHaveURL(/#\/segments\/new\?base=shop/);
    await expect(page.locator('.big-number')).toHaveText('3');
  } finally {
    await server.stop();
  }
});
