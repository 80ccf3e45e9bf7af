// Ordinary jobs of a marketer, judged by who is mailed in the end.
import { records, textOf } from '../src/api';
import { createBase, createBaseInZone, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { addCondition, button, expectSoon, field, guard, hoursAgo, mailChannel, people, region, start, test } from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE flows'));

test('a flow outlasts a reload, is drawn as one, and a change of its entry holds for all steps', async ({ page, receiver }) => {
  const client = await createBase(
    'flows',
    ...people('member', 'other', 'refuses'),
    "UPDATE contacts SET vip = id != 'other', opt_in = id != 'refuses' WHERE TRUE",
    'CREATE EVENT cart',
    mailChannel(receiver.url),
  );
  await page.goto('/#/triggers/new?base=flows&event=cart');
  await field(page, 'Name').fill('Reminder');
  for (const step of [2, 3]) {
    await button(page, 'Add a step').click();
    await choose(page, `Unit of Wait before step ${step}`, 'seconds');
  }
  await addCondition(page, 'Step 2', 'not vip');
  await page.reload();
  await expect(field(page, 'Name')).toHaveValue('Reminder');
  await expectAccessible(page);
  await screenshots(page, 'flow-editor');
  await start(page);

  await page.getByRole('link', { name: 'Edit' }).click();
  await addCondition(page, 'Only for contacts who match', 'vip');
  await field(page, 'Address (URL)').fill(`${receiver.url}/new`);
  await button(page, 'Review the change').click();
  await button(page, 'Save').click();
  await expect(page.getByRole('list', { name: 'Steps' }).getByRole('listitem')).toHaveText([
    /Cart/,
    'Step 1',
    '1 second',
    /Step 2.*VIP/,
    '1 second',
    'Step 3',
    /End/,
  ]);
  for (const id of ['other', 'refuses', 'member']) await client.query(`TRACK cart FOR '${id}'`);
  await expectSoon(
    () => receiver.accepted.map(({ contact, step, path }) => `${contact} ${step} ${path}`),
    ['member 1 /hook/new', 'member 3 /hook/new'],
  );
  await expect(region(page, 'Results')).toContainText('2 mails');
  await expectAccessible(page);
  await screenshots(page, 'flow');
});

test('a birthday begins and ends at each contact’s own midnight', async ({ page, receiver }) => {
  const zones = ['Pacific/Honolulu', 'America/Los_Angeles', 'Europe/Berlin', 'Asia/Kolkata', 'Asia/Tokyo', 'Pacific/Auckland'];
  zones.push('Pacific/Pago_Pago', 'Pacific/Chatham', 'Pacific/Kiritimati');
  const days = ['01-01', '07-01'];
  const contacts = days.flatMap((day) =>
    [...zones, null].map((zone) => ({ id: `${day} ${zone}`, birthday: `1990-${day}`, time_zone: zone })),
  );
  const client = await createBaseInZone('America/New_York', 'flows', 'CREATE ATTRIBUTE birthday DATE', 'CREATE ATTRIBUTE time_zone TEXT');
  await client.post(client.basePath('contacts'), contacts);
  await page.goto('/#/triggers/new?base=flows');
  await field(page, 'Name').fill('Birthday');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await start(page, receiver.url);
  const { options, segment } = records(await client.query('SHOW TRIGGERS'))[0] ?? {};
  expect(options).toContain("hours = '09:00-20:00', zone = time_zone");
  const dayIn = (zone: string | null, at: Date) => at.toLocaleDateString('sv', { timeZone: zone ?? 'America/New_York' }).slice(5);
  for (const day of days) {
    for (let hours = -15; hours < 36; hours++) {
      const at = new Date(Date.parse(`2031-${day}T00:15:00Z`) + hours * 3_600_000);
      const { rows } = await client.query(`SELECT id FROM contacts WHERE IN SEGMENT "${textOf(segment)}" AS OF '${at.toISOString()}'`);
      const celebrating = contacts.filter(({ birthday, time_zone }) => birthday.endsWith(dayIn(time_zone, at)));
      expect(rows.flat().sort(), at.toISOString()).toEqual(celebrating.map(({ id }) => id).sort());
    }
  }
});

test('a birthday trigger needs no segment beforehand, and waits for the daytime', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase('flows', 'CREATE ATTRIBUTE birthday DATE', 'CREATE ATTRIBUTE opt_in BOOL');
  await page.goto('/#/triggers/new?base=flows');
  await field(page, 'Name').fill('Birthday');
  await choose(page, 'When a contact', 'has a birthday or anniversary');
  await expect(guard(page, 'certain hours')).toBeChecked();
  await screenshots(page, 'flow-birthday');
  await guard(page, 'certain hours').uncheck();
  await start(page, receiver.url);
  const born = (hours: number) => `1980${hoursAgo(hours).slice(4, 10)}`;
  const contacts = { earlier: born(72), newborn: hoursAgo(0).slice(0, 10), today: born(0) };
  for (const [id, day] of Object.entries(contacts)) await client.query(`UPSERT CONTACT '${id}' SET birthday = '${day}', opt_in = TRUE`);
  await expectSoon(receiver.contacts, ['today']);
});

test('the end of a flow leads to those who got its last mail and stayed silent', { tag: '@slow' }, async ({ page, receiver }) => {
  const got = (id: string, step: number, days: number) =>
    `TRACK trigger_message FOR '${id}' AT now() - ${days}d (trigger = 'Sunset', step = ${step})`;
  const through = ['silent', 'opened', 'openedBefore'];
  const client = await createBase(
    'flows',
    'CREATE EVENT quiet',
    'CREATE EVENT trigger_message (trigger TEXT, step INT)',
    'CREATE EVENT open (campaign TEXT) WITH (role = opened)',
    ...[...through, 'recent', 'halfway'].flatMap((id) => [...people(id), got(id, 1, 20)]),
    ...through.map((id) => got(id, 2, 10)),
    got('recent', 2, 2),
    "TRACK open FOR 'opened' AT now() - 15d (campaign = 'Another')",
    "TRACK open FOR 'openedBefore' AT now() - 200d (campaign = 'Old')",
    mailChannel(receiver.url),
    'CREATE TRIGGER "Sunset" ON EVENT quiet WITH (channel = mail, record = trigger_message) THEN AFTER 10d',
  );
  await page.goto('/#/triggers/saved/Sunset?base=flows');
  await button(page, 'Tag or unsubscribe…').click();
  await expect(page.getByRole('group', { name: 'Got the last message' })).toContainText('4 contacts');
  const silent = page.getByRole('group', { name: 'Got it and stayed silent' }).getByRole('link');
  await expect(silent).toHaveText('2 contacts');
  await expectAccessible(page);
  await screenshots(page, 'flow-end');
  await silent.click();
  await button(page, 'All members').click();
  await page.getByRole('menuitem', { name: 'Unsubscribe them' }).click();
  await button(page, 'Unsubscribe').click();
  const unsubscribed = async () => (await client.query('SELECT id FROM contacts WHERE NOT REACHABLE BY mail ORDER BY id')).rows.flat();
  await expectSoon(unsubscribed, ['openedBefore', 'silent']);
});
