// Order lines of 2010 and 2011, in the shape of the public Online Retail file. The test computes each number from the lines itself.
import type { Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { createBase, expect, expectAccessible, logInWithNewToken, screenshots, settled, test } from './harness';
import { downloaded, expectLinksToCount, filterBy, idsBehind, insightLink, lineOf, pick } from './insights';
import { cellsOf } from './reading';
import { retailFile, sales, type Sale } from './retail';
import { startServer } from './server';

const monthOf = ({ time }: Sale) => time.slice(0, 7);
const months = [...new Set(sales.map(monthOf))].sort();
const inMonths = (some: Sale[]) => months.map((month) => some.filter((sale) => monthOf(sale) === month));
const revenueOf = (some: Sale[]) => some.reduce((sum, sale) => sum + sale.Quantity * Math.round(sale.UnitPrice * 1000), 0) / 1000;
const ordersOf = (some: Sale[]) => new Set(some.map((sale) => sale.InvoiceNo)).size;
const buyersOf = (some: Sale[]) => [...new Set(some.map((sale) => sale.contact))].sort();
const numberIn = (text = '') => Number(text.replace(/[,*]/g, ''));
const buyers = inMonths(sales).map((some) => new Set(buyersOf(some)));
const cohorts = buyers.map((own, i) => [...own].filter((id) => !buyers.slice(0, i).some((before) => before.has(id))));
const triangle = cohorts.map((ids, i) => [ids, ...buyers.slice(i).map((later) => ids.filter((id) => later.has(id)))]);
const sizes = triangle.filter(([ids]) => ids?.length).map((row) => row.map((ids) => ids.length));
const cohortsOf = async (page: Page) => (await cellsOf(page, 'Cohorts')).slice(0, -1).map(([, ...counts]) => counts.map(numberIn));
const chartOf = async (page: Page) => (await page.locator('.trend tbody td').allTextContents()).map(numberIn);
let client: Client;

test.beforeAll(async () => {
  client = await createBase('retail_insights', 'CREATE EVENT purchase (InvoiceNo TEXT, Quantity INT, UnitPrice DECIMAL(3), Country TEXT)');
  for (let i = 0; i < sales.length; i += 20_000) await client.post(client.basePath('events', 'purchase'), sales.slice(i, i + 20_000));
});

test('from an empty server, by the browser alone, the file leads to revenue by month and to cohorts', async ({ page }) => {
  const server = await startServer(['serve', '--ephemeral']);
  try {
    await page.goto(server.url);
    await page.getByRole('button', { name: 'Create a base' }).click();
    await page.getByRole('textbox', { name: 'Name' }).fill('shop');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.locator('input[type=file]').setInputFiles(retailFile);
    await page.getByRole('button', { name: /^Load [\d,]+ rows/ }).click();
    await page.getByRole('link', { name: 'See it over time' }).click();

    await pick(page, 'Measure', 'Revenue');
    await expect.poll(() => chartOf(page)).toEqual(inMonths(sales).map(revenueOf));
    await screenshots(page, 'file-revenue');
    await page.getByRole('tab', { name: 'Cohorts' }).click();
    await pick(page, 'Show', 'as a number of contacts');
    await expect.poll(() => cohortsOf(page)).toEqual(sizes);
    await screenshots(page, 'file-cohorts');
  } finally {
    await server.stop();
  }
});

test('revenue, orders and their average by month, filtered, downloaded, saved and shared', async ({ page, context }) => {
  const column = () => chartOf(page);
  await page.goto(insightLink(client.base, 'trend'));
  await pick(page, 'Measure', 'Number of orders');
  await expect.poll(column).toEqual(inMonths(sales).map(ordersOf));
  await pick(page, 'Measure', 'Average order value');
  await expect.poll(column).toEqual(inMonths(sales).map((some) => expect.closeTo(revenueOf(some) / ordersOf(some), 1.99)));
  await pick(page, 'Measure', 'Revenue');
  await expect.poll(column).toEqual(inMonths(sales).map(revenueOf));
  expect(numberIn(await page.locator('.legend strong').innerText())).toBe(revenueOf(sales));
  await expect(page.getByText(/from 2010-12-01 to 2011-12-09\. It was highest in/)).toBeVisible();
  await screenshots(page, 'retail-revenue');

  await filterBy(lineOf(page, 'Event'), 'Country', 'France');
  const french = inMonths(sales.filter(({ Country }) => Country === 'France')).map(revenueOf);
  await expect.poll(column).toEqual(french);
  const lines = (await downloaded(page)).slice(1).map((line) => line.split(','));
  expect(lines.map(([day, revenue]) => [day, Number(revenue)])).toEqual(months.map((month, i) => [`${month}-01`, french[i]]));

  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByLabel('Name', { exact: true }).fill("France's revenue");
  await expectAccessible(page);
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText("France's revenue");

  const colleague = await context.newPage();
  await logInWithNewToken(colleague, 'retail_reader', `read ON ${client.base}`);
  await colleague.goto(insightLink(client.base, 'saved'));
  await expect.poll(() => cellsOf(colleague, 'Saved insights')).toEqual([["France's revenue", 'Trend', 'Shared with colleagues', '']]);
  await expect.poll(() => chartOf(colleague)).toEqual(french);
  await expectAccessible(colleague);
  await colleague.getByRole('region', { name: "France's revenue" }).getByRole('link', { name: 'Open' }).click();
  await expect(colleague.getByRole('heading', { level: 1 })).toHaveText("France's revenue");
  await expect.poll(() => chartOf(colleague)).toEqual(french);
  await colleague.getByRole('button', { name: 'Save', exact: true }).click();
  await expect(colleague.getByText('on your dashboard alone')).toBeVisible();
  await colleague.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await colleague.getByRole('tab', { name: 'Dashboard' }).click();
  await expect(colleague.getByRole('cell', { name: 'Only in this browser' })).toBeVisible();

  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await expect(page.getByText('This replaces the saved insight')).toBeVisible();
  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('tab', { name: 'Dashboard' }).click();
  // The chart pushes the list down when it arrives, and a click in that moment would miss its button.
  await expect(page.locator('.pinned .trend')).toBeAttached();
  await page.getByRole('button', { name: "Delete France's revenue" }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await expect(page.getByText('No insight is saved yet')).toBeVisible();
});

test('any days, split by a property, lead to their contacts', async ({ page }) => {
  await page.goto(insightLink(client.base, 'trend', { measure: 'contacts', chart: 'table', grain: 'month' }));
  await settled(page);
  await page.getByLabel('First day').fill('2011-02-10');
  await page.getByLabel('Last day').fill('2011-04-20');
  await pick(page, 'Split by', 'Country');
  const inRange = sales.filter(({ time }) => time >= '2011-02-10' && time < '2011-04-21');
  await expect(page.getByRole('columnheader', { name: 'All others' })).toBeVisible();
  const drawn = await page.getByRole('columnheader').allTextContents();
  const others = inRange.filter((sale) => monthOf(sale) === '2011-04' && !drawn.includes(sale.Country));
  expect(await idsBehind(page.getByRole('cell').last(), client)).toEqual(buyersOf(others));
  await expectLinksToCount(page, client, 20);
  await page.getByRole('radio', { name: 'Bars' }).click();
  await page.getByRole('button', { name: /in “All others”/ }).click();
  const lumped = inRange.filter(({ Country }) => !drawn.includes(Country));
  const each = [...new Set(lumped.map(({ Country }) => Country))].map((name) => [
    name,
    '',
    String(buyersOf(lumped.filter(({ Country }) => Country === name)).length),
  ]);
  expect((await cellsOf(page, 'All others')).sort()).toEqual(each.sort());
  await screenshots(page, 'retail-split');

  await pick(page, 'By', 'in total');
  await pick(page, 'Measure', 'Revenue');
  const countries = [...new Set(inRange.map(({ Country }) => Country))];
  const groups = countries.map((name) => ({ name, own: inRange.filter(({ Country }) => Country === name) }));
  const expected = [{ name: 'All together', own: inRange }, ...groups.sort((a, b) => revenueOf(b.own) - revenueOf(a.own))];
  const shown = async () => (await cellsOf(page, 'Totals')).map(([name, , revenue, buyers]) => [name, numberIn(revenue), numberIn(buyers)]);
  await expect.poll(shown).toEqual(expected.map(({ name, own }) => [name, revenueOf(own), buyersOf(own).length]));
  await expectLinksToCount(page, client, 10);
  expect((await downloaded(page)).map((line) => line.split(',')[0]).slice(1)).toEqual(expected.map(({ name }) => name.replace(/^=/, "'=")));
  await screenshots(page, 'retail-totals');
});

test('cohorts open on the months that have data, and a cell becomes a segment', async ({ page }) => {
  await page.goto(insightLink(client.base, 'cohorts'));
  await expect(page.getByText(/^On average/)).toBeVisible();
  await screenshots(page, 'retail-cohorts');
  await pick(page, 'Show', 'as a number of contacts');
  await expect.poll(() => cohortsOf(page)).toEqual(sizes);
  await expectLinksToCount(page, client, 60);
  await expectAccessible(page);

  await pick(page, 'Show', 'added up per contact');
  const first = new Set(cohorts[0]);
  const spentUpTo = (month: string) => revenueOf(sales.filter((sale) => first.has(sale.contact) && monthOf(sale) <= month)) / first.size;
  await expect
    .poll(async () => (await cohortsOf(page))[0])
    .toEqual([first.size, ...months.map((month) => expect.closeTo(spentUpTo(month), 1.99))]);
  await screenshots(page, 'retail-value');
  await page.goBack();
  await expect(page.getByText(/of a cohort did/)).toBeVisible();

  const cell = page.getByRole('row').nth(1).getByRole('cell').nth(3);
  const members = triangle[0]?.[3] ?? [];
  expect(await idsBehind(cell, client)).toEqual(members);
  await cell.getByRole('link').click();
  await expect(page.getByRole('status', { name: 'Contacts in this segment' })).toHaveText(String(members.length));
  await page.getByRole('button', { name: /^Save/ }).click();
  await page.getByRole('dialog').getByLabel('Name', { exact: true }).fill('came_back');
  await page.getByRole('dialog').getByRole('button', { name: /^Save/ }).click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  expect((await client.query('SELECT id FROM contacts WHERE IN SEGMENT came_back')).rows.flat().sort()).toEqual(members);
});

test('a running total stands beside that of the time before', { tag: '@slow' }, async ({ page }) => {
  await page.goto(
    insightLink(client.base, 'trend', { measure: 'sum', period: 'custom', from: '2011-07-01', to: '2011-09-30', grain: 'month' }),
  );
  await pick(page, 'Earlier time', 'with the time just before');
  await pick(page, 'Add up', 'as a running total');
  const between = (from: number, to: number) => revenueOf(inMonths(sales).slice(from, to).flat());
  await expect.poll(() => chartOf(page)).toEqual([1, 2, 3].flatMap((length) => [between(7, 7 + length), between(4, 4 + length)]));
  await expect(page.getByText(/(more|less) than from 2011-04-01 to 2011-06-30/)).toBeVisible();
  await screenshots(page, 'retail-running');
});

test('new and returning buyers, and how often they order', { tag: '@slow' }, async ({ page }) => {
  await page.goto(insightLink(client.base, 'lifecycle'));
  const stages = buyers.flatMap((now, i) => {
    const before = [...(buyers[i - 1] ?? [])];
    const [fresh, stayed] = [cohorts[i]?.length ?? 0, before.filter((id) => now.has(id)).length];
    return [fresh, stayed, now.size - fresh - stayed, before.length - stayed];
  });
  await expect.poll(() => chartOf(page)).toEqual(stages);
  await expect(page.getByText(`active contacts in Nov 2011 was ${buyers[11]?.size.toLocaleString('en')},`)).toBeVisible();
  await screenshots(page, 'retail-lifecycle');
  await page.getByRole('radio', { name: 'Table' }).click();
  await expectLinksToCount(page, client, 30);
  await expectAccessible(page);

  await page.getByRole('tab', { name: 'Frequency' }).click();
  const shown = async () => (await cellsOf(page, 'Frequency')).slice(0, 2).map((cells) => [numberIn(cells[2]), numberIn(cells[4])]);
  const byBuyer = new Map(buyersOf(sales).map((id) => [id, [] as Sale[]]));
  for (const sale of sales) byBuyer.get(sale.contact)?.push(sale);
  const expected = (tallyOf: (own: Sale[]) => number) => {
    const tallies = [...byBuyer.values()].map(tallyOf);
    return [1, 2].map((n) => [tallies.filter((tally) => tally === n).length, tallies.filter((tally) => tally >= n).length]);
  };
  await pick(page, 'Count', 'Different months');
  await expect.poll(shown).toEqual(expected((own) => new Set(own.map(monthOf)).size));
  await page.getByRole('combobox', { name: 'Count', exact: true }).selectOption('property InvoiceNo');
  await expect.poll(shown).toEqual(expected(ordersOf));
  await expectLinksToCount(page, client, 4);
  await expectAccessible(page);
  await screenshots(page, 'retail-frequency');
});
