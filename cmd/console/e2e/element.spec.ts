// The builder as <muster-builder> in another page.
import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import { conditions, editor, serverCount, shownCount } from './clicks';
import { clientOf, expect, expectAccessible, screenshots, settled, test } from './harness';

const demo = () => clientOf('demo');
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const assign = (page: Page, properties: object) =>
  page.locator('muster-builder').evaluate((element, given) => void Object.assign(element, given), properties);

test('the custom element asks through its function, and emits text and tree', async ({ page }) => {
  await page.goto('/embed.html');
  const emitted = async () => JSON.parse(await page.getByRole('status', { name: 'Emitted' }).innerText()) as unknown;
  const row = await conditions(page).add('attribute', 'country');
  await expect.poll(emitted).toEqual({ text: null, tree: null });
  await row.values('DE');
  await expect.poll(emitted).toEqual({ text: "country = 'DE'", tree: { type: 'compare', op: '=', x: { name: 'country' }, y: 'DE' } });
  await expect(shownCount(page)).toHaveText(await serverCount(demo(), "country = 'DE'"));
  await screenshots(page, 'element');

  await page.locator('muster-builder').evaluate((element) => Object.assign(element, { tree: { name: 'email_opt_in' } }));
  await expect(editor(page)).toHaveText('email_opt_in');
  await page.locator('muster-builder').evaluate((element) => element.setAttribute('value', 'not  sms_opt_in'));
  await expect.poll(emitted).toMatchObject({ text: 'NOT sms_opt_in' });
  await page.locator('muster-builder').evaluate((element) => Object.assign(element, { request: () => Promise.reject(new Error('away')) }));
  await expect(page.getByRole('alert').first()).toContainText('cannot be reached');
});

test('a page chooses what the element offers, what that is called, and which parts are shown', { tag: '@slow' }, async ({ page }) => {
  await page.goto('/embed.html');
  const options = {
    attributes: ['country', 'ltv'],
    events: ['purchase'],
    properties: ['purchase.amount'],
    segments: [],
    hide: ['text', 'steps', 'sequence', 'rank', 'random', 'response', 'object'],
    labels: { attributes: { ltv: 'Spent so far' }, events: { purchase: 'Order' }, properties: { 'purchase.amount': 'Basket' } },
  };
  await assign(page, { options, value: 'ltv > 500 AND orders > 1' });
  await expect(conditions(page).element).toContainText('Contacts whose Spent so far is more than 500');
  await expect(button(page, 'Attribute: Orders')).toBeVisible(); // it is not offered, but the condition has it
  await expect(shownCount(page)).toHaveText(await serverCount(demo(), 'ltv > 500 AND orders > 1'));
  await expect(page.getByRole('region', { name: 'As text' }).or(page.getByRole('group', { name: 'Count so far' }))).toHaveCount(0);

  await button(page, 'Add condition').click();
  const offers = page.getByRole('dialog').getByRole('option');
  await expect(offers).toHaveText(['Country', 'Spent so far', 'Order', /^Group/, /^Total or number/]);
  await page.getByRole('dialog').getByRole('combobox').fill('certain');
  await expect(offers).toHaveText(['Order with a certain Basket']);

  await expect(assign(page, { options: { atributes: [] } })).rejects.toThrow('there is no option atributes');
  await expect(assign(page, { options: { hide: ['code'] } })).rejects.toThrow('options.hide must be an array of some of text,');
});

test('the German texts leave nothing of the element in English', { tag: '@slow' }, async ({ page }) => {
  const german = JSON.parse(readFileSync('../../docs/how-to/builder.de.json', 'utf8')) as Record<string, string>;
  const value = [
    "country IN ('DE', 'FR') AND (email_opt_in OR ltv BETWEEN 1 AND 900) AND ANNIVERSARY(birthday) WITHIN NEXT 300d",
    'DID purchase[amount > 5] AT LEAST 1 TIMES BETWEEN 900d AND 1d AGO AND NOT IN SEGMENT vip',
    'DID SEQUENCE (visit THEN purchase WITHIN 7d) AND IN TOP 90 PERCENT BY sum(purchase.amount)',
  ].join(' AND ');
  await page.goto('/embed.html');
  await page.locator('muster-builder').evaluate(
    (element, { german, value }) => {
      const lacking = new Set<string>();
      const texts = (english: string) => german[english] ?? void lacking.add(english);
      Object.assign(element, { options: { texts, locale: 'de' }, value, lacking });
    },
    { german, value },
  );
  await expect(page.getByRole('group', { name: 'Bedingung 7' })).toBeVisible();
  const total = (await serverCount(demo(), 'TRUE')).replace(',', '.');
  await expect(page.getByRole('region', { name: 'Anzahl' })).toContainText(`von ${total} Kontakten`);
  await expectAccessible(page);
  await screenshots(page, 'german');
  for (const opener of ['Werte: DE, FR', 'Attribut: Country', 'Ereignis: Purchase', 'Bedingung hinzufügen']) {
    await button(page, opener).first().click();
    await expect(page.getByRole('dialog')).toBeVisible();
    await settled(page);
    await page.keyboard.press('Escape');
    await expect(page.getByRole('dialog')).toHaveCount(0);
  }
  const lacking = await page.locator('muster-builder').evaluate((element) => [...(Reflect.get(element, 'lacking') as Set<string>)]);
  expect(lacking).toEqual([]);
  // A text that never asks for its translation is not among those.
  const shown = await page.getByRole('region', { name: 'Bedingungen' }).innerText();
  expect(shown.match(/\b(the|and|of|is|did|days|where|contacts|condition)\b/gi)).toBeNull();
});

test('an element that is moved keeps its unfinished row', async ({ page }) => {
  await page.goto('/embed.html');
  await assign(page, { value: 'ltv > 500 AND email_opt_in' });
  await page.getByRole('textbox', { name: 'Value' }).fill('1,000');
  await expect(page.getByText('Counted without 1 unfinished condition')).toBeVisible();
  await page.locator('muster-builder').evaluate((element) => element.parentElement?.append(element));
  await expect(page.getByRole('textbox', { name: 'Value' })).toHaveValue('1,000');
  await expect(page.locator('muster-builder')).toHaveJSProperty('value', null);
});
