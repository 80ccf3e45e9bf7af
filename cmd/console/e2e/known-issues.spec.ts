// The console's open faults. Each title has an entry in docs/explanation/known-issues.md.
import type { Page } from '@playwright/test';
import { builderLink, shownCount } from './clicks';
import { createBase, dropIfThere, expect, settled } from './harness';
import { button, expectSoon, mailChannel, people, pickFile, test, type Receiver } from './mailing';

const base = 'known_issues';
const sendGrid = 'CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)';

test.afterEach(() => dropIfThere(`BASE ${base}`));

function expectKnownIssue(got: unknown, { right, today }: { right: unknown; today: unknown }): void {
  expect(got, 'the answer is now right: make this an ordinary test, and remove its entry from known-issues.md').not.toEqual(right);
  expect(got).toEqual(today);
}

/** Ann clicks with images turned off, so no open is reported. Ben does nothing. */
async function showWhoDidNotOpen(page: Page, receiver: Receiver): Promise<void> {
  const campaign = ['CREATE CAMPAIGN sale FOR TRUE WITH (channel = mail)', 'SEND CAMPAIGN sale'];
  const client = await createBase(base, ...people('ann', 'ben'), mailChannel(receiver.url), sendGrid, ...campaign);
  await expectSoon(async () => Number((await client.query('COUNT DID sent')).rows[0]?.[0]), 2);
  await client.query("TRACK mail FOR 'ann' (kind = 'clicked', campaign = 'sale', machine = FALSE)");
  await page.goto(`/#/campaigns/report/sale?base=${base}`);
  await page.getByRole('link', { name: 'Did not open' }).click();
  await expect(shownCount(page)).toHaveText(/^\d+$/);
  await settled(page);
}

test('known issue: who clicked did not open', async ({ page, receiver }) => {
  await showWhoDidNotOpen(page, receiver);
  expectKnownIssue(await shownCount(page).innerText(), { right: '1', today: '2' });
});

test('known issue: a follow-up is one long sentence', async ({ page, receiver }) => {
  await showWhoDidNotOpen(page, receiver);
  const sentences = (await page.getByRole('main').innerText()).split(/\n|\. /);
  const mostWords = Math.max(...sentences.map((sentence) => sentence.split(' ').length));
  expectKnownIssue({ isShort: mostWords <= 50 }, { right: { isShort: true }, today: { isShort: false } });
});

test('known issue: the builder finds no clicks', async ({ page }) => {
  await createBase(base, sendGrid, "TRACK mail FOR 'ann' (kind = 'clicked', machine = FALSE)");
  await page.goto(builderLink(base));
  await page.getByRole('button', { name: 'Add condition' }).click();
  const list = page.getByRole('dialog');
  await expect(list.getByRole('option', { name: /^mail/i }).first()).toBeVisible();
  await list.locator('input').fill('click');
  await settled(page);
  const findsClicks = (await list.getByRole('group').getByRole('option', { name: /click/i }).count()) > 0;
  expectKnownIssue(findsClicks, { right: true, today: false });
});

test('known issue: a suppression list has no kind or date', async ({ page }) => {
  await createBase(base, ...people('ann'), mailChannel());
  await page.goto(`/#/data/load?base=${base}`);
  await pickFile(page, 'Email Address,At\nann@mail.example,2020-01-01\n', 'Unsubscribes.csv');
  await button(page, 'Unsubscribe them all').click();
  await expect(page.getByText('Column with the address')).toBeVisible();
  const form = await page.getByRole('main').innerText();
  const asks = { kind: /bounce/i.test(form), date: /\bdate\b/i.test(form) };
  expectKnownIssue(asks, { right: { kind: true, date: true }, today: { kind: false, date: false } });
});
