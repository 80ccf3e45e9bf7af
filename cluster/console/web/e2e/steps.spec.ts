// Flows as a whole, and what a step can do: count towards caps, split, narrow its segment and hold contacts out of it.
import type { Page } from '@playwright/test';
import { quoteText, records, textOf, type Client } from '../src/api';
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, region, start, test } from './mailing';
import { cellsOf, choose } from './reading';

const slow = { tag: '@slow' };

test.afterEach(() => dropIfThere('BASE steps'));

const shown = async (client: Client, column: string) =>
  Object.fromEntries(records(await client.query('SHOW TRIGGERS')).map((row) => [textOf(row.trigger), textOf(row[column])]));

/** Adds the row that an attribute is true to a group of conditions. */
async function require(page: Page, group: string, attribute: string): Promise<void> {
  await page
    .getByRole('group', { name: group })
    .getByRole('button', { name: /condition/i })
    .first()
    .click();
  await page.getByRole('dialog').getByRole('option', { name: attribute }).first().click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

test(
  'a flow shows each step and a total with each purchase once, and is paused, copied and held out whole',
  slow,
  async ({ page, receiver }) => {
    const [first, second] = ["Ann's cart", "Ann's cart (step 2)"];
    const step = (name: string, wait: string) =>
      `CREATE TRIGGER "${name}" ON EVENT cart WHERE (DID NOT purchase SINCE time) POST '${receiver.url}' WITH (record = trigger_message, after = ${wait})`;
    const client = await createBase(
      'steps',
      'CREATE EVENT cart',
      'CREATE EVENT purchase (amount DECIMAL(2))',
      'CREATE EVENT trigger_message (trigger TEXT)',
      step(first, '1h'),
      step(second, '1d'),
      ...Array.from({ length: 40 }, (_, i) => step(`Other ${i + 10}`, '1h')),
    );
    const post = (type: string, property: string, rows: [contact: string, daysAgo: number, value: unknown][]) =>
      client.post(
        client.basePath('events', type),
        rows.map(([contact, days, value]) => ({ contact, time: hoursAgo(24 * days), [property]: value })),
      );
    await post('trigger_message', 'trigger', [
      ...['a', 'b', 'c'].map((id): [string, number, string] => [id, 10, first]),
      ...['a', 'c'].map((id): [string, number, string] => [id, 9, second]),
    ]);
    // These come after both steps, after the first alone, and within the days of the second alone.
    await post('purchase', 'amount', [
      ['a', 8, 10],
      ['b', 9.5, 200],
      ['c', 2.5, 3000],
    ]);
    await post('open', 'campaign', [
      ['a', 9.5, first],
      ['a', 8.5, second],
      ['c', 8, second],
    ]);
    const asked: string[] = [];
    page.on('request', (request) => asked.push(request.postData() ?? ''));
    const results = async (table: string) => (await cellsOf(page, table)).slice(0, 3).map((cells) => cells.slice(4));
    const ofSteps = [
      ['3', '133.3 %', '266.7 %', '210.00'],
      ['2', '2100.0 %', '2100.0 %', '3,010.00'],
    ];
    await page.goto('/#/triggers?base=steps');
    await expectSoon(() => results('Triggers'), [['3', '266.7 %', '3100.0 %', '3,210.00'], ...ofSteps]);
    expect(asked.filter((body) => body.includes('Other 49'))).toEqual([]);
    await expectAccessible(page);
    await screenshots(page, 'flow-list');

    await page.getByRole('link', { name: first, exact: true }).first().click();
    await expectSoon(() => results('Steps'), ofSteps);
    await expect(region(page, 'Results of all steps').locator('dt + dd')).toHaveText(['3', '2', '3', '3,210.00']);
    await expectAccessible(page);
    await screenshots(page, 'flow');

    await client.query(`TRACK mail FOR 'c' (kind = 'bounced', campaign = ${quoteText(second)}, machine = FALSE)`);
    await page.reload();
    await page.getByRole('link', { name: 'Bounced' }).click();
    await expect(page.getByRole('table', { name: 'Members' }).locator('tbody tr')).toHaveCount(1);
    await page.goBack();

    const states = async (name: string) => {
      const all = await shown(client, 'state');
      return [all[name], all[`${name} (step 2)`]];
    };
    await button(page, 'Pause all steps').click();
    await expectSoon(() => states(first), ['paused', 'paused']);
    await button(page, 'Resume…').click();
    await choose(page, 'Go on', 'From now on');
    await button(page, 'Resume').click();
    await expectSoon(() => states(first), ['active', 'active']);

    await button(page, 'Duplicate…').click();
    await field(page, 'Name of the copy').fill('Other 10');
    await expect(button(page, 'Duplicate')).toBeDisabled();
    await field(page, 'Name of the copy').fill('Copy');
    await expectAccessible(page);
    await button(page, 'Duplicate').click();
    await expect(page.getByRole('heading', { level: 1 })).toHaveText('Copy');
    expect(await states('Copy')).toEqual(['paused', 'paused']);
    for (const column of ['sends', 'options']) {
      const all = await shown(client, column);
      expect([all.Copy, all['Copy (step 2)']]).toEqual([all[first], all[second]]);
    }

    await button(page, 'Hold-out…').click();
    await guard(page, 'Hold some contacts out').check();
    await expectAccessible(page);
    await button(page, 'Save').click();
    await expect(region(page, 'Did it work?')).toContainText('Nothing to compare yet');
    const sends = await shown(client, 'sends');
    expect(sends.Copy).toMatch(/DID NOT purchase SINCE time.*bucket\('hold-out since .*'\) >= 1000/);
    expect(sends['Copy (step 2)']).toBe(sends.Copy);

    await button(page, 'Delete…').click();
    await button(page, 'Delete').click();
    await expectSoon(() => states('Copy'), [undefined, undefined]);
    expect(await states(first)).toEqual(['active', 'active']);
  },
);

test('a cap names the triggers that it does not count, and has them counted', slow, async ({ page, receiver }) => {
  const client = await createBase(
    'steps',
    ...['cart', 'order', 'news'].map((event) => `CREATE EVENT "${event}"`),
    `CREATE TRIGGER reminder ON EVENT cart POST '${receiver.url}'`,
    `CREATE TRIGGER receipt ON EVENT "order" POST '${receiver.url}'`,
    `CREATE TRIGGER texts ON EVENT cart WHERE FALSE POST '${receiver.url}' WITH (channel = sms)`,
  );
  await page.goto('/#/triggers/new?base=steps&event=news');
  await field(page, 'Name').fill('News');
  await guard(page, 'Cap how').check();
  await field(page, 'Cap').fill('1');
  await expect(region(page, 'How often')).toContainText(/does not count the messages of “reminder”, “receipt”.*not counted: “texts”/);
  await screenshots(page, 'cap-uncounted');
  await button(page, 'Count them too…').click();
  await guard(page, 'receipt').uncheck();
  await expectAccessible(page);
  await button(page, 'Count them').click();
  await expect(region(page, 'How often')).toContainText('does not count the messages of “receipt”.');
  await start(page, receiver.url);

  await client.query("TRACK cart FOR 'ann'");
  await client.query(`TRACK "order" FOR 'bob'`);
  await expectSoon(receiver.contacts, ['ann', 'bob']);
  for (const id of ['ann', 'bob']) await client.query(`TRACK news FOR '${id}'`);
  await expectSoon(async () => (await shown(client, 'held_back_by')).News, 'cap 1');
  await expectSoon(receiver.contacts, ['ann', 'bob', 'bob']);

  await page.getByRole('link', { name: 'Edit' }).click();
  await guard(page, 'Cap how').uncheck();
  await expect(guard(page, 'Count towards')).toBeChecked();
});

test('a step splits by a condition, and then at random with a comparison', slow, async ({ page, receiver }) => {
  const client = await createBase('steps', 'CREATE EVENT cart (vip BOOL)', 'CREATE EVENT open (campaign TEXT)');
  await client.post(client.basePath('contacts'), [{ id: 'ann', vip: true }, { id: 'bob', vip: false }, { id: 'cleo' }]);
  const versions = () => new Map(receiver.accepted.map(({ contact, fields }) => [contact, fields?.version]));
  const cart = (ids: string[]) =>
    client.post(
      client.basePath('events', 'cart'),
      ids.map((contact) => ({ contact, time: hoursAgo(0), vip: contact === 'bob' })),
    );
  await page.goto('/#/triggers/new?base=steps&event=cart');
  await field(page, 'Name').fill('Reminder');
  await page.getByRole('button', { name: / Send$/ }).click();
  await page.getByRole('option', { name: 'by a condition' }).click();
  await require(page, 'Version A for', 'Vip');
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
  await expect(region(page, 'A/B test')).toBeVisible();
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
      ['Sent', String(a.length), String(b.length), ''],
      ['Opened', opened(3, a), opened(50, b), 'B is ahead: chance does that less than once in 1,000 times'],
    ],
  );
  await expectAccessible(page);
  await screenshots(page, 'split-results');
});

