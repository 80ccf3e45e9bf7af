import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { quoteName, quoteText } from '../src/api/quote';
import { clientOf, createBase, expect, expectAccessible, hostile, logInWithNewToken, screenshots, test } from './harness';
import { cellsOf, hostileName, hostileNameShown, hostileShown, retype } from './reading';

let client: Client;

test.beforeAll(async () => {
  client = await createBase(
    'querying',
    'CREATE ATTRIBUTE big INT',
    'CREATE ATTRIBUTE price DECIMAL(2)',
    'CREATE ATTRIBUTE email TEXT PERSONAL',
    `UPSERT CONTACT 'a' SET big = 9007199254740993, price = 1234567890123456.10, ${quoteName(hostileName)} = ${quoteText(hostile)}`,
    `UPSERT CONTACT 'b' SET country = '=1+1', email = 'b@example.com'`,
    `CREATE LIVE SEGMENT poles AS country = 'PL'`,
  );
});

const editor = (page: Page) => page.getByRole('textbox', { name: 'Statement' });
const linkTo = (base: string, q: string) => `/#/query?${new URLSearchParams({ base, q }).toString()}`;

async function run(page: Page, statement: string): Promise<void> {
  await retype(editor(page), statement);
  await editor(page).press('Control+Enter');
}

test('the editor completes, and marks the very word of an error behind wide characters', async ({ page }) => {
  await page.goto('/#/query?base=demo');
  await retype(editor(page), "COUNT city <> 'Łódź 😀' AND loya");
  await editor(page).press('Control+Space');
  // The list that typing has opened stays in sight, and takes no click, until the new one has come.
  const list = page.locator('.cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)');
  await list.getByRole('option', { name: /^loyalty/ }).click();
  await expect(editor(page)).toHaveText("COUNT city <> 'Łódź 😀' AND loyalty");

  await retype(editor(page), "COUNT city <> 'Łódź 😀' AND contry = 'PL'");
  await expect(page.getByRole('status', { name: 'Errors and warnings' })).toContainText('Did you mean country?');
  await expect(page.locator('.cm-lintRange-error')).toHaveText('contry');
  await screenshots(page, 'query-error');

  const statement = "COUNT city <> 'Łódź 😀' AND country = 'PL'";
  await run(page, statement);
  await expect.poll(() => cellsOf(page, 'Answer')).toEqual((await clientOf('demo').query(statement)).rows);
});

test('large integers, decimals and markup stay as they are in table, chart and download', async ({ page }) => {
  await page.goto(linkTo('querying', `SELECT ${quoteName(hostileName)}, big, price FROM contacts WHERE id = 'a'`));
  await expect.poll(() => cellsOf(page, 'Answer')).toEqual([[hostileShown, '9,007,199,254,740,993', '1,234,567,890,123,456.10']]);
  await expect(page.getByRole('columnheader', { name: hostileNameShown })).toBeVisible();
  await expectAccessible(page);
  await page.getByRole('tab', { name: 'Chart' }).click();
  await expect.poll(() => cellsOf(page, 'price')).toEqual([[hostileShown, '', '1,234,567,890,123,456.10']]);

  await run(page, 'SELECT country, big, price FROM contacts ORDER BY id');
  await page.getByRole('columnheader', { name: 'country' }).waitFor();
  const downloaded = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download' }).click();
  await page.getByRole('menuitem', { name: /^CSV for spreadsheets/ }).click();
  const file = await readFile(await (await downloaded).path(), 'utf8');
  expect(file).toMatch(/9007199254740993\W+1234567890123456\.10/);
  expect(file).toContain('"=""=1+1"""');
});

test('times are drawn as lines', { tag: '@slow' }, async ({ page }) => {
  const statement = "SELECT date_trunc('month', time) AS month, count(*) AS orders FROM purchase GROUP BY 1 ORDER BY 1";
  await page.goto(linkTo('demo', statement));
  await page.getByRole('tab', { name: 'Chart' }).click();
  await expect.poll(() => cellsOf(page, 'orders')).toEqual((await clientOf('demo').query(statement)).rows);
  await expect(page.locator('canvas')).toBeVisible();
  await screenshots(page, 'query-chart');
});

