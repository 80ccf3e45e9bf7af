// Somebody else changes a segment while it is edited.
import type { Page } from '@playwright/test';
import { records, type Client } from '../src/api';
import { builderLink } from './clicks';
import { createBase, expect, screenshots, settled, test } from './harness';

const inDialog = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
const side = (page: Page, name: string) => page.getByRole('dialog').getByRole('region', { name });
const save = (page: Page) => page.getByRole('button', { name: 'Save', exact: true }).click();
const stored = async (client: Client) => records(await client.query('SHOW SEGMENTS')).map(({ kind, condition }) => [kind, condition]);

/** Opens the segment s, and changes its 500 to 490. */
async function beginEdit(page: Page, base: string): Promise<Client> {
  const client = await createBase(base, "UPSERT CONTACT 'anna' SET ltv = 495, consent = FALSE", 'CREATE SEGMENT s AS ltv > 500');
  await page.goto(builderLink(base, 'saved/s'));
  await page.getByRole('textbox', { name: 'Value' }).fill('490');
  await expect(page).toHaveURL(/condition=[^&]*490/);
  return client;
}

test('a save overwrites no newer definition, unless the user has seen it and says so', async ({ page }) => {
  const client = await beginEdit(page, 'stale_replaced');
  await client.query('CREATE OR REPLACE LIVE SEGMENT s AS ltv > 500 AND consent');
  // The reloaded page gets the newer segment from the server, and the older edit from its address.
  await page.reload();
  await save(page);
  await expect(side(page, 'Stored now')).toContainText(/Live.*more than 500.*consent/i);
  await expect(side(page, 'Yours')).toContainText('more than 490');
  await screenshots(page, 'stale');
  await inDialog(page, 'Replace it with yours…').click();
  await expect(page.getByRole('dialog')).toContainText('1 enter');

  // Only the server can notice this one.
  await client.query('CREATE OR REPLACE LIVE SEGMENT s AS ltv > 600');
  await inDialog(page, 'Save').click();
  await expect(side(page, 'Stored now')).toContainText('more than 600');
  expect(await stored(client)).toEqual([['live', 'ltv > 600']]);

  await inDialog(page, 'Replace it with yours…').click();
  await inDialog(page, 'Save').click();
  await expect(page.getByText('Saved · Live')).toBeVisible();
  await expect.poll(() => stored(client)).toEqual([['live', 'ltv > 490']]);
});

test('a save brings no deleted segment back, and Delete shows one that was made anew', async ({ page }) => {
  const client = await beginEdit(page, 'stale_dropped');
  await client.query('DROP SEGMENT s');
  await save(page);
  await expect(page.getByRole('dialog')).toContainText('s has been deleted or renamed');
  await inDialog(page, 'Save yours as a new segment…').click();
  await settled(page);
  await client.query("CREATE STATIC SEGMENT s ('anna')");
  await inDialog(page, 'Save').click();
  await expect(page.getByRole('dialog')).toContainText('There is a segment s already');
  await inDialog(page, 'Cancel').click();

  await page.getByRole('button', { name: 'More', exact: true }).click();
  await page.getByRole('menuitem', { name: 'Delete' }).click();
  await expect(side(page, 'Stored now')).toContainText('A fixed list of contacts');
  expect(await stored(client)).toEqual([['static', null]]);
});
