// Reads and sets what is on a page, as a user would.
import type { Locator, Page } from '@playwright/test';
import { expect, hostile } from './harness';

/** How a page shows the hostile text. */
export const hostileShown = `<img src=x onerror="throw 1">'␛[31m\\u202e`;

/** What of the hostile text a name may have, and how a page shows it. */
export const hostileName = hostile.replace('\u001b', '');
export const hostileNameShown = hostileShown.replace('␛', '');

/** The texts of the cells of a table's body. */
export function cellsOf(within: Page | Locator, table: string): Promise<string[][]> {
  return within
    .getByRole('table', { name: table, exact: true })
    .locator('tbody tr')
    .evaluateAll((rows) => rows.map((row) => [...row.children].map((cell) => cell.textContent.trim())));
}

/** Replaces the text of an editor. Locator.fill would select it behind the editor's back, and a redraw in between would undo that. */
export async function retype(editor: Locator, text: string): Promise<void> {
  await editor.press('ControlOrMeta+a');
  await editor.page().keyboard.insertText(text);
  await expect(editor).toHaveText(text);
}

/** Picks an option of a select, whose name is its value and then its label. */
export async function choose(page: Page, label: string, option: string): Promise<void> {
  await page.getByRole('button', { name: new RegExp(` ${label}$`) }).click();
  await page.getByRole('option', { name: option, exact: true }).click();
  await page.getByRole('listbox').waitFor({ state: 'detached' });
}
