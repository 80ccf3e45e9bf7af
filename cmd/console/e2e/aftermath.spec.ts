// The pages of data, insights, segments and contacts after a merge, an erasure and a restore, on little memory, and with masks.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Page } from '@playwright/test';
import { program, type Running } from '../scripts/muster.js';
import { clientOf, expect, screenshots, settled, test } from './harness';
import { cellsOf } from './reading';
import { startServer } from './server';

const shop = [
  'CREATE ATTRIBUTE email TEXT PERSONAL',
  'CREATE ATTRIBUTE income INT PERSONAL',
  'CREATE EVENT purchase (amount DECIMAL(2), product TEXT)',
  ...['ann', 'twin', 'bob', 'gone'].flatMap((id, i) => [
    `UPSERT CONTACT '${id}' SET email = '${id}@secret.example', income = 77770 + ${i}, country = 'NO', tags = set('${id[0]}')`,
    `TRACK visit FOR '${id}' AT now() - 2h`,
    `TRACK purchase FOR '${id}' AT now() - 1h (amount = ${10 ** i}, product = 'tea')`,
  ]),
  "CREATE STATIC SEGMENT listed ('twin', 'gone')",
  'CREATE LIVE SEGMENT buyers AS DID purchase',
  'CREATE SEGMENT rich AS income > 77770',
  'CREATE ATTRIBUTE doubled AS 2 * income',
  'CREATE SOURCE shop WEBHOOK INTO sale (contact BY email = email) WITH (preset = shopify, unmatched = create)',
  "MERGE CONTACT 'twin' INTO 'ann'",
  "DELETE CONTACT 'gone' NOW SUPPRESS (email)",
];

const insights = ['trend', 'funnel', 'cohorts', 'lifecycle', 'frequency', 'heatmap', 'experiment', 'together', 'saved'];
const places = [
  ...insights.map((insight) => `insights/${insight}?`),
  ...['', '/templates', '/from-list', '/saved/listed', '/saved/buyers', '/saved/rich'].map((path) => `segments${path}?`),
  ...['members', 'compare', 'versions'].map((view) => `segments/saved/buyers?view=${view}&`),
  ...['contacts', 'contacts/ann', 'data', 'data/attributes/doubled', 'data/events', 'data/sources', 'data/load'].map((path) => `${path}?`),
];

let server: Running;
const muster = (...args: string[]) => promisify(execFile)(program, args);

async function open(page: Page, place: string): Promise<void> {
  await page.goto('about:blank');
  await page.goto(`${server.url}/#/${place}base=shop`);
  await settled(page);
}

/** Opens each place, and returns the errors that they show, and the places with something that they must not have. */
async function faultsOf(page: Page, forbidden: RegExp): Promise<string[]> {
  const faults: string[] = [];
  for (const place of places) {
    await open(page, place);
    const alerts = await page.getByRole('alert').allTextContents();
    const found = forbidden.exec(await page.getByRole('main').innerText()) ?? [];
    faults.push(...[...alerts, ...found].map((fault) => `${place} ${fault}`));
  }
  return faults;
}

// eslint-disable-next-line no-empty-pattern -- Playwright reads the fixtures from the pattern
test.beforeAll(async ({}, info) => {
  const [data, backups, restored] = [info.outputPath('data'), info.outputPath('backups'), info.outputPath('restored')];
  const first = await startServer(['serve', '--data', data]);
  try {
    await clientOf('', first.url).query('CREATE BASE shop');
    for (const statement of shop) await clientOf('shop', first.url).query(statement);
    await muster('admin', 'backup', '--url', first.url, '--to', backups);
  } finally {
    await first.stop();
  }
  await muster('admin', 'backup', 'restore', '--from', backups, '--data', restored);
  server = await startServer(['serve', '--data', restored, '--memory', '256']);
});

test.afterAll(() => server.stop());

test('a merged contact counts once with all it had, and an erased one nowhere', { tag: '@slow' }, async ({ page }) => {
  expect(await faultsOf(page, /gone@|\bNaN\b|\bundefined\b/)).toEqual([]);
  await open(page, 'insights/trend?measure=sum+amount&event=purchase&grain=all&');
  expect(await cellsOf(page, 'Totals')).toEqual([['All together', '111.00', '2']]);
  await open(page, 'segments/saved/listed?');
  expect((await cellsOf(page, 'Members')).map(([name]) => name)).toEqual(['ann@secret.example']);
  await open(page, 'contacts/twin?');
  await screenshots(page, 'merged');
  await expect(page.getByRole('main')).toContainText('may have been merged');

  await open(page, 'data/load?');
  const buffer = Buffer.from('email,country\ngone@secret.example,SE\nann@secret.example,SE\n');
  await page.locator('input[type=file]').setInputFiles({ name: 'old.csv', mimeType: 'text/csv', buffer });
  await page.getByRole('radio', { name: 'None, or I do not know' }).check();
  await page.getByRole('button', { name: 'Load 1 row, leave out 1' }).click();
  await expect(page.getByText('1 row loaded')).toBeVisible();
  expect((await clientOf('shop', server.url).query('SELECT id FROM contacts ORDER BY id')).rows).toEqual([['ann'], ['bob']]);
});

test('a login without personal gets every page without an error or a personal value', { tag: '@slow' }, async ({ page }) => {
  const { message = '' } = await clientOf('', server.url).query('CREATE TOKEN masked ROLES read, define, ingest, export ON shop');
  await page.addInitScript(
    (token) => location.host && sessionStorage.setItem('muster.bearer', token),
    /mst_[\w-]+/.exec(message)?.[0] ?? '',
  );
  expect(await faultsOf(page, /secret\.example|77,?77\d|155,?54\d/)).toEqual([]);

  // Addresses that it may not look up must not become ids, and so second contacts, without a word.
  await open(page, 'data/load?');
  const buffer = Buffer.from('email,country\nann@secret.example,SE\n');
  await page.locator('input[type=file]').setInputFiles({ name: 'out.csv', mimeType: 'text/csv', buffer });
  await expect(page.getByText('Which column names the contact?')).toBeVisible();
});
