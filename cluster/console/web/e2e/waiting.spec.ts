// Triggers that wait: what calls them off, who waits, and what is said of the time.
import { createBase, dropIfThere, expect, expectAccessible, logInWithNewToken, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, region, test } from './mailing';
import { cellsOf, choose } from './reading';

const heldOutWords = 'Held out, to measure the effect';

test.afterEach(() => dropIfThere('BASE waiting'));

test('a reminder is called off by the same purchase again, and by no other', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase(
    'waiting',
    'CREATE EVENT purchase (product TEXT)',
    `CREATE TRIGGER refill ON EVENT purchase WHERE product = 'tea' POST '${receiver.url}' WITH (after = 1h)`,
  );
  await page.goto('/#/triggers/saved/refill/edit?base=waiting');
  await choose(page, 'Add an event', 'The same again');
  await button(page, 'Review the change').click();
  await page.getByRole('dialog').getByRole('button', { name: /save/i }).click();
  const steps = page.getByRole('list', { name: 'What it does' });
  await expect(figure(page, 'Waiting')).toHaveText('0');
  await expect(steps).toContainText("Only for the event Purchase (where Product is 'tea')Is called off if the contact does the same again");

  const purchases = [
    ['again', 'tea', 0.1],
    ['other', 'cup', 0.1],
    ...['again', 'other', 'once'].map((id) => [id, 'tea', 3] as const),
  ] as const;
  await client.post(
    client.basePath('events', 'purchase'),
    purchases.map(([contact, product, hours]) => ({ contact, product, time: hoursAgo(hours) })),
  );
  await expect(figure(page, 'Held back')).toHaveText('1');
  await expectSoon(receiver.contacts, ['once', 'other']);
  await expectAccessible(page);
  await screenshots(page, 'refill');
  await page.getByRole('link', { name: 'Edit' }).click();
  await expect(button(page, 'Remove The same again')).toBeVisible();
  await screenshots(page, 'refill-edit');
});

test('a wait is announced, and who waits is named as far as the roles show it', async ({ page, receiver }) => {
  await createBase(
    'waiting',
    'CREATE ATTRIBUTE email TEXT PERSONAL',
    "UPSERT CONTACT 'c1' SET email = 'ann@mail.example', points = 1",
    'CREATE LIVE SEGMENT best AS points > 5',
    `CREATE TRIGGER hello ON SEGMENT best ENTERED POST '${receiver.url}' WITH (after = 1h)`,
  );
  await page.goto('/#/contacts/c1?base=waiting');
  await button(page, 'Edit').click();
  await field(page, 'Points').fill('9');
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('1 contact will be sent to hello after its wait.');
  await page.getByText('Send', { exact: true }).click();
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toBeHidden();

  const waiting = async () => (await cellsOf(page, 'Waiting')).map(([contact]) => contact);
  await page.goto('/#/triggers/saved/hello?base=waiting');
  await expectSoon(waiting, ['ann@mail.example']);
  await logInWithNewToken(page, 'waiting_reader', 'export ON waiting');
  await page.reload();
  await expectSoon(waiting, ['c1']);
});

test('the guards that an occasion sets go with it', async ({ page }) => {
  await createBase('waiting', 'CREATE ATTRIBUTE birthday DATE');
  await page.goto('/#/triggers/new?base=waiting');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await expect(guard(page, 'certain hours')).toBeChecked();
  await choose(page, 'When a contact', 'signs up or is new');
  await expect(guard(page, 'only once')).toBeChecked();
  await expect(guard(page, 'certain hours')).not.toBeChecked();
  await choose(page, 'When a contact', 'enters a segment');
  await expect(guard(page, 'only once')).not.toBeChecked();
});

test('each waiting message says whether it would go out, and just those do', async ({ page, receiver }) => {
  const client = await createBase(
    'waiting',
    'CREATE EVENT line (product TEXT)',
    'CREATE EVENT refund',
    ...['both', 'cup', 'refunded', 'refused', 'tea'].map((id) => `UPSERT CONTACT '${id}' SET opt_in = ${id !== 'refused'}`),
    `CREATE TRIGGER refill ON EVENT line AFTER 1m WHERE product = 'tea' AND contact IN (opt_in) AND DID NOT refund SINCE time
     POST '${receiver.url}' WITH (after = 30d)`,
  );
  const time = hoursAgo(1);
  const lines = [
    ...['both', 'refunded', 'refused', 'tea'].map((contact) => ({ contact, product: 'tea', time })),
    ...['both', 'cup'].map((contact) => ({ contact, product: 'cup', time })),
  ];
  await client.post(client.basePath('events', 'line'), lines);
  await client.query("TRACK refund FOR 'refunded'");
  await page.goto('/#/triggers/saved/refill?base=waiting');
  await expect(region(page, 'Waiting')).toContainText('As things stand, 2 of 6 messages would go out.');
  await expect(figure(page, 'Waiting')).toHaveText('4');
  expect((await cellsOf(page, 'Waiting')).map((cells) => `${cells[0]}: ${cells[3]}`).sort()).toEqual([
    'both: Would go out',
    ...['both', 'cup', 'refunded', 'refused'].map((id) => `${id}: Would not go out`),
    'tea: Would go out',
  ]);
  await expectAccessible(page);
  await screenshots(page, 'waiting-outlook');

  await client.query("ALTER TRIGGER refill ON EVENT line AFTER date_trunc('day', time) + 1d WHERE product = 'tea'");
  await page.reload();
  await expect(region(page, 'Waiting')).toContainText('Which of them would go out cannot be told');
  await expect(figure(page, 'Waiting')).toHaveText('up to 6');
  await client.query(
    "ALTER TRIGGER refill ON EVENT line AFTER 1m WHERE product = 'tea' AND contact IN (opt_in) AND DID NOT refund SINCE time UNSET (after)",
  );
  await expectSoon(receiver.contacts, ['both', 'tea']);
});

