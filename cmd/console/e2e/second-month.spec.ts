// A shop's second month, with every default kept. The test keeps its own account of the people and the orders.
import type { Page } from '@playwright/test';
import { createBase, dropIfThere, expect, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, pickFile, saveAndSend, test } from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE second'));

async function visit(page: Page, place: string): Promise<void> {
  await page.goto(`/#/${place}base=second`);
  await page.reload();
}

async function drop(page: Page, name: string, lines: string[], place = 'data/load?'): Promise<void> {
  await visit(page, place);
  await pickFile(page, lines.join('\n'), name);
}

async function load(page: Page): Promise<void> {
  await page.getByRole('button', { name: /^Load [\d,]+ rows?/ }).click();
  await expect(page.getByText(/rows? loaded/)).toBeVisible();
}

async function submit(page: Page, label: string): Promise<void> {
  await button(page.getByRole('dialog'), label).click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

interface Order {
  number: number;
  address: string;
  status: string;
  /** With shipping, and less a discount. */
  cents: number;
}

/** Shopify's export has a line for each item, and the order's own values only in the first. */
const exportOf = (orders: Order[]) => [
  'Name,Email,Financial Status,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price,Billing Name,Billing Phone',
  ...orders.flatMap(({ number, address, status, cents }) => {
    const time = `2026-01-1${number} 10:00:00 +0100`;
    return [
      `#${number},${address},${status},${(cents / 100).toFixed(2)},${time},1,Hat,20.00,Buyer ${number},+479000000${number}`,
      `#${number},${address},,,${time},2,Scarf,15.00,,`,
    ];
  }),
];

const at = (name: string) => `${name}@example.com`;
const subscribers = ['Email Address', ...['ann', 'ann.work', 'bne', 'cy', 'dee', 'eve'].map(at)];

test('in a shop’s second month, its people, revenue and mails stay right', async ({ page, receiver, baseURL }) => {
  test.slow();
  const client = await createBase('second');
  const column = async (statement: string) => (await client.query(statement)).rows.map((row) => row.join(' '));
  const idOf = async (name: string) => (await column(`SELECT id FROM contacts WHERE "Email Address" = '${at(name)}'`)).join();

  await test.step('the first month', async () => {
    await drop(page, 'subscribed.csv', subscribers);
    await page.getByRole('radio', { name: 'All have agreed' }).check();
    await load(page);
    await button(page, 'Choose the column…').click();
    await field(page, 'Address (URL)').fill(receiver.url);
    await button(page, 'Save the channel').click();
    await button(page, 'Done').click();
  });
  const refunded = { number: 1, address: at('ann'), status: 'paid', cents: 4990 };
  const ofErased = { number: 3, address: at('eve'), status: 'paid', cents: 5500 };
  const orders = [refunded, { number: 2, address: at('bne'), status: 'paid', cents: 4450 }, ofErased];
  await drop(page, 'orders_export.csv', exportOf(orders));
  await load(page);

  await test.step('a merge, a correction, an opt-out and an erasure', async () => {
    await client.query(`MERGE CONTACT '${await idOf('ann.work')}' INTO '${await idOf('ann')}'`);
    await client.query(`UNSUBSCRIBE ADDRESS '${at('dee')}'`);
    await visit(page, `contacts/${await idOf('bne')}?`);
    await button(page, 'Edit').click();
    await field(page, 'Email Address').fill(at('ben'));
    await page.getByRole('button', { name: 'Review' }).click();
    await submit(page, 'Save');
    await visit(page, `contacts/${await idOf('eve')}?`);
    await button(page, 'Erase…').click();
    await page.getByRole('checkbox', { name: /^Block/ }).check();
    await button(page.getByRole('dialog'), 'Erase for good').click();
    await expectSoon(() => idOf('eve'), '');
  });

  await test.step('the next export has a refund, the old addresses and a guest', async () => {
    refunded.status = 'refunded';
    orders.push(
      { number: 4, address: at('ann.work'), status: 'paid', cents: 6120 },
      { number: 5, address: at('gus'), status: 'paid', cents: 3999 },
    );
    await drop(page, 'orders_export (1).csv', exportOf(orders));
    await button(page, 'They are corrections, and replace their events').click();
    await button(page, 'Create the contacts…').click();
    await submit(page, 'Create them');
    await screenshots(page, 'second-orders');
    await load(page);
  });

  await test.step('the old list comes again, and is suppressed by mistake', async () => {
    await drop(page, 'subscribed.csv', [...subscribers, at('fay')]);
    await screenshots(page, 'second-list');
    await button(page, 'They are the same people, and the file still has their old addresses').click();
    await load(page);
    await drop(page, 'subscribed.csv', subscribers, 'data/load?rows=unsubscribed&');
    await choose(page, 'Its rows are', 'Unsubscribes');
    await button(page, 'Unsubscribe 6 addresses…').click();
    await submit(page, 'Unsubscribe');
    await visit(page, 'data/load?rows=unsubscribed&');
    await page
      .getByRole('button', { name: /^Undo the list/ })
      .first()
      .click();
    await submit(page, 'Undo the list');
  });

  await test.step('the site identifies a subscriber, a duplicate and the erased person', async () => {
    await visit(page, 'data/sources/new/tracking?');
    await field(page, 'Name').fill('second_site');
    await field(page, 'Sites that may send').fill('*');
    await page.getByText('A visitor who leaves an address').click();
    await button(page, 'Create the source').click();
    const key = await page.getByRole('group', { name: 'Write key', exact: true }).locator('pre').innerText();
    const batch = [
      { userId: 'u7', traits: { email: at('cy') } },
      { anonymousId: 'laptop', traits: { email: at('ann.work') } },
      { anonymousId: 'phone', traits: { email: at('eve') } },
    ].map((message) => ({ type: 'identify', ...message }));
    const headers = { Authorization: `Basic ${btoa(`${key}:`)}` };
    expect((await fetch(`${baseURL}/v1/batch`, { method: 'POST', headers, body: JSON.stringify({ batch }) })).status).toBe(200);
  });

  await visit(page, 'campaigns/new?');
  await field(page, 'Name').fill('February');
  await choose(page, 'Segment', 'All contacts');
  await guard(page, 'Hold some').uncheck();
  await saveAndSend(page);
  await expect(figure(page, 'Handed over')).toHaveText('4');
  await expectSoon(() => receiver.accepted.map(({ address }) => address).sort(), ['ann', 'ben', 'cy', 'fay'].map(at));

  expect(await column('SELECT "Email Address" FROM contacts ORDER BY 1')).toEqual(['ann', 'ben', 'cy', 'dee', 'fay', 'gus'].map(at));
  const owners: Record<string, string> = { [at('bne')]: at('ben'), [at('ann.work')]: at('ann') };
  const kept = orders.filter((order) => order !== ofErased);
  expect(await column('SELECT "Name", contact."Email Address", "Financial Status", amount FROM purchase ORDER BY 1')).toEqual(
    kept.map(({ number, address, status, cents }) => `#${number} ${owners[address] ?? address} ${status} ${(cents / 100).toFixed(2)}`),
  );
});
