// Segments and insights after the first success: things are renamed or hidden, lists are untidy, and saves fail halfway.
import type { Page } from '@playwright/test';
import type { Client } from '../src/api';
import { builderLink, shownCount } from './clicks';
import { createBase, expect, logInWithNewToken, screenshots, settled, test } from './harness';
import { insightLink, pick } from './insights';
import { cellsOf, choose } from './reading';

const slow = { tag: '@slow' };
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const inDialog = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
const nameField = (page: Page) => page.getByRole('textbox', { name: 'Name' });

/** Each of 40 contacts has bought for 5 in January 2020. The first 20 came back in February, and the first 3 in March. */
async function createShop(...statements: string[]): Promise<Client> {
  const client = await createBase('saved_work', 'CREATE ATTRIBUTE email TEXT PERSONAL', 'CREATE EVENT visit ()');
  const people = Array.from({ length: 40 }, (_, n) => ({ id: `c${n}`, email: `p${n}@example.com`, n, city: `town ${n % 39}` }));
  await client.post(client.basePath('contacts'), people);
  const purchases = [40, 20, 3].flatMap((count, month) =>
    people.slice(0, count).map(({ id }) => ({ contact: id, time: `2020-0${month + 1}-10T12:00:00Z`, amount: 5, points: 1 })),
  );
  await client.post(client.basePath('events', 'purchase'), purchases);
  for (const statement of ['CREATE SEGMENT vip AS n < 2', ...statements]) await client.query(statement);
  return client;
}

async function saveInsight(page: Page, choices: Record<string, string>): Promise<void> {
  await page.goto(insightLink('saved_work', 'trend', { event: 'purchase', grain: 'all', period: 'all', ...choices }));
  await button(page, 'Save').click();
  await nameField(page).fill('Mine');
  await inDialog(page, 'Save').click();
}

test('a saved insight follows renames, and otherwise says what is gone', async ({ page }) => {
  const client = await createShop();
  await saveInsight(page, { segment: 'vip', measure: 'sum amount', split: 'contact.city' });
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await page.goto(insightLink('saved_work', 'saved'));
  const tile = page.getByRole('region', { name: 'Mine' });
  const after = async (statements: string[], shown: string) => {
    for (const statement of statements) await client.query(statement);
    await page.reload();
    await expect(tile).toContainText(shown);
  };
  const renames = ['SEGMENT vip TO best', 'EVENT purchase TO sale', 'ATTRIBUTE city TO town'].map((what) => `RENAME ${what}`);
  await after([...renames, 'CREATE SEGMENT vip AS TRUE'], 'Sale: total of Amount is 30 ');
  await expect(tile).toContainText('“town 0” leads with 15');
  await after(
    ['DROP SEGMENT vip', 'DROP SEGMENT best', 'ALTER EVENT sale DROP amount'],
    'needs the property “amount” and the segment “vip”',
  );
  await expect(tile.getByRole('table')).toHaveCount(0);
  await screenshots(page, 'gone-tile');
  await tile.getByRole('link', { name: 'Open' }).click();
  await expect(button(page, 'Save')).toBeDisabled();
  await screenshots(page, 'gone-form');
  await pick(page, 'Among', 'All contacts');
  await pick(page, 'Measure', 'Number of events');
  await expect(page.getByText('Sale: number of events is 63 ')).toBeVisible();
  await page.goto(insightLink('saved_work', 'saved'));
  await after(['DROP EVENT sale'], 'needs the event “purchase”');
});

test('each kind of insight is on the dashboard what it was when it was saved', slow, async ({ page }) => {
  const verdict = '.conclusion, .loaded > .notice:has(+ .table-scroll)';
  const said = new Map<string, string>();
  for (const kind of ['trend', 'funnel', 'paths', 'cohorts', 'lifecycle', 'frequency', 'heatmap', 'experiment', 'together']) {
    await page.goto('about:blank');
    await page.goto(insightLink('demo', kind, { segment: 'customers' }));
    said.set(kind, await page.locator(verdict).last().innerText());
    await button(page, 'Save').click();
    await nameField(page).fill(`My ${kind}`);
    await choose(page, 'Kept', 'Only in this browser');
    await inDialog(page, 'Save').click();
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(`My ${kind}`);
  }
  await page.setViewportSize({ width: 1400, height: 9000 });
  await page.getByRole('tab', { name: 'Dashboard' }).click();
  for (const [kind, conclusion] of said) {
    await expect(
      page
        .getByRole('region', { name: `My ${kind}` })
        .locator(verdict)
        .last(),
    ).toHaveText(conclusion);
  }
});

