// Triggers as a marketer's flows: tested before they start, in several steps, and with results.
import { textOf } from '../src/api';
import { shownCount } from './clicks';
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, postTo, region, showAllGuards, start, test } from './mailing';
import { cellsOf, choose } from './reading';

test.afterEach(() => dropIfThere('BASE series'));

test('a welcome is tested before it starts, and both its steps reach the receiver', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase('series', "UPSERT CONTACT 'old' SET opt_in = TRUE", 'CREATE EVENT purchase');
  const signUp = (id: string) => client.query(`UPSERT CONTACT '${id}' SET opt_in = TRUE`);
  await page.goto('/#/triggers/new?base=series');
  await field(page, 'Name').fill("Ann's welcome");
  await choose(page, 'When a contact', 'signs up or is new');
  await postTo(page, receiver.url);
  await button(page, 'Add a step').click();
  await choose(page, 'Unit of Wait before step 2', 'seconds');
  await button(page, 'Add a header').click();
  await field(page, 'Header name').fill('X-Key');
  await field(page, 'Header value').fill('made up');
  await screenshots(page, 'series-welcome');
  await button(page, 'Review and start').click();
  await guard(page, 'send a test before').check();
  await button(page, 'Save and test').click();
  await button(page, 'Done').click();
  await signUp('duringTest');
  await button(page, 'Send the test').click();
  await expect(page.getByText('The receiver accepted it')).toBeVisible();
  await expectAccessible(page);
  await screenshots(page, 'series-test');
  await button(page, 'Start the trigger').click();

  await expect(page.getByRole('dialog')).toHaveCount(0);
  await signUp('new');
  await expectSoon(receiver.contacts, ['new', 'new']);
  expect(receiver.accepted.at(-1)).toMatchObject({ path: '/hook', headers: { 'x-key': 'made up' } });
  const recorded = async () => (await client.query('SELECT step FROM trigger_message ORDER BY time')).rows.flat();
  await expectSoon(recorded, ['1', '2']);

  await client.query(`CREATE TRIGGER "Ann's welcome (old)" ON EVENT purchase POST '${receiver.url}'`);
  await page.goto('/#/triggers?base=series');
  await expect(page.getByRole('row').nth(1)).toContainText('Flow of 2 steps');
  await screenshots(page, 'series-list');
  await page.getByRole('table').getByRole('link', { name: '(old)' }).click();
  await button(page, 'Record them from now on').click();
  await expect(region(page, 'Results')).toContainText('No mail is recorded yet');
});

test('a trigger’s results count each purchase once, after any of its mails', async ({ page, receiver }) => {
  const client = await createBase(
    'series',
    'CREATE EVENT cart',
    'CREATE EVENT trigger_message (trigger TEXT)',
    'CREATE EVENT unsubscribe () WITH (role = unsubscribed)',
    'CREATE EVENT open (campaign TEXT) WITH (role = opened)',
    'CREATE EVENT purchase (amount INT) WITH (role = bought)',
    `CREATE TRIGGER "Ann's cart" ON EVENT cart POST '${receiver.url}' WITH (record = trigger_message)`,
  );
  const post = (type: string, property: string, rows: [contact: string, daysAgo: number, value: unknown][]) =>
    client.post(
      client.basePath('events', type),
      rows.map(([contact, days, value]) => ({ contact, time: hoursAgo(24 * days), [property]: value })),
    );
  const name = "Ann's cart";
  await post('trigger_message', 'trigger', [
    ['a', 40, name],
    ['a', 10, name],
    ['a', 9, name],
    ['b', 20, name],
    ['c', 5, 'other'],
  ]);
  // These come after two mails, between mails and too late, before the mail, and after another trigger's.
  await post('purchase', 'amount', [
    ['a', 8, 10],
    ['a', 30, 200],
    ['b', 21, 3000],
    ['c', 4, 40_000],
  ]);
  await post('open', 'campaign', [
    ['a', 39, name],
    ['a', 8, name],
    ['b', 19, 'June'],
    ['c', 4, name],
  ]);
  await client.post(client.basePath('events', 'unsubscribe'), [{ contact: 'b', time: hoursAgo(24 * 19) }]);
  await page.goto(`/#/triggers/saved/${encodeURIComponent(name)}?base=series`);
  const results = region(page, 'Results');
  await expect(results.locator('dt + dd')).toHaveText(['2', '1', '1', '1', '10.00']);
  await expect(results).toContainText(/4 mails.*2\.50 per mail/);
  await expectAccessible(page);
  await screenshots(page, 'series-results');
  await figure(results, 'Bought').getByRole('link').click();
  await expect(shownCount(page)).toHaveText('1');
});

