// Works the builder as a user does: by the names of its controls.
import type { Locator, Page } from '@playwright/test';
import { numberOf, type Client } from '../src/api';
import { checkText } from '../src/builder/check';
import { formatNumber } from '../src/ui/format';
import { expect } from './harness';

/** A group or a row of the builder. Each method takes the last control of its name, which is the one that appeared last. */
export class Part {
  constructor(readonly element: Locator) {}

  private get list(): Locator {
    return this.element.page().getByRole('dialog');
  }

  /** Adds a row to this group, and picks a name in the list that opens. */
  async add(kind: string, name?: string): Promise<Part> {
    if (/^[A-Z]/.test(kind)) {
      await this.element.getByRole('button', { name: 'more', exact: true }).last().click();
      await this.element.page().getByRole('menuitem', { name: kind }).click();
    } else {
      await this.press(`+ ${kind}`);
    }
    if (name) await this.option(name);
    return this.lastRow();
  }

  /** Gives this row a filter, and returns the filter's first row. */
  async where(property: string): Promise<Part> {
    await this.press('+ where');
    await this.option(property);
    return this.inner('Where').lastRow();
  }

  inner(name: string, index = -1): Part {
    return new Part(this.element.getByRole('group', { name, exact: true }).nth(index));
  }

  private async lastRow(): Promise<Part> {
    const rows = this.element.getByRole('group', { name: /^Condition \d/ });
    const topmost = rows.and(this.element.locator(':scope > *, :scope > * > .nested > *, .root-group > *'));
    return new Part(topmost.nth((await topmost.count()) - 1));
  }

  async press(name: string): Promise<void> {
    await this.element.getByRole('button', { name, exact: true }).last().click();
  }

  async option(name: string): Promise<void> {
    await this.list.getByRole('option', { name, exact: true }).click();
    await expect(this.list).toHaveCount(0);
  }

  async pick(label: string, name: string): Promise<void> {
    await this.open(label);
    await this.option(name);
  }

  private async open(label: string): Promise<void> {
    await this.element
      .getByRole('button', { name: new RegExp(`^${label}:`) })
      .last()
      .click();
  }

  async alsoEvents(...names: string[]): Promise<void> {
    await this.open('Event');
    await this.list.getByRole('checkbox', { name: 'Any of several' }).check();
    await this.tick(names);
  }

  /** Picks values that the builder offers from the data. */
  async values(...values: string[]): Promise<void> {
    await this.open('Values');
    await this.tick(values);
  }

  private async tick(names: string[]): Promise<void> {
    for (const name of names) await this.list.getByRole('option', { name, exact: true }).click();
    await this.list.getByRole('button', { name: 'Done' }).click();
    await expect(this.list).toHaveCount(0);
  }

  /** Fills the controls of these names in their order: a list with its words, a field with its text. */
  async set(controls: Record<string, string>): Promise<void> {
    for (const [label, value] of Object.entries(controls)) {
      const control = this.element.getByLabel(label, { exact: true }).last();
      if (await control.evaluate((element) => element instanceof HTMLSelectElement)) await control.selectOption({ label: value });
      else await control.fill(value);
    }
  }

  async menu(entry: string): Promise<void> {
    await this.press('More for this condition');
    await this.element.page().getByRole('menuitem', { name: entry }).click();
  }
}

export const conditions = (page: Page): Part => new Part(page.getByRole('region', { name: 'Conditions' }));
export const shownCount = (page: Page): Locator => page.getByRole('status', { name: 'Contacts in this segment' });
export const editor = (page: Page): Locator => page.getByRole('textbox', { name: 'Condition as text' });

export function builderLink(base: string, path = 'new', condition?: string): string {
  return `/#/segments/${path}?${new URLSearchParams(condition ? { base, condition } : { base }).toString()}`;
}

export async function serverCount(client: Client, condition: string): Promise<string> {
  return formatNumber(numberOf((await client.query(`COUNT ${condition}`)).rows[0]?.[0]) ?? 'null');
}

/** Waits until the text beside the builder is the same condition as `expected`. */
export async function expectCondition(page: Page, client: Client, expected: string): Promise<void> {
  const { tree, error } = await checkText(client, expected);
  expect(error).toBeUndefined();
  await expect.poll(async () => (await checkText(client, await editor(page).innerText())).tree, { intervals: [50] }).toEqual(tree);
}
