// Each number is counted here from the single events.
import type { Page } from '@playwright/test';
import { records, textOf, type Client } from '../src/api';
import { formatNumber } from '../src/ui/format';
import { shownCount } from './clicks';
import { clientOf, createBase, expect, expectAccessible, logInWithNewToken, screenshots } from './harness';
import { assign, button, expectSoon, figure, hoursAgo, region, test } from './mailing';
import { cellsOf, choose, hostileName, hostileNameShown } from './reading';
import { startServer } from './server';

const weekMs = 7 * 86_400_000;

async function eventsOf(client: Client, type: string, property = 'campaign') {
  const rows = records(await client.query(`SELECT contact, time, ${property} FROM ${type} LIMIT 1000000`));
  return rows.map((row) => ({ contact: textOf(row.contact), at: Date.parse(textOf(row.time)), value: textOf(row[property]) }));
}

/** The numbers in the row of a campaign, without the shares under them. */
async function numbersOf(page: Page, campaign: string): Promise<string[]> {
  const row = page.getByRole('row').filter({ has: page.getByRole('link', { name: campaign, exact: true }) });
  await page.getByRole('columnheader', { name: 'Sent', exact: true }).waitFor();
  return row.evaluate(({ children }) => [...children].slice(1).map((cell) => cell.firstChild?.textContent ?? ''));
}

const groupsOf = async (page: Page) => (await cellsOf(page, 'Groups')).map((cells) => cells.slice(0, 3));

test("the demo's campaigns need no assignment, and their numbers equal a count of the events", async ({ page }) => {
  const demo = clientOf('demo');
  const [sent = [], ...reactions] = await Promise.all(['sent', 'open', 'click', 'unsubscribe'].map((type) => eventsOf(demo, type)));
  const purchases = await eventsOf(demo, 'purchase', 'amount');
  const names = [...new Set(sent.toSorted((a, b) => b.at - a.at).map(({ value }) => value))].slice(0, 5);
  expect(names).toHaveLength(5);
  await logInWithNewToken(page, 'campaign_reader', 'read ON demo');
  await page.goto('/#/campaigns?base=demo');
  for (const name of names) {
    const mailedAt = new Map(sent.filter(({ value }) => value === name).map(({ contact, at }) => [contact, at]));
    const contacts = (events: { contact: string }[]) => formatNumber(new Set(events.map(({ contact }) => contact)).size);
    const [opened, clicked, left] = reactions.map((all) =>
      contacts(all.filter(({ value, contact }) => value === name && mailedAt.has(contact))),
    );
    const bought = purchases.filter(
      ({ contact, at }) => at > (mailedAt.get(contact) ?? NaN) && at <= (mailedAt.get(contact) ?? NaN) + weekMs,
    );
    const cents = bought.reduce((sum, { value }) => sum + Math.round(Number(value) * 100), 0);
    const shown = await numbersOf(page, name);
    const revenue = formatNumber((cents / 100).toFixed(2));
    expect(shown.slice(0, 6)).toEqual([formatNumber(mailedAt.size), opened, clicked, contacts(bought), left, revenue]);
    // Half a cent may be rounded either way.
    expect(Math.abs(Number(shown[6]) * 100 - cents / mailedAt.size)).toBeLessThan(0.501);
  }
  await expect(page.getByRole('link', { name: 'New campaign' }).or(button(page, 'Assign events…'))).toHaveCount(0);
  await expect(page.getByRole('table', { name: 'Channels' })).not.toContainText('All contacts');
  await expectAccessible(page);
  await screenshots(page, 'campaigns');
  await page.getByRole('link', { name: names[4], exact: true }).click();
  await expect(page.getByRole('table', { name: 'Groups' })).toBeVisible();
  await expectAccessible(page);
  await screenshots(page, 'campaign');
  await page.goto('/#/home?base=demo');
  await expect(figure(region(page, 'Mail and revenue'), 'Revenue')).toBeVisible();
  await screenshots(page, 'home-mail');
});

test('on the demo, a campaign without an effect is no winner, though its contacts bought more before the mail', async ({ page }) => {
  const server = await startServer(['demo', '--serve', '--contacts', '3000', '--rate', '0']);
  try {
    const demo = clientOf('demo', server.url);
    const purchases = await eventsOf(demo, 'purchase', 'amount');
    const time = hoursAgo(20 * 24);
    const at = Date.parse(time);
    const buyers = (from: number, to: number) =>
      new Set(purchases.filter((one) => one.at > from && one.at <= to).map(({ contact }) => contact));
    const [before, after] = [buyers(at - 4 * weekMs, at), buyers(at, at + weekMs)];
    const all = (await demo.query('SELECT id FROM contacts LIMIT 1000000')).rows.map(([id]) => textOf(id));
    // Every second later buyer and every second other contact is held out, but of the others nobody who had just bought.
    const half = (ids: string[], count: number) => ids.slice(0, Math.floor(count / 2));
    const others = all.filter((id) => !after.has(id));
    const idle = others.filter((id) => !before.has(id));
    const held = [...half([...after], after.size), ...half(idle, others.length)];
    const mailed = all.filter((id) => !held.includes(id));
    expect(before.size).toBeGreaterThan(10);
    for (const [type, ids] of Object.entries({ sent: mailed, held_out: held })) {
      await demo.post(
        demo.basePath('events', type),
        ids.map((contact) => ({ contact, time, campaign: 'placebo' })),
      );
    }

    await page.goto(`${server.url}/#/campaigns/report/placebo?base=demo`);
    const counts = (ids: string[]) => [ids, ids.filter((id) => after.has(id))].map(({ length }) => formatNumber(length));
    await expectSoon(
      () => groupsOf(page),
      [
        ['Targeted', ...counts(mailed)],
        ['Held out', ...counts(held)],
      ],
    );
    await expect(region(page, 'Did it work?').getByRole('heading', { level: 3 })).toHaveText(/^No (clear effect|verdict)$/);
  } finally {
    await server.stop();
  }
});