test('the start repeats the wait, and a trigger names whom it held out', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase('waiting', 'CREATE EVENT cart');
  await page.goto('/#/triggers/new?base=waiting&event=cart');
  await field(page, 'Name').fill('Reminder');
  await field(page, 'Address (URL)').fill(receiver.url);
  await guard(page, 'Wait before').check();
  await button(page, 'Review and start').click();
  await expect(page.getByRole('dialog')).toContainText('Each message waits 1 hour.');
  await screenshots(page, 'start-wait');

  await client.query(
    `CREATE TRIGGER half ON EVENT cart WHERE contact IN (bucket('hold-out since ${hoursAgo(1)}') >= 5000) POST '${receiver.url}'`,
  );
  const people = Array.from({ length: 40 }, (_, i) => `c${i}`);
  await client.post(
    client.basePath('events', 'cart'),
    people.map((contact) => ({ contact, time: hoursAgo(0.1) })),
  );
  await page.goto('/#/triggers/saved/half?base=waiting');
  const heldOut = async () => (await cellsOf(page, 'Held back')).flatMap(([id = '', why]) => (why === heldOutWords ? id : []));
  await expectSoon(async () => [...(await heldOut()), ...receiver.contacts()].sort(), people.toSorted());
});

test('a paused campaign sends nothing, and once resumed reaches each contact once', { tag: '@slow' }, async ({ page, receiver }) => {
  const people = Array.from({ length: 9 }, (_, n) => ({ id: `c${n}`, n }));
  const plan = (name: string, id: string, due: string) =>
    `TRACK planned FOR contacts WHERE TRUE ID '${id}' (campaign = '${name}', held = n < 2, due = ${due}, via = 'mails')`;
  const client = await createBase(
    'waiting',
    ...people.map(({ id, n }) => `UPSERT CONTACT '${id}' SET n = ${n}, opt_in = ${n !== 8}`),
    'CREATE EVENT planned (campaign TEXT, held BOOL, due TIMESTAMP, via TEXT) ID event_id',
    `CREATE TRIGGER mails ON EVENT planned AFTER due WHERE NOT held AND via = 'mails' AND contact IN (opt_in) POST '${receiver.url}'`,
    plan('Sale', 'sale', 'now() + 1d'),
    plan('Soon', 'soon', 'now() + 59s'),
  );
  const pause = async (name: string) => {
    await page.goto(`/#/campaigns/report/${name}?base=waiting`);
    await button(page, 'Pause…').click();
    await expectAccessible(page);
    await button(page, 'Pause the campaign').click();
  };
  await pause('Soon');
  await expect(page.getByRole('dialog')).toContainText('due within a minute');
  await client.query("DELETE FROM planned WHERE campaign = 'Soon'");
  await button(page, 'Cancel').click();

  const plans = async () => (await client.query('SELECT contact, campaign, held, via FROM planned ORDER BY contact')).rows;
  const before = await plans();
  await pause('Sale');
  await expect(region(page, 'Plan')).toContainText('This campaign is paused');
  await screenshots(page, 'campaign-paused');
  await button(page, 'Resume…').click();
  const later = hoursAgo(-72).slice(0, 16);
  await page.getByLabel('Day and time').fill(later);
  await expectAccessible(page);
  await screenshots(page, 'campaign-resume');
  await button(page, 'Resume the campaign').click();
  await expect(page.getByText(`Due ${later.replace('T', ' ')}`)).toBeVisible();
  expect(await plans()).toEqual(before);

  await pause('Sale');
  await expect(region(page, 'Plan')).toContainText('This campaign is paused');
  expect((await client.query("COUNT DID planned[via = 'mails']")).rows).toEqual([['0']]);
  await page.goto('/#/campaigns?base=waiting');
  await expect(page.getByRole('row', { name: 'Sale' })).toContainText('Paused');
  await screenshots(page, 'campaigns-paused');

  // A colleague has the same dialog open.
  const colleague = await page.context().newPage();
  for (const one of [colleague, page]) {
    await one.goto('/#/campaigns/report/Sale?base=waiting');
    await button(one, 'Resume…').click();
    await choose(one, 'Send', 'Now');
  }
  expect(receiver.contacts()).toEqual([]);
  await button(page, 'Send now').click();
  const mailed = ['c2', 'c3', 'c4', 'c5', 'c6', 'c7'];
  await expectSoon(receiver.contacts, mailed);
  await expect(page.getByRole('dialog')).toBeHidden();
  await button(colleague, 'Send now').click();
  await expect(colleague.getByRole('dialog')).toContainText('changed by somebody else');
  expect(await plans()).toEqual(before);

  await page.getByRole('link', { name: 'mails', exact: true }).click();
  const heldOut = async () => (await cellsOf(page, 'Held back')).flatMap(([id = '', why]) => (why === heldOutWords ? id : [])).sort();
  await expectSoon(heldOut, ['c0', 'c1']);
  await screenshots(page, 'held-out');
  expect(receiver.contacts()).toEqual(mailed);
});
