// From an empty server to mails at a receiver. Nothing but the browser talks to the server.
import type { Page } from '@playwright/test';
import { formatNumber } from '../src/ui/format';
import { conditions } from './clicks';
import { expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, region, test as plainTest } from './mailing';
import { cellsOf, choose } from './reading';
import { startServer } from './server';

const test = plainTest.extend({
  page: async ({ page }, run) => {
    const server = await startServer(['serve', '--ephemeral', '--trigger-hosts', '127.0.0.1']);
    try {
      await page.goto(server.url);
      await button(page, 'Create a base').click();
      await field(page, 'Name').fill('shop');
      await button(page, 'Create').click();
      await expect(button(page, 'Choose a file')).toBeVisible();
      await run(page);
    } finally {
      await server.stop();
    }
  },
});

const visit = (page: Page, name: string) => page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click();

/** Loads contacts, or with `event` events of that type. */
async function load(page: Page, lines: string[], event?: string, { fires = false } = {}): Promise<void> {
  await page.goto(new URL('/#/data/load?base=shop', page.url()).href);
  await page.reload();
  await page.locator('input[type=file]').setInputFiles({ name: 'rows.csv', mimeType: 'text/csv', buffer: Buffer.from(lines.join('\n')) });
  if (event) {
    await choose(page, 'Each row is', 'an event of a new type…');
    await field(page, 'Name').fill(event);
    await button(page, 'Use this name').click();
  }
  if (fires) await choose(page, 'What triggers do', 'Send these now');
  await button(page, `Load ${formatNumber(lines.length - 1)} rows`).click();
  await expect(page.getByText(/rows loaded/)).toBeVisible();
}

test('a guarded cart reminder reaches the receiver, and says whom it spared and why', { tag: '@slow' }, async ({ page, receiver }) => {
  const people = ['forgot', 'twice', 'bought', 'refused', 'browsing', 'earlier'];
  await load(page, ['id,email,opt_in', ...people.map((id) => `${id},${id}@mail.example,${id !== 'refused'}`)]);
  await load(page, ['contact,time,product', `earlier,${hoursAgo(5)},Hat`, `bought,${hoursAgo(90)},Hat`], 'cart');
  await load(page, ['contact,time', `forgot,${hoursAgo(4)}`, `bought,${hoursAgo(2)}`], 'purchase');

  await visit(page, 'Triggers');
  await page.getByRole('link', { name: 'New trigger' }).click();
  await field(page, 'Name').fill('Cart reminder');
  await choose(page, 'When a contact', 'does something (an event)');
  await choose(page, 'Event', 'Cart');
  await expect(button(page, 'Remove Purchase')).toBeVisible();
  for (const title of ['Wait before', 'Leave time', 'certain causes', 'an imported file']) await guard(page, title).check();
  await field(page, 'Address (URL)').fill(receiver.url);
  await screenshots(page, 'cart-reminder');
  await button(page, 'Review and start').click();
  await button(page, 'Start the trigger').click();
  await button(page, 'Done').click();

  const carts = [...['forgot', 'twice', 'bought', 'refused'].map((id) => [id, 3] as const), ['twice', 2], ['browsing', 0.1]] as const;
  await load(page, ['contact,time,product', ...carts.map(([id, hours]) => `${id},${hoursAgo(hours)},Scarf`)], 'cart', { fires: true });
  await visit(page, 'Triggers');
  await page.getByRole('link', { name: 'Cart reminder' }).click();
  const reasons = async (table: string) => (await cellsOf(page, table)).map(([contact, why]) => `${contact}: ${why}`).sort();
  await expectSoon(
    () => reasons('Held back'),
    [
      'bought@mail.example: Called off, or the conditions did not hold',
      'refused@mail.example: Called off, or the conditions did not hold',
      'twice@mail.example: Too soon after the last message',
    ],
  );
  await expectSoon(() => reasons('Waiting'), ['browsing@mail.example: Its wait is not over']);
  await expect(figure(page, 'Delivered')).toHaveText('2');
  expect(receiver.contacts()).toEqual(['forgot', 'twice']);
  expect(receiver.accepted.find(({ contact }) => contact === 'forgot')?.fields).toEqual({ email: 'forgot@mail.example', product: 'Scarf' });
  await expectAccessible(page);
  await screenshots(page, 'trigger');
});

test('a send spares its hold-out, and gets its verdict from what came after the mail', { tag: '@slow' }, async ({ page, receiver }) => {
  const people = Array.from({ length: 1500 }, (_, i) => ({ id: `c${i}`, isMember: i % 5 > 0, agrees: i % 7 > 0 }));
  const audience = people.filter(({ isMember, agrees }) => isMember && agrees).map(({ id }) => id);
  await load(page, [
    'id,email,member,opt_in',
    ...people.map(({ id, isMember, agrees }) => `${id},${id}@mail.example,${isMember},${agrees}`),
  ]);
  await page.getByRole('link', { name: 'Build a segment' }).click();
  await conditions(page).add('attribute', 'member');
  await button(page, 'Save').click();
  await field(page, 'Name').fill('Members');
  await button(page.getByRole('dialog'), 'Save').click();
  await expect(page.getByRole('heading', { name: 'Members', level: 1 })).toBeVisible();

  await visit(page, 'Campaigns');
  await page.getByRole('link', { name: 'New campaign' }).click();
  await field(page, 'Name').fill("Spring's sale");
  await choose(page, 'Segment', 'Members');
  await field(page, 'Hold-out in percent').fill('25');
  await choose(page, 'Delivery', 'Through a new trigger');
  await field(page, 'Address (URL)').fill(receiver.url);
  await expectAccessible(page);
  await screenshots(page, 'campaign-new');
  const promised = await figure(page, 'Recipients').innerText();
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText(`${promised} contacts will be sent to Campaign mails now`);
  await expectAccessible(page);
  await screenshots(page, 'campaign-review');
  expect(receiver.accepted).toEqual([]);
  await button(page, 'Send now').click();
  await button(page, 'Done').click();
  await expect(figure(region(page, 'Results'), 'Sent')).toHaveText(promised);
  await screenshots(page, 'campaign-sent');
  const mailed = receiver.contacts();
  const held = audience.filter((id) => !mailed.includes(id));
  expect([formatNumber(mailed.length), mailed.length + held.length]).toEqual([promised, audience.length]);
  expect(held.length / audience.length).toBeCloseTo(0.25, 1);

  // Everybody bought just before the mail. After it, 200 of the mailed do, and 10 of the held out.
  const buyers = [...mailed.slice(0, 200), ...held.slice(0, 10)];
  const purchases = [...audience.map((id) => `${id},${hoursAgo(1)},99`), ...buyers.map((id) => `${id},${hoursAgo(0)},20`)];
  await load(page, ['contact,time,amount', ...purchases], 'purchase');
  await visit(page, 'Campaigns');
  await page.getByRole('link', { name: "Spring's sale" }).click();
  await expect(region(page, 'Did it work?').getByRole('heading', { level: 3 })).toHaveText('The campaign is working');
  expect((await cellsOf(page, 'Groups')).map((cells) => cells.slice(0, 3))).toEqual([
    ['Mailed', promised, '200'],
    ['Held out', String(held.length), '10'],
  ]);
  await expect(figure(page, 'Revenue')).toHaveText('4,000.00');
  await expect(figure(page, 'Lift')).toHaveText(`+${Math.round((200 / mailed.length / (10 / held.length) - 1) * 100)} %`);
  await screenshots(page, 'campaign-verdict');
});
