// Who may be mailed shows in the builder, in an export and on a contact's page.
import { readFile } from 'node:fs/promises';
import type { Locator, Page } from '@playwright/test';
import { createBase, createBaseInZone, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, mailChannel, people, region, test } from './mailing';
import { choose, retype } from './reading';

test.afterEach(() => dropIfThere('BASE reach'));

async function downloaded(page: Page, by: Locator): Promise<string> {
  const [file] = await Promise.all([page.waitForEvent('download'), by.click()]);
  return readFile(await file.path(), 'utf8');
}

test('the builder and the export tell subscribers from those who have left', async ({ page }) => {
  await createBase('reach', ...people('a', 'b'), mailChannel(), "UNSUBSCRIBE CONTACT 'b'");
  await page.goto('/#/segments/new?base=reach');
  await button(page, 'Export').click();
  await expect(page.getByRole('checkbox', { name: 'Reachable by mail' })).toBeChecked();
  await expectAccessible(page);
  await screenshots(page, 'export-reach');
  const all = await downloaded(page, button(page, 'Download'));
  expect(all).toContain('Reachable by mail');
  expect(all).toMatch(/^a,.*,true\r$/m);
  expect(all).toMatch(/^b,.*,false\r$/m);
  await button(page, 'Export').click();
  await choose(page, 'Contacts', 'Only those who are reachable by mail');
  await expect(page.getByRole('dialog')).toContainText('the reachable members: 1 contact');
  expect(await downloaded(page, button(page, 'Download'))).not.toContain('b@mail.example');

  await button(page, 'Add condition').click();
  const reachable = page.getByRole('option', { name: /^Reachable by mail/ });
  for (const word of ['consent', 'subscri', 'reach']) {
    await page.getByRole('dialog').locator('input').fill(word);
    await expect(reachable).toBeVisible();
  }
  await reachable.click();
  const members = page.getByRole('table', { name: 'Members', exact: true });
  await expect(members).not.toContainText('b@mail.example');
  await expect(members).toContainText('a@mail.example');
  await page.reload();
  await screenshots(page, 'builder-reach');
  await page.getByLabel('Reachable or not').selectOption({ label: 'is not reachable by' });
  await expect(members).toContainText('b@mail.example');
  await expect(members).not.toContainText('a@mail.example');
});

test('a file for programs is in UTC, and in local time if asked', async ({ page }) => {
  await createBaseInZone('Europe/Berlin', 'reach', "UPSERT CONTACT 'a' SET seen = TIMESTAMP '2026-01-01 00:00'");
  await page.goto('/#/segments/new?base=reach');
  for (const [isLocal, time] of [
    [false, '2025-12-31T23:00:00Z'],
    [true, '2026-01-01T00:00:00+01:00'],
  ] as const) {
    await button(page, 'Export').click();
    await choose(page, 'Format', 'CSV for programs');
    await page.getByRole('checkbox', { name: 'Write times in Europe/Berlin, instead of UTC' }).setChecked(isLocal);
    expect(await downloaded(page, button(page, 'Download'))).toContain(time);
  }
  await page.goto('/#/query?base=reach');
  await retype(field(page, 'Statement'), 'SELECT seen FROM contacts');
  await field(page, 'Statement').press('Control+Enter');
  await button(page, 'Download').click();
  expect(await downloaded(page, page.getByRole('menuitem', { name: 'CSV in local time' }))).toContain('2026-01-01T00:00:00+01:00');
});

test('Subscribe asks before it starts a welcome flow, and a bounce is called one', async ({ page, receiver }) => {
  await createBase(
    'reach',
    ...people('quiet', 'welcomed'),
    mailChannel(receiver.url),
    "UNSUBSCRIBE CONTACTS WHERE (TRUE) REASON 'bounced'",
    'CREATE LIVE SEGMENT subscribers AS REACHABLE BY mail',
    'CREATE TRIGGER welcome ON SEGMENT subscribers ENTERED WITH (channel = mail)',
  );
  for (const [contact, answer] of [
    ['quiet', /^Do not send/],
    ['welcomed', /^Send/],
  ] as const) {
    await page.goto(`/#/contacts/${contact}?base=reach`);
    await expect(region(page, 'Consent')).toContainText('Bounced');
    await button(page, 'Subscribe: mail').click();
    await expect(page.getByRole('dialog')).toContainText('This contact may be sent to welcome');
    await expect(button(page, 'Subscribe')).toBeDisabled();
    await page.getByRole('radio', { name: answer }).check();
    await screenshots(page, 'subscribe');
    await button(page, 'Subscribe').click();
    await expect(region(page, 'Consent')).toContainText('Reachable');
  }
  await expectSoon(receiver.contacts, ['welcomed']);
});

test('a draft is sent as a test', async ({ page, receiver }) => {
  await createBase(
    'reach',
    ...people('a'),
    mailChannel(receiver.url),
    'CREATE CAMPAIGN sale FOR TRUE WITH (channel = mail, fields = (email))',
  );
  await page.goto('/#/campaigns/report/sale?base=reach');
  await button(page, 'Send a test…').click();
  await field(page, 'With the data of (id or email address)').fill('a@mail.example');
  await expect(page.getByRole('group', { name: 'Request' })).toContainText('a@mail.example');
  await button(page, 'Send the test').click();
  await expect(page.getByRole('dialog')).toContainText('The receiver accepted it');
  expect(receiver.accepted.map(({ contact, test }) => [contact, test])).toEqual([['a', true]]);
});
