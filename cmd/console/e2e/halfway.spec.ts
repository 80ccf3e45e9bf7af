// The server refuses the last write of each action on data and contacts. Then nothing has changed, or the page says what has.
import type { Locator, Page } from '@playwright/test';
import { createBase, dropIfThere, expect } from './harness';
import { button, field, mailChannel, people, pickFile, test } from './mailing';
import { choose } from './reading';

interface Action {
  given: string[];
  place: string;
  /** Leads up to the last button, and returns it. */
  open: (page: Page) => Promise<Locator>;
  /** Matches the address or the body of the last write. Dry runs pass. */
  last: RegExp;
  /** What the page says is done. Without it the base must be unchanged. */
  done?: string;
}

const inDialog = (page: Page, name: string) => button(page.getByRole('dialog'), name);
const ann = people('ann');

const loading = (file: string, label: string) => async (page: Page) => {
  await pickFile(page, file, 'buy.csv');
  return button(page, label);
};
const asking = (opener: string, submit: string, file?: string) => async (page: Page) => {
  if (file) await pickFile(page, file, 'buy.csv');
  await page.getByRole('button', { name: opener }).click();
  return inDialog(page, submit);
};

const actions: Record<string, Action> = {
  'changing an attribute': {
    given: ["UPSERT CONTACT 'a' SET score = 1"],
    place: 'data/attributes/score?',
    open: async (page) => {
      await page.getByRole('button', { name: /^Edit/ }).first().click();
      await choose(page, 'Type', 'Text');
      await field(page, 'Display name').fill('Points');
      return inDialog(page, 'Save');
    },
    last: /display_name/,
    done: 'The type is changed',
  },
  'loading contacts': {
    given: [],
    place: 'data/load?',
    open: loading('id,phone\na,+4790000001', 'Load 1 row'),
    last: /COPY contacts.*id = id/,
    done: 'New attributes are created',
  },
  'loading lines of orders': {
    given: [],
    place: 'data/load?',
    open: loading('order_id,customer,date,amount\n1,a,2026-01-01,1\n1,a,2026-01-01,2', 'Load 2 rows'),
    last: /orders\.parquet/,
    done: 'The rows are loaded',
  },
  'answering a question': {
    given: ["TRACK buy FOR 'a' AT '2026-01-05' (amount = 1)"],
    place: 'data/load?',
    open: loading('contact,time,amount\na,2026-01-05,2', 'They are corrections, and replace their events'),
    last: /ALTER EVENT/,
  },
  'creating the buyers': {
    given: [],
    place: 'data/load?',
    open: asking('Create the contacts…', 'Create them', 'order_id,email,date\n1,a@mail.example,2026-01-01'),
    last: /create_missing/,
    done: 'The attribute is created',
  },
  'merging duplicates': {
    given: ['ann', 'ben'].flatMap((name) => [...people(name), `UPSERT CONTACT '${name}@mail.example' SET email = '${name}@mail.example'`]),
    place: 'data/load?',
    open: asking('Merge them…', 'Merge'),
    last: /MERGE CONTACT 'ben/,
    done: '1 duplicate merged so far',
  },
  'undoing a list': {
    given: [...ann, mailChannel(), "UNSUBSCRIBE ADDRESS 'ann@mail.example' AT NULL"],
    place: 'data/load?rows=unsubscribed&',
    open: asking('Undo the list of', 'Undo the list'),
    last: /DELETE FROM channel_choices/,
  },
  'editing a contact': {
    given: ann,
    place: 'contacts/ann?',
    open: async (page) => {
      await button(page, 'Edit').click();
      await field(page, 'Email').fill('new@mail.example');
      return asking('Review', 'Save')(page);
    },
    last: /only_existing/,
  },
  'erasing a contact': { given: ann, place: 'contacts/ann?', open: asking('Erase…', 'Erase for good'), last: /DELETE CONTACT/ },
};

test.afterEach(() => dropIfThere('BASE halfway'));

for (const [index, [name, { given, place, open, last, done }]] of Object.entries(actions).entries()) {
  test(`${name} is refused at its last write`, index === 0 ? {} : { tag: '@slow' }, async ({ page }) => {
    const client = await createBase('halfway', ...given);
    const state = () =>
      Promise.all(
        ['SHOW DEFINITIONS', 'SELECT * FROM contacts', 'SELECT * FROM channel_choices'].map(
          async (text) => (await client.query(text)).rows,
        ),
      );
    const before = await state();
    await page.goto(`/#/${place}base=halfway`);
    const submit = await open(page);
    await expect(submit).toBeEnabled();
    await page.route('**/v1/**', (route) => {
      const request = route.request();
      const text = `${decodeURIComponent(request.url().replaceAll('+', ' '))} ${request.postData() ?? ''}`;
      if (!last.test(text) || text.includes('dry_run')) return route.continue();
      return route.fulfill({ status: 507, json: { error: { code: 'UNAVAILABLE', message: 'the disk is full' } } });
    });
    await submit.click();
    await expect(page.getByRole('alert')).toContainText(/the disk is full/i);
    if (done) await expect(page.getByText(done)).toBeVisible();
    else expect(await state()).toEqual(before);
  });
}
