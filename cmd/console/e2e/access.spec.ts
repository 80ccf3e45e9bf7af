import { Client } from '../src/api/client';
import { quoteName } from '../src/api/quote';
import { clientOf, dropIfThere, expect, expectAccessible, logInWithNewToken, screenshots, settled, test } from './harness';
import { choose } from './reading';
import { startServer } from './server';

// The server refuses control characters in it.
const name = `<img src=x onerror="throw 1">'`;

const clientAs = (Authorization: string) =>
  new Client((path, init) => fetch(`${process.env.CONSOLE_URL}${path}`, { ...init, headers: { ...init.headers, Authorization } }), 'demo');

test("a token's secret is shown once, has the chosen roles, is audited, and ends when the token is deleted", async ({ page }) => {
  await dropIfThere(`TOKEN ${quoteName(name)}`);
  await page.goto('/#/access?base=demo');
  await page.getByRole('button', { name: 'New token' }).click();
  await page.getByRole('textbox', { name: 'Name' }).fill(name);
  await choose(page, 'Hide numbers below', '10 contacts');
  await expectAccessible(page);
  await screenshots(page, 'access-new');
  await page.getByRole('button', { name: 'Create' }).click();
  const secret = await page.getByRole('dialog').getByText(/^mst_/).innerText();
  await page.getByRole('button', { name: 'I have copied it' }).click();
  await expect(page.getByRole('row', { name: `${name} count on demo numbers from 10 contacts on` })).toBeVisible();
  expect(await page.content()).not.toContain(secret);
  await screenshots(page, 'access');

  const token = clientAs(`Bearer ${secret}`);
  expect((await token.query('COUNT')).rows).toEqual((await clientOf('demo').query('COUNT')).rows);
  await expect(token.query('SELECT * FROM contacts LIMIT 1')).rejects.toMatchObject({ code: 'FORBIDDEN' });

  const isRefusal = (row: unknown[]) => row.includes(name) && row.includes('FORBIDDEN');
  await expect.poll(async () => (await clientOf('').query('SHOW AUDIT')).rows.some(isRefusal)).toBe(true);
  await page.getByRole('tab', { name: 'Audit log' }).click();
  await page.getByRole('button', { name: name }).first().click();
  await expect(page.getByRole('region', { name: `Audit log of ${name}` })).toContainText('FORBIDDEN');
  await expectAccessible(page);
  await screenshots(page, 'audit');

  await page.getByRole('tab', { name: 'Tokens' }).click();
  await page.getByRole('button', { name: `Delete ${name}` }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expect(token.query('COUNT')).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
});

test("a user is made with a password that is in no statement's text, and is told when removed", { tag: '@slow' }, async ({ page }) => {
  const password = "it's a long phrase";
  const server = await startServer(['serve', '--ephemeral', '--login']);
  try {
    const token = await server.adminToken();
    const admin = new Client(
      (path, init) => fetch(server.url + path, { ...init, headers: { ...init.headers, Authorization: `Bearer ${token}` } }),
      '',
    );
    await admin.query('CREATE BASE shop');
    const logIn = async () => {
      await page.getByRole('textbox', { name: 'User' }).fill('ann');
      await page.getByLabel('Password').fill(password);
      await page.getByLabel('Password').press('Enter');
    };
    await page.goto(`${server.url}/#/access/users?base=shop`);
    await page.getByRole('button', { name: 'Use a token' }).click();
    await page.getByLabel('Token').fill(token);
    await page.getByLabel('Token').press('Enter');
    await page.getByRole('button', { name: 'New user' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('ann');
    await page.getByLabel('Password').fill('short');
    await page.getByRole('checkbox', { name: /^read/ }).check();
    await page.getByRole('button', { name: 'Create' }).click();
    await expect(page.getByRole('dialog').getByRole('alert')).toContainText('8');
    await page.getByLabel('Password').fill(password);
    await expect(page.getByRole('dialog')).not.toContainText('long phrase');
    await page.getByRole('button', { name: 'Create' }).click();
    await expect(page.getByRole('row', { name: /^ann .*read on shop/ })).toBeVisible();

    await page.getByRole('button', { name: 'Log out' }).click();
    await logIn();
    await expect(page.getByRole('link', { name: 'Contacts', exact: true })).toBeVisible();
    await settled(page);
    await admin.query('DROP USER ann');
    await page.getByRole('link', { name: 'Contacts', exact: true }).dispatchEvent('click');
    await expect(page.getByRole('dialog')).toContainText('the user was removed');
    await logIn();
    await expect(page.getByRole('dialog').getByRole('alert')).toContainText('an administrator has removed the user');
  } finally {
    await server.stop();
  }
});

test('a token that only counts gets nothing of contacts, triggers, cluster and access', async ({ page }) => {
  await logInWithNewToken(page, 'access_counter', 'count ON demo');
  for (const place of ['Contacts', 'Triggers', 'Cluster', 'Access']) {
    await page.goto(`/#/${place.toLowerCase()}?base=demo`);
    await page.getByRole('heading', { name: place }).waitFor();
    await expect(page.getByRole('main')).toContainText('Your roles do not allow this page');
    await expect(page.getByRole('table')).toHaveCount(0);
  }
});