const occasions = {
  'does something (an event)': "TRACK cart FOR contacts WHERE TRUE ID 'all'",
  'signs up or is new': 'UPDATE contacts SET opt_in = TRUE WHERE TRUE',
};
for (const [occasion, statement] of Object.entries(occasions)) {
  test(`a trigger for who ${occasion} spares its hold-out, and is judged against it`, { tag: '@slow' }, async ({ page, receiver }) => {
    const isEvent = statement.startsWith('TRACK');
    const client = await createBase(
      'series',
      'CREATE EVENT cart ID event_id',
      'CREATE EVENT purchase (amount DECIMAL(2)) WITH (role = bought)',
      'CREATE ATTRIBUTE opt_in BOOL',
    );
    await page.goto('/#/triggers/new?base=series');
    await field(page, 'Name').fill('Flow');
    await choose(page, 'When a contact', occasion);
    if (isEvent) await choose(page, 'Event', 'Cart');
    await showAllGuards(page);
    await guard(page, 'Hold some contacts out').check();
    await field(page, 'Hold-out in percent').fill('25');
    await screenshots(page, 'series-hold-out');
    await start(page, receiver.url);

    const ids = Array.from({ length: 600 }, (_, i) => `c${i}`);
    await client.post(
      client.basePath('contacts'),
      ids.map((id) => ({ id, opt_in: isEvent })),
    );
    await client.query(statement);
    const expected = async () => 600 - Number((await client.query('COUNT DID trigger_holdout')).rows[0]?.[0]);
    await expectSoon(async () => (await expected()) - receiver.contacts().length, 0);
    const mailed = receiver.contacts();
    const held = ids.filter((id) => !mailed.includes(id));
    expect(Math.abs(held.length - 150)).toBeLessThan(60);
    await expectSoon(async () => textOf((await client.query('COUNT DID trigger_message')).rows[0]?.[0]), String(mailed.length));

    const buyers = [...mailed.slice(0, 200), ...held.slice(0, 10)];
    const purchases = [
      ...ids.map((contact) => ({ contact, time: hoursAgo(1) })),
      ...buyers.map((contact) => ({ contact, time: hoursAgo(0) })),
    ];
    await client.post(
      client.basePath('events', 'purchase'),
      purchases.map((purchase) => ({ ...purchase, amount: 20 })),
    );
    await page.reload();
    await expect(region(page, 'Did it work?').getByRole('heading', { level: 3 })).toHaveText('It is working');
    expect((await cellsOf(page, 'Groups')).map((cells) => cells.slice(1, 3))).toEqual([
      [String(mailed.length), '200'],
      [String(held.length), '10'],
    ]);
    await expect(figure(page, 'Revenue')).toHaveText('4,000.00');
    await expectAccessible(page);
    await screenshots(page, 'series-verdict');
  });
}

test('a mail five days before a birthday goes out on that day', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase('series', 'CREATE ATTRIBUTE birthday DATE');
  await page.goto('/#/triggers/new?base=series');
  await field(page, 'Name').fill('Birthday');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await choose(page, 'Going by', '5 days before Birthday');
  await guard(page, 'Send only at certain hours').uncheck();
  await screenshots(page, 'series-ahead');
  await start(page, receiver.url);
  const contacts = [2, 5, 6].flatMap((days) =>
    Array.from({ length: 30 }, (_, i) => ({ id: `${days}-${i}`, birthday: `1980${hoursAgo(-24 * days).slice(4, 10)}` })),
  );
  await client.post(client.basePath('contacts'), contacts);
  await expectSoon(() => [...new Set(receiver.contacts().map((id) => id[0]))], ['5']);
});
