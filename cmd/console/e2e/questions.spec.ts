// Paths, new against returning, stickiness, and the menu that leads to such questions.
import type { Page } from '@playwright/test';
import { clientOf, createBase, dropIfThere, expect, expectAccessible, screenshots, settled, test } from './harness';
import { expectLinksToCount, insightLink, pick } from './insights';
import { expectSoon } from './mailing';
import { cellsOf } from './reading';

const slow = { tag: '@slow' };
const march = { period: 'custom', from: '2026-03-01', to: '2026-03-10' };

test.afterEach(() => dropIfThere('BASE questions'));

const at = (day: number, minute = 0) => new Date(Date.UTC(2026, 2, day, 12, minute)).toISOString();

function waysOf(page: Page, title: string): Promise<string[]> {
  return page
    .getByRole('group', { name: title })
    .getByRole('listitem')
    .evaluateAll((items) => items.map((item) => `${item.children[0]?.textContent} ${item.querySelector('a')?.textContent}`));
}

test('each contact has one path, forwards and backwards, by kinds or by a property', slow, async ({ page }) => {
  const client = await createBase('questions', 'CREATE EVENT view (page TEXT)', 'CREATE EVENT cart', 'CREATE EVENT purchase');
  const journeys = {
    a: ['home', "men's", 'cart', 'purchase'],
    b: ['home', 'cart', 'cart', 'sale'],
    c: ['home', "men's", 'cart'],
    d: ['sale', 'purchase'],
    e: ['home'],
    f: ['cart', 'purchase'],
  };
  for (const [contact, steps] of Object.entries(journeys)) {
    for (const [i, step] of steps.entries()) {
      const isView = step !== 'cart' && step !== 'purchase';
      await client.post(client.basePath('events', isView ? 'view' : step), [{ contact, time: at(2, i), ...(isView && { page: step }) }]);
    }
  }
  await client.post(client.basePath('events', 'cart'), [{ contact: 'e', time: at(20) }]);
  await page.goto(insightLink('questions', 'paths', march));
  await expectSoon(() => waysOf(page, '1. After View'), ['Cart 3', 'Purchase 1', 'Nothing more 1']);
  expect(await waysOf(page, '2. After Cart')).toEqual(['Purchase 1', 'View 1', 'Nothing more 1']);
  await expectLinksToCount(page, client, 7);
  await expectAccessible(page);
  await page.getByRole('group', { name: '1. After View' }).getByRole('button', { name: 'Purchase' }).click();
  await expectSoon(() => waysOf(page, '2. After Purchase'), ['Nothing more 1']);
  await pick(page, 'Steps are', 'View by Page');
  await expectSoon(() => waysOf(page, '1. After View'), ["men's 2", 'sale 1', 'Nothing more 2']);
  await page.goto(insightLink('questions', 'paths', { ...march, event: 'purchase', direction: 'before' }));
  await expectSoon(() => waysOf(page, '1. Before Purchase'), ['Cart 2', 'View 1']);
  expect(await waysOf(page, '2. Before Cart')).toEqual(['View 1', 'Nothing before 1']);
});

test('revenue is parted into first and later purchases, and the stickiness is that of the days', slow, async ({ page }) => {
  const client = await createBase('questions', 'CREATE EVENT purchase (amount INT)');
  const purchases = [
    ['old', -20, 1],
    ['old', 2, 20],
    ['twice', 3, 300],
    ['twice', 5, 4000],
    ['once', 3, 50_000],
  ] as const;
  await client.post(
    client.basePath('events', 'purchase'),
    purchases.map(([contact, day, amount]) => ({ contact, time: at(day), amount })),
  );
  await page.goto(insightLink('questions', 'trend', { ...march, measure: 'sum', grain: 'all' }));
  await pick(page, 'Split by', 'New or returning');
  await expectSoon(
    () => cellsOf(page, 'Totals'),
    [
      ['All together', '', '54,320', '3'],
      ['New: their first time', '', '50,300', '2'],
      ['Returning', '', '4,020', '2'],
    ],
  );
  await expectLinksToCount(page, client, 3);
  await page.goto(insightLink('questions', 'frequency', { ...march, unit: 'day' }));
  await expect(page.locator('.conclusion')).toContainText(/on 1\.33 of 10 days on average\. So 13\s%.*the stickiness\.$/);
});

