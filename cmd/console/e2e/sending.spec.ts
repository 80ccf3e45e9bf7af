// From an empty server to mails at a receiver. Nothing but the browser talks to the server.
import type { Page } from '@playwright/test';
import { formatNumber } from '../src/ui/format';
import { conditions } from './clicks';
import { clientOf, expect, expectAccessible, screenshots, settled } from './harness';
import {
  assign,
  button,
  expectSoon,
  field,
  figure,
  guard,
  hoursAgo,
  region,
  saveAndSend,
  sayNoneAgreed,
  showAllGuards,
  start,
  test as plainTest,
} from './mailing';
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
  if (!event) await sayNoneAgreed(page);
  if (fires) await choose(page, 'What triggers do', 'Send these now');
  await button(page, `Load ${formatNumber(lines.length - 1)} rows`).click();
  await expect(page.getByText(/rows loaded/)).toBeVisible();
}

/** Fills in the open dialog of a channel. */
async function declare(page: Page, address: string, consent: string, url: string): Promise<void> {
  await choose(page, 'Column with the address', address);
  await choose(page, 'Column with the consent', consent);
  await guard(page, 'yes').check();
  await field(page, 'Address (URL)').fill(url);
  await button(page, 'Save the channel').click();
  await button(page, 'Done').click();
}

