import type { Page } from '@playwright/test';
import { textOf } from '../src/api';
import { formatNumber } from '../src/ui/format';
import { clientOf, createBase, expect, expectAccessible, logInWithNewToken, screenshots, test } from './harness';
import { choose, hostileName, hostileNameShown } from './reading';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });

test('attributes and events have the distributions of the server', async ({ page }) => {
  const count = async (statement: string) => formatNumber(textOf((await clientOf('demo').query(statement)).rows[0]?.[0]));
  const shown = (label: string) =>
    page
      .getByRole('row')
      .filter({ has: page.getByRole('rowheader', { name: label, exact: true }) })
      .getByRole('cell');
  await page.goto('/#/data?base=demo');
  await expect(shown('DE')).toContainText(await count("COUNT country = 'DE'"));
  await expectAccessible(page);
  await screenshots(page, 'attributes');
  await page.getByRole('link', { name: 'tags' }).click();
  await expect(shown('likes_coats')).toContainText(await count("COUNT tags HAS 'likes_coats'"));
  await page.getByRole('link', { name: 'birthday' }).click();
  await expect(shown('1980s')).toContainText(await count('COUNT year(birthday) BETWEEN 1980 AND 1989'));
  await page.getByRole('tab', { name: 'Events' }).click();
  await choose(page, 'Type of event', 'Purchase');
  await page.getByRole('link', { name: 'items' }).click();
  await expect(shown('2')).toContainText(await count('SELECT count(*) FROM purchase WHERE items = 2'));
  await screenshots(page, 'events');
});

test('each number of a distribution leads to as many contacts', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase(
    'data_links',
    ...['word TEXT', 'yes BOOL', 'few INT', 'money DECIMAL(2)', 'born DATE', 'seen TIMESTAMP', 'tags SET'].map(
      (one) => `CREATE ATTRIBUTE ${one}`,
    ),
    "UPSERT CONTACT 'a' SET word = 'it''s', yes = TRUE, few = 1, money = -0.5, born = '1961-03-01', seen = '2026-01-31T23:30:00Z', tags = ('x', 'y')",
    "UPSERT CONTACT 'b' SET word = 'it''s', yes = FALSE, few = 3, money = 99.9, born = '2001-03-01', seen = '2026-05-01T00:00:00Z', tags = tags + 'x'",
    "UPSERT CONTACT 'c'",
  );
  for (const name of ['Word', 'Yes', 'Few', 'Money', 'Born', 'Seen', 'Tags']) {
    await page.goto(`/#/data/attributes/${name.toLowerCase()}?base=data_links`);
    const links = page.getByRole('table', { name: `Values of ${name}` }).getByRole('link');
    await expect(links.nth(1)).toBeVisible();
    for (const [address, shown] of await links.evaluateAll((all) => all.map((link) => [link.getAttribute('href'), link.textContent]))) {
      const condition = new URLSearchParams(address?.split('?')[1]).get('condition');
      expect((await base.query(`COUNT ${condition}`)).rows, `${condition}`).toEqual([[shown]]);
    }
  }
});

test('an attribute and a type of event get a display name', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('data_names', "UPSERT CONTACT 'a' SET ltv = 5", 'CREATE EVENT bought (net INT)');
  await page.goto('/#/data/attributes/ltv?base=data_names');
  await button(page, 'Edit').click();
  await field(page, 'Display name').fill(hostileName);
  await expectAccessible(page);
  await screenshots(page, 'attribute-form');
  await button(page, 'Save').click();
  await expect(page.getByRole('main')).toContainText(hostileNameShown);
  await expect.poll(async () => (await base.schema()).attributes).toMatchObject([{ display_name: hostileName }]);

  await page.getByRole('tab', { name: 'Events' }).click();
  await button(page, 'Edit this type').click();
  await field(page, 'Display name').fill('Order placed');
  await button(page, 'Save').click();
  await expect(page.getByRole('button', { name: 'Order placed Type of event' })).toBeVisible();

  await logInWithNewToken(page, 'data_reader', 'read, count ON data_names');
  await page.goto('/#/data/attributes/ltv?base=data_names');
  await page.reload();
  await expect(page.getByRole('main')).toContainText(hostileNameShown);
  await expect(page.getByRole('button', { name: /^(Edit|Delete…|New attribute)$/ })).toHaveCount(0);
});

test('a computed attribute is made of events, and changed', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase(
    'data_computed',
    'CREATE EVENT bought (net INT)',
    "TRACK bought FOR 'a' (net = 7)",
    "TRACK bought FOR 'a' (net = 30)",
  );
  const values = async () => (await base.query('SELECT total_spent FROM contacts')).rows;
  await page.goto('/#/data/attributes?base=data_computed');
  await button(page, 'New computed attribute').click();
  await field(page, 'Name').fill('Total spent');
  await choose(page, 'For each contact', 'the total of …');
  await choose(page, 'Property', 'Net');
  await expect(page.getByRole('table', { name: 'Examples' })).toContainText('37');
  await expectAccessible(page);
  await screenshots(page, 'computed-form');
  await button(page, 'Create').click();
  await button(page, 'Change the calculation').click();
  await expect.poll(values).toEqual([['37']]);
  await choose(page, 'For each contact', 'the highest …');
  await button(page, 'Save').click();
  await expect.poll(values).toEqual([['30']]);
});
