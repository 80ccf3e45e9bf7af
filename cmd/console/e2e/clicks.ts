// Works the builder as a user does: by the names of its controls.
import type { Locator, Page } from '@playwright/test';
import { numberOf, type Client } from '../src/api';
import { checkText } from '../src/builder/check';
import { formatNumber } from '../src/ui/format';
import { readable } from '../src/ui/names';
import { expect } from './harness';

const sections: Record<string, string> = {
  attribute: 'Who they are',
  property: 'Properties',
  behaviour: 'What they did',
  segment: 'Segments',
};
const rarerKinds: Record<string, string> = {
  aggregate: 'Total or number',
  sequence: 'Steps in order',
  group: 'Group',
  Object: 'Something they have',
};

/** Matches a name as it is, or as the console makes it readable. */
function called(name: string): RegExp {
  const forms = [name, readable(name), name.split('.').map(readable).join(': ')];
  return new RegExp(
    `^(${forms.map((form) => form.replace(/[^\w ]/g, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`)).join('|')})$`,
  );
}

/** A group or a row of the builder. Each method takes the last control of its name, which is the one that appeared last. */
export class Part {
  constructor(readonly element: Locator) {}

  private get list(): Locator {
    return this.element.page().getByRole('dialog');
  }

  /** Adds a row to this group. With a rarer kind, `name` is picked in the list that the row opens. */
  async add(kind: string, name?: string): Promise<Part> {
    await this.press(kind === 'property' ? 'Add property' : 'Add condition');
    const section = sections[kind];
    if (section && name) {
      await this.list
        .getByRole('group', { name: section })
        .getByRole('option', { name: called(name) })
        .click();
      await expect(this.list).toHaveCount(0);
    } else {
      await this.list
        .getByRole('option', { name: rarerKinds[kind] ?? kind, exact: true })
        .last()
        .click();
      if (name) await this.option(name);
    }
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
    await this.list.getByRole('option', { name: called(name) }).click();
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
    await this.tick(names.map(called));
  }

  /** Picks values that the builder offers from the data. */
  async values(...values: string[]): Promise<void> {
    await this.open('Values');
    await this.tick(values);
  }

  private async tick(names: (string | RegExp)[]): Promise<void> {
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

/** Shows code, and waits until the text beside the builder is the same condition as `expected`. */
export async function expectCondition(page: Page, client: Client, expected: string): Promise<void> {
  const { tree, error } = await checkText(client, expected);
  expect(error).toBeUndefined();
  await page.getByRole('switch', { name: 'Show code' }).check();
  await expect.poll(async () => (await checkText(client, await editor(page).innerText())).tree, { intervals: [50] }).toEqual(tree);
}