test('a funnel tells the time to convert, and leaves out attempts with an event between', slow, async ({ page }) => {
  const client = await createBase('questions', 'CREATE EVENT cart', 'CREATE EVENT purchase', 'CREATE EVENT coupon');
  const minutes = {
    cart: { fast: [0], again: [0, 100], slow: [0], late: [0], never: [0] },
    purchase: { fast: [10], again: [120], slow: [200], late: [8 * 1440] },
    coupon: { slow: [50], again: [50] },
  };
  for (const [type, ofContacts] of Object.entries(minutes)) {
    const rows = Object.entries(ofContacts).flatMap(([contact, all]) => all.map((minute) => ({ contact, time: at(1, minute) })));
    await client.post(client.basePath('events', type), rows);
  }
  const times = async () => (await cellsOf(page, 'Time to convert')).map((cells) => cells[2]);
  await page.goto(insightLink('questions', 'funnel', march));
  await pick(page, 'Show', 'the steps and the time to convert');
  await expectSoon(times, ['1', '1', '0', '1']);
  await expect(page.locator('.insight .notice')).toHaveCount(0);
  await expectAccessible(page);
  await screenshots(page, 'time-to-convert');
  await pick(page, 'In between', 'with no Coupon between');
  await expectSoon(times, ['1', '1']);
  await expect(page.locator('.conclusion')).toContainText('2 of 5 contacts');
  await expectLinksToCount(page, client, 5);
});

test('each common question opens an insight that answers it', slow, async ({ page }) => {
  const titles = {
    'Revenue by month': 'Purchase: total of Amount by month',
    'Average order value': 'Purchase: average of Amount per Order id by month',
    'New and returning buyers': 'split by new or returning',
    'Repeat purchase rate': 'How often contacts did Purchase',
    'Top products': 'Order line: total of Amount in total, split by product',
    'Revenue by channel': 'split by source of the contact',
    'Daily active users': 'Visit: number of contacts by day',
    'Weekly active users': 'Visit: number of contacts by week',
    'Monthly active users': 'Visit: number of contacts by month',
    Stickiness: 'How often contacts did Visit',
    'Conversion and time to convert': 'From Visit to Purchase',
    'What people do next': 'What contacts did after Visit',
  };
  await page.goto(insightLink('demo', 'trend'));
  for (const [question, title] of Object.entries(titles)) {
    await page.getByRole('button', { name: 'Common questions' }).click();
    await page.getByRole('menuitem', { name: question }).click();
    await expect(page.locator('.insight h2')).toContainText(title, { ignoreCase: true });
    await settled(page);
    await expect(page.locator('.conclusion')).toBeVisible();
    await expect(page.locator('.insight .notice')).toHaveCount(0);
  }
  await expectLinksToCount(page, clientOf('demo'), 10);
  await screenshots(page, 'paths');
});

test('paths ask little and leave out what was done to a contact, and frequency opens without a hint', async ({ page }) => {
  const lengths: number[] = [];
  page.on('request', (request) => lengths.push(request.postData()?.length ?? 0));
  await page.goto(insightLink('demo', 'paths'));
  await expect(page.getByRole('group', { name: /^3\. After/ })).toBeVisible();
  await expect(page.locator('.paths')).not.toContainText(/Sent|Held out|Campaign plan/);
  expect(Math.max(...lengths)).toBeLessThan(5000);
  await page.goto(insightLink('demo', 'frequency'));
  await expect(page.getByRole('table', { name: 'Frequency' })).toBeVisible();
  await expect(page.locator('.insight .notice')).toHaveCount(0);
});
