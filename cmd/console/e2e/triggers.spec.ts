import type { Page } from '@playwright/test';
import { quoteName, records, type Client } from '../src/api';
import { builderLink } from './clicks';
import { createBase, dropIfThere, expect, expectAccessible, logInWithNewToken, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, postTo, region, showAllGuards, test } from './mailing';
import { cellsOf, choose, hostileName, hostileNameShown } from './reading';

const stored = async (client: Client) => records(await client.query('SHOW TRIGGERS'))[0] ?? {};
const steps = (page: Page) => page.getByRole('list', { name: 'What it does' }).getByRole('listitem');
const contactsIn = async (page: Page, table: string) => (await cellsOf(page, table)).map(([contact]) => contact);

test.afterEach(() => dropIfThere('BASE triggering'));

test('a segment gets a trigger with every guard, which is tested, waits, and says what a change releases', async ({ page, receiver }) => {
  const client = await createBase(
    'triggering',
    "UPSERT CONTACT 'old' SET vip = TRUE, email = 'old@mail.example', tz = 'UTC'",
    'CREATE EVENT sent',
    'CREATE SEGMENT vips AS vip',
  );
  await page.goto(builderLink(client.base, 'saved/vips'));
  await page.getByRole('link', { name: 'Add a trigger' }).click();
  await button(page, 'Review and start').click();
  await expect(page.getByText('Give the address of the receiver')).toBeVisible();
  await field(page, 'Name').fill('Welcome');
  await postTo(page, receiver.url);
  await showAllGuards(page);

  await button(page, 'Add a header').click();
  await field(page, 'Header name').fill('X-Key');
  await field(page, 'Header value').fill("it's secret");
  for (const title of ['Wait', 'certain hours', 'Give up', 'Leave time', 'Cap how', 'speed', 'Pause when', 'causes', 'Record']) {
    await guard(page, title).check();
  }
  await button(page, 'Sun').click();
  await choose(page, 'Time zone', "the contact's time zone, from “Tz”");
  await choose(page, 'Event to record', 'Sent');
  await expectAccessible(page);
  await screenshots(page, 'trigger-editor');
  await button(page, 'Review and start').click();
  await expect(page.getByRole('dialog')).toContainText(/has 1 contact, and starting sends them nothing.*will be made live/);
  await expectAccessible(page);
  await button(page, 'Make it live and start').click();
  await expect(page.getByRole('dialog')).toContainText('whsec_');
  await button(page, 'Done').click();
  await expect(steps(page)).toHaveText([
    'When a contact enters vips',
    'Waits 1 hour',
    "Sends only Mon–Sat 09:00–20:00 in the contact's time zone (Tz)",
    'Gives up after 2 days',
    'Leaves 7 days between messages to a contact',
    'A contact gets at most 3 messages in 7 days',
    'Sends at most 100 messages in 1 minute',
    'Pauses at more than 1,000 messages in 1 minute',
    'Sends only for new activity or a changed attribute, time passing',
    'Records each message as “Sent”',
    /^Sends to http:\/\/127.0.0.1/,
  ]);

  await client.query("UPSERT CONTACT 'anna' SET vip = TRUE, email = 'anna@mail.example'");
  await button(page, 'Send a test…').click();
  await page.getByRole('textbox', { name: 'With the data of' }).fill('Old@mail.example');
  await expect(page.getByRole('group', { name: 'Request' })).toContainText('"email": "old@mail.example"');
  expect(receiver.accepted).toEqual([]);
  await button(page, 'Send the test').click();
  await expect(page.getByText('The receiver accepted it')).toBeVisible();
  await expectAccessible(page);
  await screenshots(page, 'trigger-test');
  await button(page, 'Close').click();
  await expect(region(page, 'Waiting').getByRole('row', { name: 'anna' })).toContainText('Its wait is not over');

  await page.getByRole('link', { name: 'Edit' }).click();
  for (const title of ['Wait', 'certain hours', 'Pause when']) await guard(page, title).uncheck();
  await button(page, 'Review the change').click();
  await expect(page.getByRole('dialog')).toContainText(/No longer: Waits 1 hour.*1 waiting message will go out/);
  await screenshots(page, 'trigger-change');
  expect(receiver.contacts()).toEqual([]);
  await button(page, 'Save and release 1').click();
  await expectSoon(receiver.contacts, ['anna']);
  // The form never had the path and the key again, and they stay.
  expect(receiver.accepted.at(-1)).toMatchObject({ path: '/hook', headers: { 'x-key': "it's secret" } });
});

