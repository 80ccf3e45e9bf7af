// Works the insights as a user does.
import { readFile } from 'node:fs/promises';
import type { Locator, Page } from '@playwright/test';
import type { Client } from '../src/api/client';
import { expect, settled } from './harness';

export const insightLink = (base: string, insight: string, params: Record<string, string> = {}) =>
  `/#/insights/${insight}?${new URLSearchParams({ base, ...params }).toString()}`;

export const lineOf = (page: Page, name: string): Locator => page.getByRole('group', { name, exact: true });

/** Picks an option of a chip. */
export async function pick(within: Page | Locator, label: string, option: string): Promise<void> {
  await within.getByRole('combobox', { name: label, exact: true }).selectOption({ label: option });
}

/** Gives the events of a line the filter that a property has a value. */
export async function filterBy(line: Locator, property: string, value: string): Promise<void> {
  const list = line.page().getByRole('dialog');
  await line.getByRole('button', { name: /where$/i }).click();
  await list.getByRole('option', { name: property, exact: true }).click();
  await expect(list).toHaveCount(0);
  await line.getByRole('button', { name: /^Values:/ }).click();
  await list.getByRole('option', { name: value, exact: true }).click();
  await list.getByRole('button', { name: 'Done' }).click();
  await expect(list).toHaveCount(0);
}

const conditionIn = (href: string) => new URLSearchParams(href.slice(href.indexOf('?'))).get('condition') ?? '';

/** The ids of the contacts that the link in an element leads to, in order. */
export async function idsBehind(element: Locator, client: Client): Promise<string[]> {
  const condition = conditionIn((await element.getByRole('link').getAttribute('href')) ?? '');
  return (await client.query(`SELECT id FROM contacts WHERE ${condition}`)).rows.map(([id]) => String(id)).sort();
}

/** Checks that the page has at least so many numbers that lead to contacts, and that each leads to as many as it says. */
export async function expectLinksToCount(page: Page, client: Client, atLeast: number): Promise<void> {
  await settled(page);
  const links = await page
    .locator('.insight a.contacts-link')
    .evaluateAll((all) => all.map((a) => ({ href: a.getAttribute('href') ?? '', text: (a.querySelector('.unseen') ?? a).textContent })));
  expect(links.length).toBeGreaterThanOrEqual(atLeast);
  const counts = await Promise.all(links.map(async ({ href }) => (await client.query(`COUNT ${conditionIn(href)}`)).rows[0]?.[0]));
  expect(counts).toEqual(links.map(({ text }) => text.replace(/[,*]/g, '')));
}

/** Downloads the insight, and returns the lines of the file. */
export async function downloaded(page: Page): Promise<string[]> {
  await settled(page);
  await page.getByRole('button', { name: 'Download' }).click();
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem').first().click()]);
  return (await readFile(await file.path(), 'utf8')).slice(1).trimEnd().split('\r\n');
}
