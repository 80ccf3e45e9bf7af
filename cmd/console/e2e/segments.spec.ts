import { readFile } from 'node:fs/promises';
import type { Page, Route } from '@playwright/test';
import { quoteName, quoteText, records, type Client } from '../src/api';
import { visible } from '../src/ui/format';
import { builderLink, conditions, editor, expectCondition, serverCount, shownCount } from './clicks';
import {
  clientOf,
  createBase,
  dropIfThere,
  expect,
  expectAccessible,
  hostile,
  logInWithNewToken,
  screenshots,
  settled,
  showCode,
  test,
} from './harness';
import { retype } from './reading';

const demo = () => clientOf('demo');
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const inDialog = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
const stored = async (client: Client, name: string) => records(await client.query('SHOW SEGMENTS')).find(({ segment }) => segment === name);

async function downloaded(page: Page, submit: string): Promise<{ name: string; text: string }> {
  const [file] = await Promise.all([page.waitForEvent('download'), inDialog(page, submit).click()]);
  return { name: file.suggestedFilename(), text: await readFile(await file.path(), 'utf8') };
}

test('a segment is built, compared and saved by clicks, with the numbers of the server', async ({ page }) => {
  const steps = ["country IN ('DE', 'FR')", 'DID visit AT LEAST 2 TIMES WITHIN 9y', 'DID NOT purchase'];
  const whole = steps.join(' AND ');
  await dropIfThere('SEGMENT "Just looking"', 'demo');
  await page.goto(builderLink('demo'));
  await expect(shownCount(page)).toHaveText(await serverCount(demo(), 'TRUE'));
  const root = conditions(page);
  await (await root.add('attribute', 'country')).values('DE', 'FR');
  await (await root.add('behaviour', 'visit')).set({ 'How often': 'at least', When: 'in the last', Length: '9', 'Length, unit': 'years' });
  await (await root.add('behaviour', 'purchase')).set({ 'Did or did not': 'did not' });
  const counts = await Promise.all(steps.map((_, i) => serverCount(demo(), steps.slice(0, i + 1).join(' AND '))));
  await expect(page.getByRole('group', { name: 'Count so far' })).toHaveText(counts);
  await expect(shownCount(page)).toHaveText(await serverCount(demo(), whole));
  await expectAccessible(page);
  await screenshots(page, 'builder');

  await expect(page.getByRole('table', { name: 'Members', exact: true }).getByRole('link').first()).toHaveText(/^\S+ \S/); // a name, not an id
  await button(page, 'why?').first().click();
  await expect(page.getByRole('dialog')).toContainText('This contact is in');
  await expect(page.getByRole('dialog')).toContainText('They did Visit at least 2 times in the last 9 years');
  await inDialog(page, 'Close').click();

  await button(page, 'Save').click();
  await page.getByRole('textbox', { name: 'Name' }).fill('Just looking');
  await screenshots(page, 'save');
  await inDialog(page, 'Save').click();
  await expect(page.getByRole('heading', { name: 'Just looking' })).toBeVisible();
  await expect(page.getByText('Saved · Dynamic')).toBeVisible();
  await expect.poll(() => stored(demo(), 'Just looking')).toMatchObject({ kind: 'condition', condition: whole });

  await page.getByRole('main').getByRole('link', { name: 'Segments' }).click();
  await expect(page.getByRole('row', { name: 'Just looking' }).getByRole('cell').nth(2)).toHaveText(counts[2] ?? '');
  await expectAccessible(page);
  await screenshots(page, 'segments');
  await demo().query('DROP SEGMENT "Just looking"');
});

test(
  'the list of values finds a country by its name, says what it does not find, and stays in its place while values are ticked',
  { tag: '@slow' },
  async ({ page }) => {
    await page.goto(builderLink('demo', 'new', "country = 'DE'"));
    await button(page, 'Values: DE').click();
    const search = page.getByRole('dialog').getByRole('combobox');
    await search.fill('Atlantis');
    await expect(page.getByRole('dialog').getByRole('option')).toHaveText([/^Atlantisnot found/]);
    await search.fill('poland');
    await expect(page.getByRole('dialog').getByRole('option')).toHaveText([/^PLPoland/, /^poland/]);
    await search.clear();
    const france = page.getByRole('option', { name: 'FR', exact: true });
    await france.hover();
    const before = await france.boundingBox();
    await france.click();
    await expect(page.locator('output.big-number')).toHaveText(await serverCount(demo(), "country IN ('DE', 'FR')"));
    await france.hover();
    expect(await france.boundingBox()).toEqual(before);
  },
);