test('a download does not run a write again', async ({ page }) => {
  await client.query("UPSERT CONTACT 'scored' SET score = -20");
  await page.goto('/#/query?base=querying');
  await run(page, "UPDATE contacts SET score = score + 10 WHERE id = 'scored' RETURNING id, score");
  const files: string[] = [];
  for (const name of [/^CSV for spreadsheets/, /^JSON/]) {
    await page.getByRole('button', { name: 'Download', exact: true }).click();
    const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name }).click()]);
    files.push(await readFile(await file.path(), 'utf8'));
  }
  expect(files).toEqual(['\ufeffid,score\r\nscored,-10\r\n', expect.stringContaining('"rows":[["scored",-10]]')]);
  await page.reload();
  await expect(editor(page)).toContainText('UPDATE contacts');
  expect((await client.query("SELECT score FROM contacts WHERE id = 'scored'")).rows).toEqual([['-10']]);
  await page.setViewportSize({ width: 390, height: 800 });
  expect((await editor(page).boundingBox())?.width).toBeGreaterThan(250);
});

test('a chart has every day, bars below zero, and names for years and for no value', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('charted', 'CREATE EVENT sale (amount INT, shop TEXT)');
  await base.query("TRACK sale FOR 'a' AT '2026-03-03' (amount = 30, shop = 'north')");
  await base.query("TRACK sale FOR 'a' AT '2026-03-06' (amount = -10)");
  const chart = async (groups: string) => {
    await page.goto(linkTo('charted', `SELECT ${groups}, sum(amount) AS total FROM sale GROUP BY ALL ORDER BY total`));
    await page.reload();
    await page.getByRole('tab', { name: 'Chart' }).click();
  };
  await chart("date_trunc('day', time)");
  await expect.poll(async () => (await cellsOf(page, 'total')).map(([, total]) => total)).toEqual(['30', '–', '–', '-10']);
  await screenshots(page, 'query-days');
  await chart('year(time), shop');
  await expect.poll(async () => (await cellsOf(page, 'total')).map(([label]) => label)).toEqual(['2026 · No value', '2026 · north']);
  const [below, above] = await Promise.all([0, 1].map((i) => page.locator('.bars .fill').nth(i).boundingBox()));
  expect((below?.x ?? 0) + (below?.width ?? 0)).toBeCloseTo(above?.x ?? NaN, 0);
  expect((above?.width ?? 0) / (below?.width ?? 0)).toBeCloseTo(3, 1);
  await screenshots(page, 'query-bars');
});

test('a link does not run a statement that changes something', async ({ page }) => {
  await client.query("UPSERT CONTACT 'linked'");
  await page.goto(linkTo('querying', "/* SELECT */ DELETE CONTACT 'linked'"));
  await expect(page.getByText('came with a link and has not run')).toBeVisible();
  expect((await client.query("COUNT id = 'linked'")).rows).toEqual([['1']]);
  await page.getByRole('button', { name: 'Run' }).click();
  await expect.poll(async () => (await client.query("COUNT id = 'linked'")).rows).toEqual([['0']]);
});

test('the history outlasts the page, and neither it nor a link gets a password', async ({ page }) => {
  await page.goto('/#/query?base=querying');
  await run(page, 'COUNT big > 0');
  await page.getByRole('table', { name: 'Answer' }).waitFor();
  await expect(page.getByRole('button', { name: 'Copy link' })).toBeVisible();
  await run(page, "ALTER USER nobody PASSWORD 'a long phrase'");
  await expect(page.getByRole('alert')).toContainText('nobody');
  await expect(page.getByRole('button', { name: 'Copy link' })).toBeHidden();
  await page.reload();
  const history = page.getByRole('region', { name: 'History' }).getByRole('listitem');
  await expect(history).toHaveText(['COUNT big > 0']);
  await history.getByRole('button').click();
  await expect(editor(page)).toHaveText('COUNT big > 0');
});

test('Cancel ends the statement on the server', async ({ page }) => {
  const watches = async () => (await client.query('SHOW QUERIES')).rows.filter((row) => row.includes('WATCH SEGMENT poles')).length;
  await page.goto('/#/query?base=querying');
  await run(page, 'WATCH SEGMENT poles');
  await page.getByRole('table', { name: 'Transitions' }).waitFor();
  await client.query("UPSERT CONTACT 'pole' SET country = 'PL'");
  await expect(page.getByRole('row', { name: 'poles pole entered' })).toBeVisible();
  expect(await watches()).toBe(1);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await expect(page.getByText('Cancelled.')).toBeVisible();
  await expect.poll(watches).toBe(0);
});

test('a token that only counts is refused rows', async ({ page }) => {
  await logInWithNewToken(page, 'query_counter', 'count ON querying');
  await page.goto(linkTo('querying', 'COUNT big > 0'));
  await expect.poll(() => cellsOf(page, 'Answer')).toEqual([['1']]);
  await run(page, 'SELECT * FROM contacts');
  await expect(page.getByText('Your roles do not allow this.')).toBeVisible();
  await expect(page.getByRole('table')).toHaveCount(0);
});