test('a guarded cart reminder reaches the receiver, and says whom it spared and why', { tag: '@slow' }, async ({ page, receiver }) => {
  const people = ['forgot', 'twice', 'bought', 'refused', 'browsing', 'earlier'];
  await load(page, ['id,email,opt_in', ...people.map((id) => `${id},${id}@mail.example,${id !== 'refused'}`)]);
  await button(page, 'Choose the column…').click();
  await declare(page, 'Email', 'Opt in', receiver.url);
  await load(page, ['contact,time,product', `earlier,${hoursAgo(5)},Hat`, `bought,${hoursAgo(90)},Hat`], 'cart');
  await load(page, ['contact,time', `forgot,${hoursAgo(4)}`, `bought,${hoursAgo(2)}`], 'purchase');
  await assign(page, { 'It means': 'a purchase' });

  await visit(page, 'Triggers');
  await page.getByRole('link', { name: 'New trigger' }).click();
  await field(page, 'Name').fill('Cart reminder');
  await choose(page, 'When a contact', 'does something (an event)');
  await choose(page, 'Event', 'Cart');
  await expect(button(page, 'Remove Purchase')).toBeVisible();
  await showAllGuards(page);
  for (const title of ['Wait before', 'Leave time', 'certain causes', 'an imported file']) await guard(page, title).check();
  await start(page);

  const carts = [...['forgot', 'twice', 'bought', 'refused'].map((id) => [id, 3] as const), ['twice', 2], ['browsing', 0.1]] as const;
  await load(page, ['contact,time,product', ...carts.map(([id, hours]) => `${id},${hoursAgo(hours)},Scarf`)], 'cart', { fires: true });
  await visit(page, 'Triggers');
  await page.getByRole('link', { name: 'Cart reminder' }).click();
  const reasons = async (table: string) => (await cellsOf(page, table)).map(([contact, why]) => `${contact}: ${why}`).sort();
  await expectSoon(
    () => reasons('Held back'),
    [
      'bought@mail.example: Called off, or the conditions did not hold',
      'refused@mail.example: The contact has not agreed',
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

/** Saves those who did an event lately as a segment. */
async function saveSegment(page: Page, name: string, event: string): Promise<void> {
  await page.goto(new URL('/#/segments/new?base=shop', page.url()).href);
  await page.reload();
  await conditions(page).add('behaviour', event);
  await button(page, 'Save').click();
  await field(page, 'Name').fill(name);
  await button(page.getByRole('dialog'), 'Save').click();
  await expect(page.getByRole('heading', { name, level: 1 })).toBeVisible();
}

test('three groups get their variants at their best hours, with a hold-out and SMS, and each has its revenue per mail', async ({
  page,
  receiver,
}) => {
  const groups = ['buyers', 'browsers', 'others'];
  const shop = Array.from({ length: 300 }, (_, i) => ({
    id: `c${i}`,
    i,
    group: groups[i % 3],
    byMail: i % 5 > 0,
    bySms: i % 2 === 0,
    opensLater: i % 7 === 0,
  }));
  const rowsOf = (some: typeof shop, hours: number, more = '') => some.map(({ id }) => `${id},${hoursAgo(hours)}${more}`);
  await load(page, [
    'id,email,phone,news,texts',
    ...shop.map(({ id, i, byMail, bySms }) => `${id},${id}@mail.example,+1555010${1000 + i},${byMail},${bySms}`),
  ]);
  await button(page, 'Choose the column…').click();
  await declare(page, 'Email', 'News', receiver.url);
  await button(page, 'Add a channel…').click();
  await field(page, 'Name of the channel').fill('sms');
  await declare(page, 'Phone', 'Texts', `${receiver.url}/sms`);
  await load(
    page,
    [
      'contact,time,amount',
      ...rowsOf(
        shop.filter(({ group }) => group === 'buyers'),
        100,
        ',999',
      ),
    ],
    'purchase',
  );
  await assign(page, { 'It means': 'a purchase' });
  await load(
    page,
    [
      'contact,time',
      ...rowsOf(
        shop.filter(({ group }) => group !== 'others'),
        101,
      ),
    ],
    'visit',
  );
  // Their usual hour is half a day away. The others have none, and get the mail at once.
  await load(
    page,
    [
      'contact,time,campaign',
      ...rowsOf(
        shop.filter(({ opensLater }) => opensLater),
        36,
        ',Earlier',
      ),
    ],
    'open',
  );
  await assign(page, { 'It means': 'an open' });
  await saveSegment(page, 'buyers', 'purchase');
  await saveSegment(page, 'browsers', 'visit');

  await visit(page, 'Campaigns');
  await page.getByRole('link', { name: 'New campaign' }).click();
  await field(page, 'Name').fill('Spring');
  await choose(page, 'Segment', 'All contacts');
  await choose(page, 'Variants', 'One for each segment');
  for (const segment of ['buyers', 'browsers']) await choose(page, 'Add a segment', segment);
  await field(page, 'Hold-out in percent').fill('20');
  await choose(page, 'Send', 'In each recipient’s best hour');
  await guard(page, 'Begin at once').check();
  await choose(page, 'Channel', 'mail');
  await choose(page, 'Fall-back for those out of its reach', 'sms');
  await expectAccessible(page);
  await screenshots(page, 'campaign-new');
  const promised = await saveAndSend(page);

  // Only this check asks the server itself, for whom it has drawn.
  const { rows } = await clientOf('shop', new URL(page.url()).origin).query('SELECT contact FROM campaign_plan WHERE held');
  const recipients = shop.filter(({ id, byMail, bySms }) => (byMail || bySms) && !rows.flat().includes(id));
  const mailed = recipients.filter(({ opensLater }) => !opensLater);
  expect(recipients).toHaveLength(promised);
  expect(rows.length).toBeGreaterThan(20);
  await expectSoon(
    () => receiver.accepted.map(({ contact, fields, path }) => [contact, fields?.variant, path].join()).sort(),
    mailed.map(({ id, group, byMail }) => [id, group, byMail ? '/hook' : '/hook/sms'].join()).sort(),
  );
  await expect(figure(page, 'Waiting')).toHaveText(String(promised - mailed.length));
  await expect(figure(page, 'Sent')).toHaveText(String(mailed.length));

  const buyers = mailed.filter(({ i }) => i % 4 < 2);
  await load(page, ['contact,time,amount', ...buyers.map(({ id, i }) => `${id},${hoursAgo(0)},${i}`)], 'purchase');
  await visit(page, 'Home');
  await page.getByRole('table').getByRole('link', { name: 'Spring' }).click();
  const expectGroups = async (names: string[]) => {
    const shown = async (name: string) => {
      const cells = (await cellsOf(page, 'Results by group')).find(([group]) => group?.startsWith(name)) ?? [];
      return [cells[1], ...cells.slice(-2)].map((cell) => Number(cell?.replaceAll(',', '')));
    };
    for (const name of names) {
      const mails = mailed.filter(({ group }) => group === name).length;
      const revenue = buyers.filter(({ group }) => group === name).reduce((sum, { i }) => sum + i, 0);
      await expect.poll(() => shown(name)).toEqual([mails, revenue, expect.closeTo(revenue / mails, 1.99)]);
    }
  };
  await expectGroups(groups);
  await expect(region(page, 'Did it work?').getByRole('heading', { level: 3 })).toHaveText('It is working');
  await expectAccessible(page);
  await screenshots(page, 'campaign-results');

  // Many have become buyers since, and count where they were at the send.
  await choose(page, 'Split by', 'Segments');
  await choose(page, 'Add a segment', 'buyers');
  await settled(page);
  await expectGroups(['buyers']);
});