test('a condition is built by keyboard alone', { tag: '@slow' }, async ({ page }) => {
  await page.goto(builderLink('demo'));
  const choose = async (typed: string, option: string) => {
    const [search, offer] = [page.getByRole('dialog').getByRole('combobox'), page.getByRole('option', { name: option, exact: true })];
    await expect(search).toBeFocused();
    await expect(offer).toBeVisible();
    await page.keyboard.type(typed);
    await expect(search).toHaveAttribute('aria-activedescendant', String(await offer.getAttribute('id')));
    await page.keyboard.press('Enter');
  };
  await button(page, 'Add condition').press('Enter');
  await choose('city', 'City');
  await expect(button(page, 'Values: choose values')).toBeFocused();
  await page.keyboard.press('Enter');
  await choose('berl', 'Berlin');
  await expectAccessible(page);
  await page.keyboard.press('Escape');
  await expect(button(page, 'Values: Berlin')).toBeFocused();
  await expect(shownCount(page)).toHaveText(await serverCount(demo(), "city = 'Berlin'"));
});

test('text and rows follow each other, and what is unfinished or wrong is not saved', async ({ page }) => {
  await showCode(page);
  await page.goto(builderLink('demo'));
  await button(page, 'Or type a condition').click();
  await expect(editor(page)).toBeFocused();
  await retype(editor(page), 'ltv >= 100.50 AND abs(orders) > 1');
  const root = conditions(page);
  const value = page.getByRole('textbox', { name: 'Value' });
  await expect(value).toHaveValue('100.50');
  await expect(root.element).toContainText('abs(orders) > 1');
  await expect(button(page, 'Save')).toBeEnabled();

  await value.fill('1,000');
  await expect(page.getByRole('region', { name: 'Count' })).toContainText('Counted without 1 unfinished condition');
  await expectCondition(page, demo(), 'abs(orders) > 1');
  await expect(button(page, 'Save')).toBeDisabled();
  await expect(button(page, 'Export')).toBeDisabled();

  await value.fill('9007199254740993');
  await expectCondition(page, demo(), 'ltv >= 9007199254740993 AND abs(orders) > 1');
  await retype(editor(page), 'ltv >= ');
  await expect(page.getByRole('region', { name: 'Count' }).getByRole('alert')).toBeVisible();
  await expect(shownCount(page)).toHaveText('–');
  await expect(button(page, 'Save')).toBeDisabled();
});

test('what is unfinished outlasts a reload and typing, and goes only when the user says so', async ({ page }) => {
  await showCode(page);
  await page.goto(builderLink('demo', 'saved/vip'));
  const value = page.getByRole('textbox', { name: 'Value' }).first();
  await value.fill('1,000');
  await expect(page).toHaveURL(/1%2C000/);
  const link = page.url();
  await page.reload();
  await expect(value).toHaveValue('1,000');
  await expect(editor(page)).toHaveText('orders >= 4');
  await editor(page).press('End');
  await page.keyboard.type('0');
  await expect(editor(page)).toHaveText('orders >= 4');
  await expect(page.getByText('Counted without 1 unfinished condition')).toBeVisible();
  await expect(button(page, 'Save')).toBeDisabled();

  await button(page, 'Remove what is unfinished').click();
  await expect(value).toHaveValue('4');
  await retype(editor(page), 'orders >= 4 AND ltv >');
  await expect(page).toHaveURL(/ltv\+%3E$/);
  await page.reload();
  await expect(editor(page)).toHaveText('orders >= 4 AND ltv >');
  await expect(button(page, 'Save')).toBeDisabled();

  await page.goto(link.slice(0, -20));
  await expect(page.getByText('This link is damaged')).toBeVisible();
});

test('an edit cancels the count before it, and nothing else is asked until the count has come', { tag: '@slow' }, async ({ page }) => {
  await page.goto(builderLink('demo', 'new', 'orders >= 1 AND email_opt_in'));
  await expect(page.getByRole('region', { name: 'Count' })).toContainText('exact');
  await settled(page);
  // This page cannot cancel, as if each answer had been under way already.
  await page.evaluate(() => {
    const send = window.fetch.bind(window);
    window.fetch = (path, init) => {
      init?.signal?.addEventListener('abort', () => document.body.toggleAttribute('data-cancelled', true));
      return send(path, { ...init, signal: null });
    };
  });
  const asked: string[] = [];
  let hold: (route: Route) => void;
  const held = new Promise<Route>((resolve) => (hold = resolve));
  await page.route('**/v1/query*', (route) => {
    const { statement } = route.request().postDataJSON() as { statement: string };
    asked.push(statement);
    return statement.includes('"y":2}') ? hold(route) : route.continue();
  });
  const value = page.getByRole('textbox', { name: 'Value' });
  await value.fill('2');
  const late = await held;
  await expectCondition(page, demo(), 'orders >= 2 AND email_opt_in');
  await expect(page.getByRole('region', { name: 'Count' }).locator('[aria-busy="true"]')).toBeVisible();
  expect(asked).toHaveLength(1);

  await value.fill('3');
  const newest = await serverCount(demo(), 'orders >= 3 AND email_opt_in');
  await expect(shownCount(page)).toHaveText(newest);
  await expect(page.locator('body')).toHaveAttribute('data-cancelled');
  await late.continue();
  await (await late.request().response())?.finished();
  await settled(page);
  expect(await shownCount(page).innerText()).toBe(newest);
  expect(await serverCount(demo(), 'orders >= 2 AND email_opt_in')).not.toBe(newest);
});

