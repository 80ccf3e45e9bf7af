// Triggers that choose between mail and SMS, and those on a schedule.
import type { Page } from '@playwright/test';
import { records } from '../src/api';
import { createBase, createBaseInZone, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, guard, region, start, test, type Receiver } from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE occasions'));

const people = ['both', 'mail', 'sms', 'left', 'none', 'stopped'];

const baseWithChannels = () =>
  createBase(
    'occasions',
    'CREATE EVENT cart',
    'CREATE EVENT unsubscribe (campaign TEXT)',
    "UPSERT CONTACT 'both' SET opt_in = TRUE, sms_opt_in = TRUE, vip = FALSE",
    "UPSERT CONTACT 'mail' SET opt_in = TRUE",
    "UPSERT CONTACT 'sms' SET sms_opt_in = TRUE, phone = '+15550100'",
    "UPSERT CONTACT 'left' SET opt_in = TRUE, sms_opt_in = TRUE",
    "TRACK unsubscribe FOR 'left'",
    "UPSERT CONTACT 'none' SET opt_in = FALSE, sms_opt_in = FALSE",
    "UPSERT CONTACT 'stopped' SET sms_opt_in = TRUE, sms_opt_out = TRUE",
    'CREATE SEGMENT vips AS vip',
  );

const versions = (receiver: Receiver) => receiver.accepted.map(({ contact, fields }) => `${contact} ${String(fields?.version)}`).sort();
const byChannel = ['both A', 'left B', 'mail A', 'sms B'];
const warning = (page: Page) => page.getByText('still mails contacts');

test('on an event it mails or else texts, and warns only once the split is gone', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await baseWithChannels();
  await client.query(`CREATE TRIGGER careless ON EVENT cart POST '${receiver.url}' WITH (after = 1d)`);
  await page.goto('/#/triggers/new?base=occasions&event=cart');
  await field(page, 'Name').fill('Reminder');
  await guard(page, 'Send an SMS').check();
  await guard(page, 'Send an SMS').uncheck();
  await expect(region(page, 'What it will do')).toContainText(
    /Only for contacts whose Opt in is true, and who did not do Unsubscribe(?!,)/,
  );
  await guard(page, 'Send an SMS').check();
  await expectAccessible(page);
  await screenshots(page, 'or-sms');
  await start(page, receiver.url);
  for (const id of people) await client.query(`TRACK cart FOR '${id}'`);
  await expectSoon(() => versions(receiver), byChannel);
  expect(receiver.accepted.find(({ contact }) => contact === 'sms')?.fields?.phone).toBe('+15550100');

  await page.goto('/#/triggers?base=occasions');
  await expect(warning(page)).toHaveText([/^“careless”/]);
  await client.query('ALTER TRIGGER Reminder UNSET (fields)');
  await page.reload();
  await expect(warning(page)).toHaveCount(2);
});

test('on a segment too, and another trigger on what it has made asks for consent', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await baseWithChannels();
  await client.query(`CREATE TRIGGER careless ON EVENT cart POST '${receiver.url}'`);
  await page.goto('/#/triggers/new?base=occasions&segment=vips');
  await field(page, 'Name').fill('Welcome');
  await guard(page, 'Send an SMS').check();
  await start(page, receiver.url);
  await client.query('UPDATE contacts SET vip = TRUE WHERE TRUE');
  await expectSoon(() => versions(receiver), byChannel);
  await page.goto('/#/triggers?base=occasions');
  await expect(warning(page)).toHaveText([/^“careless”/]);
  await page.goto(`/#/triggers/new?base=occasions&segment=${encodeURIComponent('vips (agreed)')}`);
  await expect(guard(page, 'who have agreed')).toBeChecked();
});

test('a schedule holds those who have agreed in its hour, on its days and until its end', { tag: '@slow' }, async ({ page, receiver }) => {
  // The hour must not end while the test runs.
  const [zone, minutesAhead] = new Date().getUTCMinutes() < 50 ? ['UTC', 0] : ['Asia/Kolkata', 330];
  const now = new Date(Date.now() + minutesAhead * 60_000);
  const [today, hour] = [now.toISOString().slice(0, 10), `${now.toISOString().slice(11, 13)}:00`];
  const weekday = now.toUTCString().slice(0, 3);
  const client = await createBaseInZone(
    zone,
    'occasions',
    'CREATE EVENT sent (campaign TEXT)',
    ...['a', 'b', 'c'].map((id) => `UPSERT CONTACT '${id}' SET opt_in = ${id !== 'c'}`),
  );
  await page.goto('/#/triggers/new?base=occasions&repeats=1');
  await field(page, 'Name').fill('Weekly');
  if (weekday !== 'Mon') for (const day of [weekday, 'Mon']) await button(page, day).click();
  await choose(page, 'Hour', hour);
  await field(page, 'Last day (optional)').fill('2020-01-01');
  await field(page, 'Address (URL)').fill(receiver.url);
  await button(page, 'Review and start').click();
  await expect(page.getByText('The last day of the schedule is over')).toBeVisible();
  await field(page, 'Last day (optional)').fill(today);
  await expectAccessible(page);
  await screenshots(page, 'schedule');
  await button(page, 'Review and start').click();
  await expect(page.getByRole('dialog')).toContainText('Now that would be 2 contacts');
  await button(page, 'Cancel').click();
  await start(page, receiver.url);

  for (const agrees of [true, false, true]) await client.query(`UPSERT CONTACT 'c' SET opt_in = ${agrees}`);
  await client.query("UPSERT CONTACT 'd' SET opt_in = TRUE");
  await expectSoon(receiver.contacts, ['c', 'd']);
  await expect(region(page, 'Results')).toContainText('2 mails');

  const [segment] = records(await client.query('SHOW SEGMENTS'));
  const membersIn = async (hours: number) => {
    const clock = new Date(Date.now() + hours * 3_600_000).toISOString();
    return (await client.query(`COUNT ${segment?.condition as string} AS OF '${clock}'`)).rows[0]?.[0];
  };
  expect(await Promise.all([0, 1, -24, -7 * 24, 7 * 24].map(membersIn))).toEqual(['4', '0', '0', '4', '0']);
});
