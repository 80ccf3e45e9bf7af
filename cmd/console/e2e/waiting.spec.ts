// Triggers that wait: what calls them off, who waits, and what is said of the time.
import { createBase, dropIfThere, expect, expectAccessible, logInWithNewToken, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, postTo, region, showAllGuards, test } from './mailing';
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
  await showAllGuards(page);
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await expect(guard(page, 'certain hours')).toBeChecked();
  await choose(page, 'When a contact', 'signs up or is new');
  await expect(guard(page, 'only once')).toBeChecked();
  await expect(guard(page, 'certain hours')).not.toBeChecked();
  await choose(page, 'When a contact', 'enters a segment');
  await expect(guard(page, 'only once')).not.toBeChecked();
});

test('a time of opting in is not taken for a birthday', async ({ page }) => {
  await createBase('waiting', 'CREATE ATTRIBUTE optin_time TIMESTAMP', 'CREATE ATTRIBUTE birthday TEXT');
  await page.goto('/#/triggers/new?base=waiting');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await expect(region(page, 'When')).toContainText('No date here is called a birthday');
  await expect(region(page, 'When')).not.toContainText('Each year on the day of');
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
  await postTo(page, receiver.url);
  await guard(page, 'Wait before').check();
  await button(page, 'Review and start').click();
  await expect(page.getByRole('dialog')).toContainText('Each message waits 1 hour.');
  await screenshots(page, 'start-wait');

  await client.query(`CREATE TRIGGER half ON EVENT cart POST '${receiver.url}' WITH (holdout = 50)`);
  const people = Array.from({ length: 40 }, (_, i) => `c${i}`);
  await client.post(
    client.basePath('events', 'cart'),
    people.map((contact) => ({ contact, time: hoursAgo(0.1) })),
  );
  await page.goto('/#/triggers/saved/half?base=waiting');
  const heldOut = async () => (await cellsOf(page, 'Held back')).flatMap(([id = '', why]) => (why === heldOutWords ? id : []));
  await expectSoon(async () => [...(await heldOut()), ...receiver.contacts()].sort(), people.toSorted());
});