test('a trigger on a segment asks more, spares its hold-out, and is judged by those who entered', slow, async ({ page, receiver }) => {
  const client = await createBase(
    'steps',
    'CREATE EVENT purchase (amount DECIMAL(2))',
    "UPSERT CONTACT 'early' SET points = 9, opt_in = TRUE, local = TRUE",
    'CREATE SEGMENT best AS points > 5',
  );
  await page.goto('/#/triggers/new?base=steps&segment=best');
  await field(page, 'Name').fill('Best');
  await require(page, 'Only for contacts who match', 'Local');
  await guard(page, 'Hold some contacts out').check();
  await field(page, 'Hold-out in percent').fill('25');
  await screenshots(page, 'segment-hold-out');
  await start(page, receiver.url);

  const ids = Array.from({ length: 400 }, (_, i) => `c${i}`);
  const others = [
    { id: 'far', points: 9, opt_in: true, local: false },
    { id: 'refuses', points: 9, opt_in: false, local: true },
    { id: 'few', points: 1, opt_in: true, local: true },
  ];
  await client.post(client.basePath('contacts'), [...ids.map((id) => ({ id, points: 9, opt_in: true, local: true })), ...others]);
  const segment = (await shown(client, 'segment')).Best;
  const members = (await client.query(`SELECT id FROM contacts WHERE IN SEGMENT "${segment}" AND id != 'early'`)).rows.flat();
  await expectSoon(receiver.contacts, members.map(textOf).sort());
  const mailed = receiver.contacts();
  const held = ids.filter((id) => !mailed.includes(id));
  expect([mailed.length + held.length, Math.abs(held.length - 100) < 50]).toEqual([400, true]);

  const buyers = [...mailed.slice(0, 150), ...held.slice(0, 5), 'early', 'far', 'few'];
  await client.post(client.basePath('events', 'purchase'), [
    ...ids.map((contact) => ({ contact, time: hoursAgo(1), amount: 20 })),
    ...buyers.map((contact) => ({ contact, time: hoursAgo(0), amount: 20 })),
  ]);
  await page.reload();
  await expect(region(page, 'Did it work?').getByRole('heading', { level: 3 })).toHaveText('The trigger is working');
  expect((await cellsOf(page, 'Groups')).map((cells) => cells.slice(1, 3))).toEqual([
    [String(mailed.length), '150'],
    [String(held.length), '5'],
  ]);
  await expect(figure(page, 'Revenue')).toHaveText('3,000.00');
  await screenshots(page, 'segment-verdict');

  await button(page, 'More').click();
  await page.getByRole('menuitem', { name: 'Duplicate' }).click();
  await expect(field(page, 'Name')).toHaveValue('Copy of Best');
  await expect(guard(page, 'The same receiver')).toBeChecked();
});