test("events of other names are assigned once, and a purchase counts from each contact's own mail", { tag: '@slow' }, async ({ page }) => {
  const client = await createBase('campaign_roles');
  const post = (type: string, rows: object[]) => client.post(client.basePath('events', type), rows);
  const mail = (contact: string, hours: number) => ({ contact, time: hoursAgo(hours), issue: hostileName });
  await post('letter', [mail('a', 300), mail('b', 100), mail('c', 100)]);
  await post('reading', [mail('a', 280)]);
  // These are in time, too late, before the contact's own mail, and in time.
  const sales = [
    ['a', 250, 10],
    ['a', 50, 200],
    ['b', 250, 3000],
    ['c', 50, 5],
  ] as const;
  await post(
    'sale',
    sales.map(([contact, hours, gross]) => ({ contact, time: hoursAgo(hours), gross })),
  );
  await page.goto('/#/campaigns?base=campaign_roles');
  await expect(page.getByText('There are no campaigns yet')).toBeVisible();
  await assign(page, { Event: 'Letter', 'It means': 'a mail that was sent', 'Campaign is in': 'Issue' });
  await assign(page, { Event: 'Reading', 'It means': 'an open', 'Campaign is in': 'Issue' });
  await assign(page, { Event: 'Sale', 'It means': 'a purchase', 'Revenue is in': 'Gross' });
  await expect(page.getByRole('table', { name: 'Campaigns' })).toBeVisible();

  await logInWithNewToken(page, 'campaign_colleague', 'read ON campaign_roles');
  await page.reload();
  expect(await numbersOf(page, hostileNameShown)).toEqual(['3', '1', '2', '15.00', '5.00']);
  await choose(page, 'Count purchases for', '14 days');
  await expectSoon(() => numbersOf(page, hostileNameShown), ['3', '1', '2', '215.00', '71.67']);
  await page.getByRole('link', { name: hostileNameShown }).click();
  await figure(page, 'Bought').getByRole('link').click();
  await expect(shownCount(page)).toHaveText('2');
});

test('the list has the campaigns of a period, which keeps the days of a purchase', async ({ page }) => {
  const client = await createBase('campaign_period', 'CREATE EVENT letter (campaign TEXT) WITH (role = sent)');
  const daysAgo = { Recent: 1, Summer: 100, Ancient: 500 };
  const letters = Object.entries(daysAgo).map(([campaign, days]) => ({ contact: 'a', time: hoursAgo(24 * days), campaign }));
  await client.post(client.basePath('events', 'letter'), letters);
  await page.goto('/#/campaigns?base=campaign_period');
  const names = page.getByRole('table', { name: 'Campaigns' }).getByRole('link');
  await expect(names).toHaveText(['Recent', 'Summer']);
  await choose(page, 'Sent in', 'All time');
  await choose(page, 'Count purchases for', '14 days');
  await expect(names).toHaveText(['Recent', 'Summer', 'Ancient']);
  await choose(page, 'Sent in', 'Last 30 days');
  await expect(names).toHaveText(['Recent']);
  await expect(page).toHaveURL(/days=14/);
});

test("the presets' events need no assignment, and opens by machines and test orders do not count", { tag: '@slow' }, async ({ page }) => {
  const client = await createBase(
    'campaign_presets',
    'CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)',
    "CREATE SOURCE orders WEBHOOK INTO shopping WITH (preset = shopify, secret = 'made up')",
  );
  const [earlier, later] = [hoursAgo(5), hoursAgo(1)];
  const mail = (contact: string, time: string, kind: string, machine = false) => ({ contact, time, kind, machine, campaign: 'June' });
  const mails = [
    ...['a', 'b', 'c'].flatMap((id) => [mail(id, earlier, 'sent'), mail(id, earlier, 'delivered')]),
    ...[mail('a', later, 'opened'), mail('b', later, 'opened'), mail('c', later, 'opened', true)],
    ...[mail('a', later, 'clicked'), mail('d', earlier, 'dropped')],
  ];
  const orders = ['a', 'b'].map((contact) => ({ contact, time: later, total: 30, test: contact === 'b' }));
  await client.post(client.basePath('events', 'mail'), mails);
  await client.post(client.basePath('events', 'shopping'), orders);
  await page.goto('/#/campaigns?base=campaign_presets');
  expect(await numbersOf(page, 'June')).toEqual(['3', '0', '2', '1', '1', '0', '30.00', '10.00']);
});
