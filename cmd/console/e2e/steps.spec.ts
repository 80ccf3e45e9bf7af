// Triggers that send two versions, and those on an anniversary.
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { addCondition, button, expectSoon, field, guard, hoursAgo, region, showAllGuards, start, test } from './mailing';
import { cellsOf, choose } from './reading';

const slow = { tag: '@slow' };

test.afterEach(() => dropIfThere('BASE steps'));

test('a step splits by a condition, and then at random with a comparison', slow, async ({ page, receiver }) => {
  const client = await createBase('steps', 'CREATE EVENT cart (vip BOOL)', 'CREATE EVENT open (campaign TEXT) WITH (role = opened)');
  await client.post(client.basePath('contacts'), [{ id: 'ann', vip: true }, { id: 'bob', vip: false }, { id: 'cleo' }]);
  const versions = () => new Map(receiver.accepted.map(({ contact, fields }) => [contact, fields?.version]));
  const cart = (ids: string[]) =>
    client.post(
      client.basePath('events', 'cart'),
      ids.map((contact) => ({ contact, time: hoursAgo(0), vip: contact === 'bob' })),
    );
  await page.goto('/#/triggers/new?base=steps&event=cart');
  await field(page, 'Name').fill('Reminder');
  await showAllGuards(page);

  await page.getByRole('button', { name: / Send$/ }).click();
  await page.getByRole('option', { name: 'by a condition' }).click();
  await addCondition(page, 'Version A for', 'Vip');
  await expectAccessible(page);
  await screenshots(page, 'split');
  await start(page, receiver.url);
  await cart(['ann', 'bob', 'cleo']);
  await expectSoon(() => Object.fromEntries(versions()), { ann: 'A', bob: 'B', cleo: 'B' });
  await expectSoon(async () => (await client.query('COUNT DID trigger_message')).rows[0]?.[0], '3');

  await page.getByRole('link', { name: 'Edit' }).click();
  await expect(page.getByRole('group', { name: 'Version A for' })).toContainText('VIP');
  await expect(button(page, 'Review the change')).toBeDisabled();
  await page.getByRole('button', { name: / Send$/ }).click();
  await page.getByRole('option', { name: 'at random' }).click();
  await button(page, 'Review the change').click();
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  const ids = Array.from({ length: 200 }, (_, i) => `c${i}`);
  await cart(ids);
  await expectSoon(async () => (await client.query('COUNT DID trigger_message')).rows[0]?.[0], '203');
  const [a = [], b = []] = ['A', 'B'].map((version) => ids.filter((id) => versions().get(id) === version));
  expect(a.length + b.length).toBe(200);
  await client.post(
    client.basePath('events', 'open'),
    ['ann', ...a.slice(0, 3), ...b.slice(0, 50)].map((contact) => ({ contact, time: hoursAgo(0), campaign: 'Reminder' })),
  );
  await page.reload();
  const opened = (count: number, of: string[]) => `${count}${((100 * count) / of.length).toFixed(1)} %`;
  await expectSoon(
    () => cellsOf(page, 'Versions'),
    [
      ['Version A', String(a.length), opened(3, a)],
      ['Version B', String(b.length), `${opened(50, b)}p < 0.001`],
    ],
  );
  await expectAccessible(page);
  await screenshots(page, 'split-results');
});

test('the anniversary of a first purchase is that of no later one', slow, async ({ page, receiver }) => {
  const client = await createBase('steps', 'CREATE EVENT purchase (amount DECIMAL(2)) WITH (role = bought)');
  await page.goto('/#/triggers/new?base=steps');
  await field(page, 'Name').fill('Anniversary');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await expect(region(page, 'When')).toContainText('Each year on the day of “First Purchase”');
  await guard(page, 'certain hours').uncheck();
  await start(page, receiver.url);
  const yearsAgo = `2020${hoursAgo(0).slice(4)}`;
  await client.post(client.basePath('events', 'purchase'), [
    { contact: 'loyal', time: yearsAgo },
    { contact: 'earlier', time: `2016${hoursAgo(24 * 100).slice(4)}` },
    { contact: 'earlier', time: yearsAgo },
    { contact: 'new', time: hoursAgo(0) },
  ]);
  await expectSoon(receiver.contacts, ['loyal']);
});