test('cohorts have no average where a minimum hides a part of it', async ({ page }) => {
  const client = await createShop();
  await logInWithNewToken(page, 'cohort_counter', 'count ON saved_work WITH (minimum = 10)');
  const averages = async () => (await cellsOf(page, 'Cohorts')).at(-1)?.slice(2, 4);
  const arrive = async (count: number, month: string) => {
    const rows = Array.from({ length: count }, (_, i) => ({ contact: `${month} ${i}`, time: `${month}-10T12:00:00Z` }));
    await client.post(client.basePath('events', 'purchase'), rows);
    await page.reload();
  };
  await page.goto(insightLink('saved_work', 'cohorts', { period: 'custom', from: '2019-01-01', to: '2020-12-31', grain: 'month' }));
  await expect.poll(averages).toEqual(['100 %', '50 %']);
  // Nobody of this cohort comes back, which is hidden. The other cohort alone would still give 50 %.
  await arrive(10, '2019-12');
  await expect.poll(averages).toEqual(['100 %', '–']);
  await expect(page.getByText('On average')).toHaveCount(0);
  await screenshots(page, 'cohorts-hidden');
  await arrive(2, '2019-11');
  await expect.poll(averages).toEqual(['–', '–']);
  await page.getByRole('tab', { name: 'Frequency' }).click();
  await expect.poll(async () => (await cellsOf(page, 'Frequency')).slice(1, 3).map((row) => row[2])).toEqual(['17', '–']);
});

test('each pasted address is matched or listed, and a user without personal is told why none is', async ({ page }) => {
  await createShop();
  const paste = (text: string) => page.getByRole('textbox', { name: /^Paste/ }).fill(text);
  await page.goto('/#/segments/from-list?base=saved_work');
  await paste("p1@example.com\nDoe, Jo <p2@example.com>\np3@example.com, x@example.com\nmailto:p4@example.com\n'p5@example.com'");
  await expect(button(page, 'Save with 5 contacts')).toBeVisible();
  await expect(page.getByRole('list', { name: 'Not found' })).toHaveText('x@example.com');
  await paste('name,email\nAnn,p1@example.com\nBen,p2@example.com\nDoe, Jo,p3@example.com');
  await expect(page.getByRole('list', { name: 'In other columns' })).toHaveText('p3@example.com');
  await screenshots(page, 'other-columns');
  await button(page, 'Use all columns').click();
  await expect(button(page, 'Save with 3 contacts')).toBeVisible();

  await logInWithNewToken(page, 'list_maker', 'read, define ON saved_work');
  await page.reload();
  await paste('p1@example.com');
  await expect(page.getByText('needs the role personal')).toBeVisible();
  await expect(page.getByText('find no contact')).toHaveCount(0);
  await screenshots(page, 'list-without-personal');
});

interface Write {
  /** Matches the body of its last request. */
  last: RegExp;
  submit: (page: Page) => Promise<void>;
  /** What the page says of the requests before. Without it they have changed no segment. */
  done?: string;
}

async function fromMore(page: Page, item: string): Promise<void> {
  await page.goto(builderLink('saved_work', 'saved/vip'));
  await button(page, 'More').click();
  await page.getByRole('menuitem', { name: item }).click();
}

async function saveNew(page: Page, condition = 'n < 7'): Promise<void> {
  await page.goto(`/#/segments/new?${new URLSearchParams({ base: 'saved_work', condition }).toString()}`);
  await button(page, 'Save').click();
  await nameField(page).fill('fresh');
}

async function saveList(page: Page): Promise<void> {
  await page.goto('/#/segments/from-list?base=saved_work');
  await page.getByRole('textbox', { name: /^Paste/ }).fill('c1\nc2');
  await nameField(page).fill('fresh');
  await page.getByRole('textbox', { name: 'Description' }).fill('Of the fair');
  await button(page, 'Save with 2 contacts').click();
}

const writes: Record<string, Write> = {
  'saving a segment': { last: /CREATE SEGMENT fresh/, submit: (page) => saveNew(page).then(() => inDialog(page, 'Save').click()) },
  'replacing a segment': {
    last: /CREATE OR REPLACE(?!.*dry_run)/,
    submit: async (page) => {
      await page.goto(builderLink('saved_work', 'saved/vip'));
      await button(page, 'Save').click();
      await inDialog(page, 'Save').click();
    },
  },
  'deleting a segment': { last: /DROP SEGMENT/, submit: (page) => fromMore(page, 'Delete').then(() => inDialog(page, 'Delete').click()) },
  'renaming and describing': {
    last: /RENAME SEGMENT/,
    done: 'The description and the labels are saved, and then it stopped',
    submit: async (page) => {
      await fromMore(page, 'Rename or describe');
      await nameField(page).fill('best');
      await page.getByRole('textbox', { name: 'Description' }).fill('The best');
      await inDialog(page, 'Save').click();
    },
  },
  'saving a list': { last: /ALTER SEGMENT/, done: 'The list is saved without its description', submit: saveList },
  'sharing the first insight': {
    last: /UPSERT LOOKUP/,
    done: 'An empty place for shared insights is made',
    submit: (page) => saveInsight(page, {}),
  },
};