test('the anniversary of a first purchase is that of no later one', slow, async ({ page, receiver }) => {
  const client = await createBase('steps', 'CREATE EVENT purchase (amount DECIMAL(2))');
  await page.goto('/#/triggers/new?base=steps');
  await field(page, 'Name').fill('Anniversary');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await expect(region(page, 'When')).toContainText('Each year on the day of “First Purchase”');
  await guard(page, 'certain hours').uncheck();
  await guard(page, 'Hold some contacts out').check();
  await field(page, 'Hold-out in percent').fill('0');
  await start(page, receiver.url);
  const yearsAgo = `2020${hoursAgo(0).slice(4)}`;
  await client.post(client.basePath('events', 'purchase'), [
    { contact: 'loyal', time: yearsAgo },
    { contact: 'earlier', time: `2016${hoursAgo(24 * 100).slice(4)}` },
    { contact: 'earlier', time: yearsAgo },
    { contact: 'new', time: hoursAgo(0) },
  ]);
  await expectSoon(receiver.contacts, ['loyal']);
  await expect(region(page, 'Did it work?')).toContainText('Nothing to compare yet');
});

test('a trigger wins neither by whom its mail brought back into the segment, nor by another’s mails', slow, async ({ page, receiver }) => {
  const ids = Array.from({ length: 400 }, (_, i) => `c${i}`);
  const client = await createBase('steps', 'CREATE EVENT purchase (amount INT)', 'CREATE EVENT trigger_message (trigger TEXT)');
  const setPoints = (some: string[], points: number) =>
    client.post(
      client.basePath('contacts'),
      some.map((id) => ({ id, points })),
    );
  const buy = (some: string[]) =>
    client.post(
      client.basePath('events', 'purchase'),
      some.map((contact) => ({ contact, time: hoursAgo(0), amount: 5 })),
    );
  const create = (name: string) =>
    client.query(`CREATE TRIGGER "${name}" ON SEGMENT drawn ENTERED POST '${receiver.url}' WITH (record = trigger_message, once = TRUE)`);
  const recorded = async () => (await client.query('SELECT count(*) FROM trigger_message')).rows[0]?.[0];
  const verdictOn = async (name: string) => {
    await page.goto(`/#/triggers/saved/${name}?base=steps`);
    await page.reload();
    return region(page, 'Did it work?');
  };
  const [regulars, newcomers] = [ids.slice(0, 200), ids.slice(200)];
  await setPoints(regulars, 9);
  await client.query('CREATE LIVE SEGMENT best AS points > 5');
  await client.query(`CREATE LIVE SEGMENT drawn AS IN SEGMENT best AND bucket('hold-out since ${hoursAgo(1)}') >= 5000`);
  await create('Best');
  await client.query('RESUME TRIGGER "Best" FROM START');
  await setPoints(newcomers, 9);
  const mailed = (await client.query('SELECT id FROM contacts WHERE IN SEGMENT drawn')).rows.flat().map(textOf);
  await expectSoon(recorded, String(mailed.length));
  // All regulars buy, mailed or not. Only the mailed ones leave and enter again, but for one.
  await buy(regulars);
  const returning = regulars.filter((id) => mailed.includes(id)).slice(1);
  for (const points of [0, 9]) await setPoints(returning, points);
  await expect(await verdictOn('Best')).toContainText(/Too early to tell.*all who have been members/);
  expect((await cellsOf(page, 'Groups')).map((cells) => cells[1])).toEqual([mailed.length, 400 - mailed.length].map(String));

  await buy(mailed);
  await create('Copy');
  await expect(await verdictOn('Best')).toContainText('The trigger is working');
  await expect(await verdictOn('Copy')).toContainText('Nothing to compare yet');
  for (const points of [0, 9]) await setPoints(returning.slice(0, 1), points);
  await expectSoon(recorded, String(mailed.length + 1));
  await expect(await verdictOn('Copy')).toContainText(/No verdict.*held out of “Best”/);
});