test("a trigger made by statement keeps what is not edited, and a colleague's change is not overwritten", async ({ page, receiver }) => {
  const client = await createBase(
    'triggering',
    "UPSERT CONTACT 'anna' SET opt_in = TRUE",
    'CREATE EVENT cart (price INT)',
    'CREATE EVENT purchase',
    'CREATE EVENT refund',
    `CREATE TRIGGER remind ON EVENT cart AS c AFTER 2h WHERE price > 5 AND opt_in AND DID NOT purchase SINCE time
       POST '${receiver.url}' WITH (accept = (404), fields = (c.price * 2 AS twice))`,
  );
  const { options } = await stored(client);
  const edit = async () => {
    await page.getByRole('link', { name: 'Edit' }).click();
    await choose(page, 'Add an event', 'Refund');
  };
  const reopen = async () => {
    await button(page, 'Discard').click();
    await edit();
    await button(page, 'Review the change').click();
  };
  await page.goto('/#/triggers?base=triggering');
  await page.getByRole('link', { name: 'remind', exact: true }).click();
  await edit();
  await screenshots(page, 'trigger-on-event');
  await client.query('ALTER TRIGGER remind SET (once = TRUE)');
  await button(page, 'Review the change').click();
  await expect(page.getByRole('dialog')).toContainText(/Somebody has changed this trigger.*only once/);
  await expect(button(page, 'Save')).toBeDisabled();

  await client.query('ALTER TRIGGER remind UNSET (once)');
  await button(page, 'Cancel').click();
  await reopen();
  await expect(button(page, 'Save')).toBeEnabled();
  await client.query('ALTER TRIGGER remind SET (once = TRUE)');
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toContainText('Somebody has changed this trigger');
  expect((await stored(client)).sends).not.toContain('refund');

  await client.query('ALTER TRIGGER remind UNSET (once)');
  await button(page, 'Cancel').click();
  await reopen();
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expect(steps(page).filter({ hasText: 'called off' })).toHaveText('Is called off by a later “Purchase” or “Refund”');
  await expect
    .poll(() => stored(client))
    .toMatchObject({
      sends:
        'ON EVENT cart AS c AFTER 2h WHERE (price > 5 AND contact.opt_in) AND (DID NOT purchase SINCE time) AND (DID NOT refund SINCE time)',
      options,
    });
});

test('a trigger shows what has failed and why, and is paused, tried again and resumed', { tag: '@slow' }, async ({ page, receiver }) => {
  receiver.status = 422;
  const client = await createBase(
    'triggering',
    'CREATE ATTRIBUTE vip BOOL',
    'CREATE LIVE SEGMENT vips AS vip',
    `CREATE TRIGGER ${quoteName(hostileName)} ON SEGMENT vips ENTERED POST '${receiver.url}'`,
    "UPSERT CONTACT '<b>ann</b>' SET vip = TRUE",
  );
  await page.goto('/#/triggers?base=triggering');
  await expectAccessible(page);
  await screenshots(page, 'triggers');
  await page.getByRole('link', { name: hostileNameShown, exact: true }).click();
  await expectSoon(() => contactsIn(page, 'Failed'), ['<b>ann</b>']);
  await expect(region(page, 'Failed')).toContainText('422');
  await expectAccessible(page);

  // While it is paused, nothing but the button resends.
  await button(page, 'Pause').click();
  await expect(page.getByText('Paused', { exact: true })).toBeVisible();
  receiver.status = 200;
  await button(page, 'Try them again').click();
  await expectSoon(receiver.contacts, ['<b>ann</b>']);

  await client.query("UPSERT CONTACT 'bob' SET vip = TRUE");
  await button(page, 'Resume…').click();
  await button(page, 'Resume').click();
  await expectSoon(receiver.contacts, ['<b>ann</b>', 'bob']);

  await logInWithNewToken(page, 'trigger_reader', 'export ON triggering');
  await page.reload();
  await expect(figure(page, 'Failed')).toHaveText('0');
  await expect(button(page, 'Pause').or(page.getByRole('link', { name: 'Edit' }))).toHaveCount(0);
});