for (const [name, { last, submit, done }] of Object.entries(writes)) {
  test(`${name} says what was done if its last statement is refused`, slow, async ({ page }) => {
    const client = await createShop();
    const segments = async () => (await client.query('SHOW SEGMENTS')).rows;
    const before = await segments();
    const refusal = { status: 409, json: { error: { code: 'CONFLICT', message: 'the test refuses this' } } };
    await page.route('**/v1/query?*', (route) => (last.test(route.request().postData() ?? '') ? route.fulfill(refusal) : route.continue()));
    await submit(page);
    await expect(page.getByRole('alert')).toContainText(/the test refuses this/i);
    await settled(page);
    await expect(page.getByRole('alert')).toContainText(done ?? /^The test refuses this/);
    if (!done) expect(await segments()).toEqual(before);
  });
}

test('a save whose answer is lost still opens the segment', slow, async ({ page }) => {
  let lost: RegExp | undefined;
  await page.route('**/v1/**', async (route) => {
    if (!lost?.test(route.request().postData() ?? '')) return route.continue();
    lost = undefined;
    await route.fetch();
    await route.abort();
  });
  await createShop();
  await saveNew(page);
  lost = /CREATE SEGMENT fresh/;
  await inDialog(page, 'Save').click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('fresh');

  const client = await createShop();
  await page.goto('about:blank');
  lost = /^\["c1"/;
  await saveList(page);
  await expect(page.getByRole('alert')).toContainText('cannot be reached');
  await button(page, 'Save with 2 contacts').click();
  await expect(shownCount(page)).toHaveText('2');
  expect((await client.schema()).segment_conditions.at(-1)).toMatchObject({ name: 'fresh', description: 'Of the fair' });
});

test('a join of contacts with contacts has reasons, and is saved as a fixed list', slow, async ({ page }) => {
  await createShop();
  await saveNew(page, 'n < 9 AND id IN (SELECT a.id FROM contacts a JOIN contacts b ON a.city = b.city AND a.id <> b.id)');
  await expect(page.getByRole('dialog').getByRole('radio')).toHaveCount(1);
  await screenshots(page, 'only-as-list');
  await inDialog(page, 'Cancel').click();
  await button(page, 'why?').click();
  await expect.poll(async () => (await cellsOf(page, 'Reasons')).map(([, met]) => met)).toEqual(['yes', 'yes', 'yes']);
  await screenshots(page, 'why-of-join');
  await inDialog(page, 'Close').click();
  await button(page, 'Save').click();
  await nameField(page).fill('twins');
  await inDialog(page, 'Save').click();
  await expect(page.getByText('Saved · Fixed list')).toBeVisible();
  await expect(shownCount(page)).toHaveText('1');
});

test('a list is saved with a refresh, and then takes no members by hand', async ({ page }) => {
  await createShop();
  await saveNew(page, 'n < 9 AND id IN (SELECT a.id FROM contacts a JOIN contacts b ON a.city = b.city AND a.id <> b.id)');
  await nameField(page).fill('twins');
  await page.getByRole('button', { name: 'Refresh its members' }).click();
  await page.getByRole('option', { name: 'Every hour' }).click();
  await screenshots(page, 'save-refreshed');
  await inDialog(page, 'Save').click();
  await expect(page.getByText('A list that is refreshed every 1h')).toBeVisible();
  await expect(button(page, 'Add or remove')).toHaveCount(0);
  await screenshots(page, 'refreshed-list');
});

test('a segment that a campaign needs cannot be deleted, and readers need no clicks', slow, async ({ page }) => {
  await createShop(
    'CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)',
    'CREATE CAMPAIGN june FOR IN SEGMENT vip WITH (channel = mail)',
    'CREATE EVENT looked () WITH (role = opened)',
    "TRACK looked FOR 'c1'",
  );
  await fromMore(page, 'Delete');
  await expect(page.getByRole('dialog').getByRole('link')).toHaveText('june');
  await expect(inDialog(page, 'Delete')).toBeDisabled();
  await screenshots(page, 'delete-in-use');
  await page.goto('/#/segments/templates?base=saved_work');
  await page.getByRole('button', { name: /^Engaged readers/ }).click();
  await choose(page, 'Who may be in it\\?', 'Everybody, with or without consent');
  await expect(page.getByRole('status', { name: 'Matching now' })).toHaveText('1 contact');
  await screenshots(page, 'readers');
});
