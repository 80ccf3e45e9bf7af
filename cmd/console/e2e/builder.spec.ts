// The builder in the user's words. The numbers are counted here, from the same list that the base is made of.
import type { Page } from '@playwright/test';
import type { Client } from '../src/api';
import { builderLink, conditions, editor, shownCount } from './clicks';
import { createBase, expect, expectAccessible, screenshots, test } from './harness';

const people = Array.from({ length: 12 }, (_, i) => ({
  email: `p${i}@mail.example`,
  ltv: 100 * i,
  boughtDaysAgo: 20 * i + 5,
  birthdayInDays: 7 * i + 4,
}));
const countOf = (fits: (person: (typeof people)[number]) => boolean) => String(people.filter(fits).length);
const inDays = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString();
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const search = (page: Page) => page.getByRole('dialog').getByRole('combobox');

let client: Client;
test.beforeAll(async () => {
  client = await createBase(
    'builder_words',
    'CREATE ATTRIBUTE birthday DATE',
    ...people.flatMap(({ email, ltv, boughtDaysAgo, birthdayInDays }, i) => [
      `UPSERT CONTACT 'p${i}' SET email = '${email}', ltv = ${ltv}, birthday = '1992${inDays(birthdayInDays).slice(4, 10)}'`,
      `TRACK placed_order FOR 'p${i}' AT '${inDays(-boughtDaysAgo)}' (amount = ${ltv})`,
    ]),
    "ALTER ATTRIBUTE ltv WITH (display_name = 'Lifetime value')",
    'CREATE SEGMENT lifetime_fans AS ltv > 900',
  );
});

test('one search finds attributes, events, their totals and segments, and the sentence is English', async ({ page }) => {
  await page.goto(builderLink(client.base));
  const add = async (typed: string, offers: string[]) => {
    await button(page, 'Add condition').click();
    await search(page).fill(typed);
    await expect(page.getByRole('dialog').getByRole('option')).toHaveText(offers);
    await page.getByRole('dialog').getByRole('option').last().click();
  };
  await button(page, 'Add condition').click();
  await expectAccessible(page);
  await screenshots(page, 'add-condition');
  await page.keyboard.press('Escape');
  await add('revenue', ['Total Amount of Placed order']);
  await expect(page.getByRole('textbox', { name: 'Value' })).toBeFocused();
  await page.keyboard.type('300');
  await add('lifetime', ['Lifetime value', 'lifetime_fans', 'Not lifetime_fans']);
  await expect(shownCount(page)).toHaveText(countOf(({ ltv }) => ltv >= 300 && ltv <= 900));
  await expect(conditions(page).element).toContainText(/Contacts whose total Amount .* are not in .*lifetime_fans\./);
  await expect(editor(page).or(button(page, 'Statement'))).toHaveCount(0);
});

test('the shorter time may come first, and a birthday means its next return', { tag: '@slow' }, async ({ page }) => {
  await page.goto(builderLink(client.base));
  const row = await conditions(page).add('behaviour', 'placed_order');
  await row.set({ When: 'between … and … ago', Length: '90', End: '180' });
  await expect(shownCount(page)).toHaveText(countOf(({ boughtDaysAgo }) => boughtDaysAgo > 90 && boughtDaysAgo < 180));
  await row.press('Remove this condition');
  await conditions(page).add('attribute', 'birthday');
  await expect(shownCount(page)).toHaveText(countOf(({ birthdayInDays }) => birthdayInDays < 30));
});

test('a fault is said at its row, with a button where the builder can mend it', { tag: '@slow' }, async ({ page }) => {
  await page.goto(builderLink(client.base, 'new', 'ltv >= 0 AND birthday WITHIN NEXT 30d'));
  const note = (row: string) => page.getByRole('group', { name: row }).getByRole('note');
  await expect(note('Condition 2')).toBeVisible();
  await expect(note('Condition 1')).toHaveCount(0);
  await screenshots(page, 'remark');
  await button(page, 'Use its anniversary').click();
  await expect(shownCount(page)).toHaveText(countOf(({ birthdayInDays }) => birthdayInDays < 30));
  await expect(note('Condition 2')).toHaveCount(0);
});

test('pasted lines are values of their own', async ({ page, context }) => {
  await context.grantPermissions(['clipboard-write']);
  await page.goto(builderLink(client.base));
  await conditions(page).add('attribute', 'email');
  await button(page, 'Values: choose values').click();
  await page.evaluate(() =>
    navigator.clipboard.writeText('p1@mail.example\r\n p2@mail.example \n\np1@mail.example\nnobody@mail.example\n'),
  );
  await search(page).press('ControlOrMeta+v');
  await expect(page.getByRole('dialog')).toContainText('3 chosen');
  await search(page).fill('p3@mail.example, p4@mail.example');
  await button(page, 'Add as 2 values').click();
  await button(page, 'Done').click();
  await expect(shownCount(page)).toHaveText('4');
});

test('the reasons of a member say whether each part helps, also under an exclusion', { tag: '@slow' }, async ({ page }) => {
  await page.goto(builderLink(client.base, 'new', 'ltv = 100 AND NOT (ltv > 500 OR DID placed_order WITHIN 1d)'));
  await expect(shownCount(page)).toHaveText('1');
  await page.getByRole('button', { name: /^why/i }).click();
  const reason = page.getByRole('row', { name: 'Their Lifetime value is more than 500' });
  await expect(reason.locator('.badge')).toHaveText('no');
  await expect(reason.getByRole('img', { name: 'speaks for being in' })).toBeVisible();
  await expect(page.getByRole('img', { name: 'speaks against being in' })).toHaveCount(0);
  await screenshots(page, 'why');
});