test('a contact is followed into a live segment, whose change says first what its trigger gets', async ({ page }) => {
  await showCode(page);
  const client = await createBase(
    'following',
    "UPSERT CONTACT 'anna' SET ltv = 100, name = 'Anna Nowak'",
    "UPSERT CONTACT 'ben' SET ltv = 400",
    "UPSERT CONTACT 'nobody'",
  );
  await client.query('CREATE LIVE SEGMENT vip AS ltv > 500');
  await page.goto(builderLink(client.base, 'saved/vip'));
  const feed = page.getByRole('region', { name: 'As it happens' });
  await expect(feed).toContainText('watching');
  await client.query("UPSERT CONTACT 'anna' SET ltv = 900");
  await expect(feed.getByRole('row', { name: 'Anna Nowak' })).toContainText('entered');
  await expect(shownCount(page)).toHaveText('1');
  await screenshots(page, 'live');

  await client.query(`CREATE TRIGGER welcome ON SEGMENT vip ENTERED POST '${process.env.CONSOLE_URL}/nowhere'`);
  await client.query('PAUSE TRIGGER welcome');

  await conditions(page).set({ Operator: 'is less than' });
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toContainText('1 enter1 leave0 stay');
  await expect(page.getByRole('dialog')).toContainText('1 contact will be sent to welcome once it is resumed');
  await page.getByRole('radio', { name: /^Send/ }).check();
  await screenshots(page, 'replace');
  expect(await stored(client, 'vip')).toMatchObject({ condition: 'ltv > 500' });
  await inDialog(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  expect(await stored(client, 'vip')).toMatchObject({ kind: 'live', condition: 'ltv < 500' });
  await expect(editor(page)).toHaveText('ltv < 500');
  await expect(page.getByText('Not saved')).toHaveCount(0);
  await client.query('DROP TRIGGER welcome');
});

test('markup and control characters stay text, also in an export', async ({ page }) => {
  const [name, formula] = [hostile.replace('\u001b', ''), '=1+1'];
  const client = await createBase(
    'hostile_segments',
    `UPSERT CONTACT ${quoteText(name)} SET ${quoteName(name)} = ${quoteText(hostile)}, note = '${formula}'`,
    `CREATE SEGMENT ${quoteName(name)} AS note IS NOT NULL`,
  );
  await page.goto(`/#/segments?base=${client.base}`);
  await page.getByRole('link', { name: visible(name) }).click();
  await (await conditions(page).add('attribute', visible(name))).values(visible(hostile));
  await expect(page.getByRole('table', { name: 'Members', exact: true })).toContainText(visible(hostile));
  await expect(shownCount(page)).toHaveText('1');
  await button(page, 'Export').click();
  await screenshots(page, 'export');
  expect((await downloaded(page, 'Download')).text).toContain(`"=""${formula}"""`);
  await expect(page.locator('img[src]')).toHaveCount(0);
});

test('a reader is told where the export is cut, and what is left out', async ({ page }) => {
  const client = await createBase('many', 'CREATE ATTRIBUTE email TEXT PERSONAL');
  const body = ['id,email', ...Array.from({ length: 10_001 }, (_, i) => `c${i},c${i}@mail.example`)].join('\n');
  await client.request(client.basePath('contacts'), { method: 'POST', headers: { 'Content-Type': 'text/csv' }, body });
  await logInWithNewToken(page, 'segment_reader', 'read ON many');
  await page.goto(builderLink('many'));
  await button(page, 'Export').click();
  await expect(page.getByRole('dialog')).toContainText('only 10,000 of the 10,001 members');
  await expect(page.getByRole('dialog')).toContainText('need the role personal: Email');
  const { name, text } = await downloaded(page, 'Download the first 10,000');
  expect([name, text.trim().split('\n').length, text.includes('@')]).toEqual(['segment-first-10000.csv', 10_001, false]);
});

test('a token that only counts gets its numbers, and none below its minimum', async ({ page }) => {
  await logInWithNewToken(page, 'segment_counter', 'count ON demo WITH (minimum = 10)');
  await page.goto(builderLink('demo', 'new', "country = 'DE' AND ltv > 99999"));
  await expect(page.getByRole('group', { name: 'Count so far' })).toHaveText([await serverCount(demo(), "country = 'DE'"), 'few']);
  await settled(page);
  await expect(page.getByRole('alert')).toHaveCount(0);
  await expect(page.getByRole('button', { name: /^(Save|Export|why\?)$/ })).toHaveCount(0);
});
