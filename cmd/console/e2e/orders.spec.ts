// Files of order lines that can be read in two ways, and files whose orders are stored already.
import type { Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { createBase, dropIfThere, expect, screenshots } from './harness';
import { button, figure, people, pickFile, test } from './mailing';

const slow = { tag: '@slow' };

test.afterEach(() => dropIfThere('BASE orders'));

const createShop = () => createBase('orders', 'CREATE ATTRIBUTE email TEXT PERSONAL', ...people('ann', 'ben'));
const rowsOf = async (client: Client, statement: string) => (await client.query(statement)).rows.map((row) => row.join(' '));
const amounts = (client: Client) => rowsOf(client, 'SELECT order_id, CAST(amount AS DECIMAL(2)) FROM purchase ORDER BY 1');
const loadButton = (page: Page) => page.getByRole('button', { name: /^Load [\d,]+ rows?/ });

const ofLine = /^The amount of each line/;
const ofOrder = /^The total of the order/;
const inFull = /^The file has these orders in full/;
const further = /^They are further lines/;

async function drop(page: Page, head: string, lines: string[]): Promise<void> {
  await page.goto('/#/data/load?base=orders');
  await page.reload();
  await pickFile(page, [head, ...lines].join('\n'), 'orders.csv');
}

async function answer(page: Page, name: RegExp): Promise<void> {
  await expect(page.getByRole('button', { name })).toBeVisible();
  await expect(loadButton(page)).toBeDisabled();
  await screenshots(page, `orders-${name.source.replace(/\W+/g, '-')}`);
  await page.getByRole('button', { name }).click();
}

async function load(page: Page, previewed?: string): Promise<void> {
  if (previewed) await expect(figure(page, 'Amount in the file')).toHaveText(previewed);
  await loadButton(page).click();
  await expect(page.getByText(/rows? loaded/)).toBeVisible();
  await expect(button(page, 'Look at the orders')).toHaveCount(0);
}

const head = 'order_id,email,date,item,qty,price,total';
const line = (order: number, rest: string, day = order, who = 'ann') => `${order},${who}@mail.example,2026-12-0${day},${rest}`;
const discounted = [line(1, 'Hat,1,20,18'), line(1, 'Cap,1,20,18'), line(2, 'Hat,2,20,36')];
const different = [line(3, 'Hat,1,20,18'), line(3, 'Boots,1,100,90')];

test('equal totals of lines are asked about once', slow, async ({ page }) => {
  const client = await createShop();
  await drop(page, head, discounted);
  await answer(page, ofLine);
  await load(page, '72');
  await drop(page, head, different);
  await load(page, '108');
  expect(await amounts(client)).toEqual(['1 36.00', '2 36.00', '3 108.00']);
});

test('a file that contradicts the answer is asked again, and stored as previewed', slow, async ({ page }) => {
  const client = await createShop();
  await drop(page, head, discounted);
  await answer(page, ofOrder);
  await load(page, '54');
  await drop(page, head, different);
  await answer(page, ofOrder);
  await load(page, '108');
  expect(await amounts(client)).toEqual(['1 18.00', '2 36.00', '3 108.00']);
});

test('two tickets of one price are asked about, also far down in the file', slow, async ({ page }) => {
  const client = await createShop();
  const singles = Array.from({ length: 1200 }, (_, i) => line(10 + i, 'A,1', 2));
  await drop(page, 'order_id,email,date,item,total', [...singles, line(1, 'A,20'), line(1, 'B,20')]);
  await answer(page, ofLine);
  await load(page, '1,240');
  expect((await amounts(client))[0]).toBe('1 40.00');
  await drop(page, 'order_id,email,date,item,total', [...singles, line(1, 'A,20')]);
  await answer(page, inFull);
  await load(page, '1,220');
  expect(await rowsOf(client, 'SELECT count(*), sum(amount) FROM purchase')).toEqual(['1201 1220']);
});

test('a total that lines repeat counts once after a file of one-line orders', slow, async ({ page }) => {
  const client = await createShop();
  await drop(page, head, [line(1, 'Hat,1,20,24.90'), line(2, 'Hat,2,20,44.90')]);
  await load(page, '69.80');
  await drop(page, head, [line(3, 'Hat,1,20,124.90'), line(3, 'Boots,1,100,124.90')]);
  await load(page, '124.90');
  expect(await amounts(client)).toEqual(['1 24.90', '2 44.90', '3 124.90']);
});

test('a repeated total is asked about after a file that was not grouped', slow, async ({ page }) => {
  const client = await createShop();
  await drop(page, 'order_id,email,date,what,amount', [line(1, 'Hat,24.90')]);
  await load(page, '24.90');
  await drop(page, 'order_id,email,date,what,amount', [line(3, 'Hat,124.90'), line(3, 'Boots,124.90')]);
  await answer(page, ofOrder);
  await load(page, '124.90');
  expect(await amounts(client)).toEqual(['1 24.90', '3 124.90']);
});

test('each return lowers its order', slow, async ({ page }) => {
  const client = await createShop();
  const sold = [line(1, 'Hat,1,20,54.90'), line(1, 'Cap,1,30,54.90'), line(2, 'Hat,2,20,44.90')];
  const [first, second] = [line(2, 'Hat,-1,20,-20.00', 8), line(2, 'Hat,-1,20,-20.00', 9)];
  await drop(page, head, sold);
  await load(page, '99.80');
  await drop(page, head, [first]);
  await answer(page, further);
  await load(page, '-20.00');
  expect(await amounts(client)).toEqual(['1 54.90', '2 24.90']);
  await drop(page, head, [...sold, first, second]);
  await expect(figure(page, 'Amount in the file')).toHaveText('59.80');
  await loadButton(page).click();
  await button(page, 'Look at the orders').click();
  await page.getByRole('button', { name: /^They are corrections/ }).click();
  await load(page);
  expect(await amounts(client)).toEqual(['1 54.90', '2 4.90']);
});

const shopify = 'Name,Email,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price,Refunded Amount';
const order = (number: number, who: string, total: string, refunded: string, ...items: string[]) =>
  items.map(
    (item, i) => `#${number},${who}@mail.example,${i ? '' : total},2026-12-0${number} 10:00:00 +0100,1,${item},20.00,${i ? '' : refunded}`,
  );

for (const [name, columns, linesOf] of [
  ['of lines', shopify, (who: string) => order(1, who, '44.90', '0.00', 'Hat', 'Scarf')],
  ['of one row', 'Order ID,Email,Order date,Total', (who: string) => [line(1, '44.90', 1, who)]],
] as const) {
  test(`an order ${name} that comes again with another address is stored once`, slow, async ({ page }) => {
    const client = await createShop();
    await drop(page, columns, linesOf('ann'));
    await load(page);
    await drop(page, columns, linesOf('annie'));
    await button(page, 'Create the contacts…').click();
    await button(page, 'Create them').click();
    await answer(page, inFull);
    await load(page, '44.90');
    expect(await rowsOf(client, 'SELECT contact.email FROM purchase')).toEqual(['annie@mail.example']);
  });
}

test('a corrected order loses the line that the file lacks, and gets its refunded amount', slow, async ({ page }) => {
  const client = await createShop();
  await drop(page, shopify, [...order(1, 'ann', '44.90', '0.00', 'Hat', 'Scarf'), ...order(3, 'ben', '44.90', '0.00', 'Hat', 'Scarf')]);
  await load(page);
  await drop(page, shopify, [...order(1, 'ann', '44.90', '15.00', 'Hat', 'Scarf'), ...order(3, 'ben', '24.90', '0.00', 'Hat')]);
  await page.getByRole('button', { name: /^They are corrections/ }).click();
  await button(page, 'A changed row belongs to the most similar event').click();
  await answer(page, inFull);
  await load(page, '69.80');
  expect(await rowsOf(client, 'SELECT "Name", amount, lines, "Refunded Amount" FROM purchase ORDER BY 1')).toEqual([
    '#1 44.90 2 15.00',
    '#3 24.90 1 0.00',
  ]);
  expect(await rowsOf(client, `SELECT "Lineitem name" FROM purchase_line WHERE "Name" = '#3'`)).toEqual(['Hat']);
});
