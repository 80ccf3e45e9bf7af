// Ordinary jobs of a marketer, judged by who is mailed in the end.
import { records, textOf } from '../src/api';
import { shownCount } from './clicks';
import { createBase, createBaseInZone, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, start, test } from './mailing';
import { cellsOf, choose } from './reading';

test.afterEach(() => dropIfThere('BASE flows'));

const people = ['agreed', 'never', 'leftAtShop', 'leftAtProvider', 'complained', 'optedOut', 'withdrew', 'bounced'];

/** Each but the first has said no, each in another place, or has an address that bounces for good. */
function baseWithRefusals(...statements: string[]) {
  return createBase(
    'flows',
    'CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)',
    'CREATE EVENT unsubscribe (campaign TEXT)',
    ...people.map((id) => `UPSERT CONTACT '${id}' SET opt_in = ${id !== 'never'}, vip = FALSE`),
    "UPSERT CONTACT 'leftAtShop' SET email_consent = 'unsubscribed'",
    "TRACK mail FOR 'leftAtProvider' (kind = 'unsubscribed')",
    "TRACK mail FOR 'complained' (kind = 'complained')",
    "TRACK mail FOR 'bounced' (kind = 'bounced', permanent = TRUE)",
    "TRACK mail FOR 'agreed' (kind = 'bounced', permanent = FALSE)",
    "UPSERT CONTACT 'optedOut' SET do_not_email = TRUE",
    'CREATE EVENT consent (channel TEXT, given BOOL)',
    "TRACK consent FOR 'withdrew' (channel = 'Email', given = FALSE)",
    "TRACK consent FOR 'agreed' (channel = 'sms', given = FALSE)",
    ...statements,
  );
}

test('a new trigger on an event spares whoever has said no, and records as a new event', async ({ page, receiver }) => {
  const client = await baseWithRefusals('CREATE EVENT cart');
  await page.goto('/#/triggers/new?base=flows&event=cart');
  await field(page, 'Name').fill('Reminder');
  await guard(page, 'Record').check();
  await choose(page, 'Event to record', 'a new event…');
  await field(page, 'Name of the new event').fill('Reminder sent');
  await screenshots(page, 'flow-event');
  await start(page, receiver.url);
  for (const id of people) await client.query(`TRACK cart FOR '${id}'`);
  await expectSoon(async () => records(await client.query('SHOW TRIGGERS'))[0]?.held_back, '7');
  await expectSoon(async () => (await client.query('SELECT contact, trigger FROM "Reminder sent"')).rows, [['agreed', 'Reminder']]);
  expect(receiver.contacts()).toEqual(['agreed']);
  await expect(figure(page, 'Held back')).toHaveText('7');
  await expect(page.getByText('still mails contacts')).toBeHidden();
});

test('a trigger on a segment spares them too, and so does its next step', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await baseWithRefusals('CREATE SEGMENT vips AS vip');
  await page.goto('/#/triggers/new?base=flows&segment=vips');
  await field(page, 'Name').fill('Welcome');
  await expect(guard(page, 'who have agreed')).toBeChecked();
  await expectAccessible(page);
  await screenshots(page, 'flow-segment');
  await start(page, receiver.url);

  await page.getByRole('link', { name: 'Write again later…' }).click();
  await guard(page, 'Wait before').uncheck();
  await button(page, 'Review and start').click();
  await expect(page.getByRole('dialog')).toContainText('send at the same moment: Welcome.');
  await button(page, 'Cancel').click();
  await guard(page, 'Wait before').check();
  await button(page, 'Review and start').click();
  await button(page, 'Start the trigger').click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Welcome (step 2)');

  await client.query('UPDATE contacts SET vip = TRUE WHERE TRUE');
  await expect(figure(page, 'Waiting')).toHaveText('1');
  await expectSoon(receiver.contacts, ['agreed']);
  await expect(page.getByText('still mails contacts')).toBeHidden();

  await page.goto('/#/segments?base=flows');
  await page.getByRole('link', { name: 'vips', exact: true }).click();
  await expect(page.getByText('on entering “vips (agreed)”')).toHaveCount(2);
});

test('triggers that are older than a source of refusals say so, and are mended', async ({ page, receiver }) => {
  const client = await baseWithRefusals(
    'CREATE EVENT cart',
    "UPSERT CONTACT 'member' SET vip = TRUE, opt_in = TRUE",
    'CREATE LIVE SEGMENT vips AS vip AND opt_in',
    `CREATE TRIGGER cart ON EVENT cart WHERE contact IN (opt_in) POST '${receiver.url}'`,
    `CREATE TRIGGER receipt ON EVENT cart POST '${receiver.url}' WITH (after = 1d)`,
    `CREATE TRIGGER welcome ON SEGMENT vips ENTERED POST '${receiver.url}' WITH (after = 1d)`,
    "UPSERT CONTACT 'waits' SET vip = TRUE, opt_in = TRUE",
    "UPSERT CONTACT 'complained' SET vip = TRUE",
  );
  await page.goto('/#/triggers?base=flows');
  const warnings = page.getByText('still mails contacts who');
  await expect(warnings).toHaveCount(3);
  await button(page, 'Stop mailing them…').click();
  await expect(page.getByRole('dialog')).toContainText('taken out of its segment “vips”');
  await guard(page, 'receipt').uncheck();
  await expectAccessible(page);
  await screenshots(page, 'flow-lacking');
  await button(page, 'Stop mailing them').click();
  await expect(warnings).toHaveText([/^“receipt” still mails contacts who said no under “Opt in”/]);

  await client.query('UPDATE contacts SET vip = TRUE WHERE TRUE');
  await client.query('ALTER TRIGGER welcome SET (after = 0s)');
  for (const id of people) await client.query(`TRACK cart FOR '${id}'`);
  const heldBack = async () => records(await client.query('SHOW TRIGGERS')).map((row) => row.held_back);
  await expectSoon(heldBack, ['7', '0', '1']);
  await expectSoon(receiver.contacts, ['agreed', 'agreed', 'waits']);
});

test('connecting a provider, and assigning an event as a refusal, mend the triggers in the same step', async ({ page, receiver }) => {
  const ids = ['agreed', 'left', 'objected'];
  const client = await createBase(
    'flows',
    'CREATE EVENT cart',
    'CREATE EVENT objection',
    ...ids.map((id) => `UPSERT CONTACT '${id}' SET opt_in = TRUE`),
    `CREATE TRIGGER reminder ON EVENT cart WHERE contact IN (opt_in) POST '${receiver.url}'`,
  );
  await page.goto('/#/data/sources?base=flows');
  await page.getByRole('link', { name: 'SendGrid' }).click();
  await field(page, 'Name of the events').fill('mail');
  await expect(guard(page, 'reminder')).toBeChecked();
  await screenshots(page, 'flow-connecting');
  await button(page, 'Create the source').click();
  await expect(page.getByRole('group', { name: 'Address' })).toContainText('msk_');

  await page.goto('/#/campaigns?base=flows');
  await button(page, 'Assign events').click();
  await page.getByRole('group', { name: 'Unsubscribed' }).getByRole('button', { name: 'Add an event' }).click();
  await page.getByRole('option', { name: 'Objection' }).click();
  await expect(page.getByText('will no longer mail contacts who did “Objection”:')).toBeVisible();
  await screenshots(page, 'flow-assigning');
  await button(page, 'Save for everybody').click();
  await expect(page.getByRole('dialog')).toBeHidden();

  await client.query("TRACK mail FOR 'left' (kind = 'unsubscribed')");
  await client.query("TRACK objection FOR 'objected'");
  for (const id of ids) await client.query(`TRACK cart FOR '${id}'`);
  await expectSoon(async () => records(await client.query('SHOW TRIGGERS'))[0]?.held_back, '2');
  await expectSoon(receiver.contacts, ['agreed']);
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

test('an A/B test and its winner mail everybody exactly once', { tag: '@slow' }, async ({ page, receiver }) => {
  const ids = Array.from({ length: 400 }, (_, i) => `c${i}`);
  const client = await createBase(
    'flows',
    'CREATE EVENT open (campaign TEXT)',
    'CREATE EVENT purchase (amount DECIMAL(2))',
    'CREATE SEGMENT "all of us" AS TRUE',
  );
  for (const id of ids) await client.query(`UPSERT CONTACT '${id}' SET opt_in = TRUE`);
  await page.goto('/#/segments/saved/all%20of%20us?base=flows');
  await screenshots(page, 'test-segment');
  await page.getByRole('link', { name: 'Send a campaign' }).click();
  await expect(page.getByRole('heading', { name: 'Who gets it' })).toBeVisible();
  await field(page, 'Name').fill("Ann's sale");
  await guard(page, 'Test two versions').check();
  await field(page, 'Each version in percent').fill('25');
  await field(page, 'Hold-out in percent').fill('0');
  await choose(page, 'Delivery', 'Through a new trigger');
  await field(page, 'Address (URL)').fill(receiver.url);
  await expectAccessible(page);
  await screenshots(page, 'test-new');
  await button(page, 'Review').click();
  const promised = parseInt(await page.getByRole('dialog').locator('strong').first().innerText());
  await button(page, 'Send now').click();
  await button(page, 'Done').click();
  await expectSoon(() => receiver.contacts().length, promised);
  const mailed = (version: string) => receiver.accepted.filter(({ fields }) => fields?.campaign === `Ann's sale (version ${version})`);
  const [a, b] = [mailed('A'), mailed('B')];
  for (const { length } of [a, b]) expect(Math.abs(length - 100)).toBeLessThan(30);

  const opens = [...a.slice(0, 5), ...b.slice(0, 50)].map(({ contact, fields }) => ({
    contact,
    time: hoursAgo(0),
    campaign: fields?.campaign,
  }));
  await client.query(`TRACK purchase FOR '${b[0]?.contact}' (amount = ${3 * b.length})`);
  await client.post(client.basePath('events', 'open'), opens);
  await expect(page.getByRole('table', { name: 'Versions' })).toContainText('B is ahead');
  expect((await cellsOf(page, 'Versions'))[0]?.join(' ')).toMatch(new RegExp(`5 of ${a.length}.*50 of ${b.length}`, 's'));
  await expect(page.getByRole('row', { name: 'Revenue per mail' }).locator('strong')).toHaveText(['0.00', '3.00']);
  await expectAccessible(page);
  await screenshots(page, 'test-result');
  await page.getByRole('link', { name: 'Did not open' }).click();
  await expect(shownCount(page)).toHaveText(String(a.length - 5));
  await page.goBack();

  await page.evaluate(() => localStorage.clear());
  await page.getByRole('link', { name: 'Send B to the rest…' }).click();
  await field(page, 'Hold-out in percent').fill('0');
  await screenshots(page, 'test-rest');
  await button(page, 'Review').click();
  await button(page, 'Send now').click();
  await expectSoon(receiver.contacts, ids.toSorted());
  expect(receiver.accepted.at(-1)?.fields?.campaign).toBe("Ann's sale (rest, version B)");
});

test('connecting a shop and a mail provider loses neither revenue nor opens, and needs no assignment', async ({ page }) => {
  const client = await createBase(
    'flows',
    "TRACK open FOR 'a' (campaign = 'June')",
    'CREATE EVENT purchase (amount DECIMAL(2)) ID event_id',
    "CREATE SOURCE shop WEBHOOK INTO purchase WITH (preset = shopify, secret = 'made up')",
    'CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)',
  );
  await client.post(client.basePath('events', 'sent'), [{ contact: 'a', time: hoursAgo(9), campaign: 'June' }]);
  const reports = ['a', 'b'].flatMap((contact) => ['sent', 'delivered'].map((kind) => ({ contact, kind })));
  await client.post(
    client.basePath('events', 'mail'),
    [...reports, { contact: 'b', kind: 'opened' }].map((report) => ({ ...report, time: hoursAgo(8), campaign: 'June' })),
  );
  const values = [{ amount: 1 }, { total: 20 }, { amount: 5000, total: 300 }];
  await client.post(
    client.basePath('events', 'purchase'),
    values.map((value, i) => ({ contact: 'a', time: hoursAgo(i + 1), event_id: `o${i}`, ...value })),
  );
  await page.goto('/#/campaigns/report/June?base=flows');
  await expect(figure(page, 'Revenue')).toHaveText('321.00');
  for (const label of ['Sent', 'Opened']) await expect(figure(page, label)).toHaveText('2');
  await figure(page, 'Opened').getByRole('link').click();
  await expect(shownCount(page)).toHaveText('2');
});

test('a campaign that is moved keeps its contacts, and a cancelled one frees its name', { tag: '@slow' }, async ({ page, receiver }) => {
  const client = await createBase(
    'flows',
    'CREATE SEGMENT everybody AS TRUE',
    ...Array.from({ length: 20 }, (_, i) => `UPSERT CONTACT 'c${i}' SET opt_in = TRUE`),
  );
  const inDays = (days: number) => hoursAgo(-24 * days).slice(0, 16);
  const plan = async (time: string) => {
    await page.goto('/#/campaigns/new?base=flows');
    await field(page, 'Name').fill("Ann's sale");
    await choose(page, 'Segment', 'everybody');
    await field(page, 'Hold-out in percent').fill('30');
    await choose(page, 'Send', 'At a later time');
    await page.getByLabel('Day and time').fill(time);
  };
  const first = inDays(1);
  await plan(first);
  await choose(page, 'Delivery', 'Through a new trigger');
  await field(page, 'Address (URL)').fill(receiver.url);
  await button(page, 'Review').click();
  await button(page, 'Plan it').click();
  await button(page, 'Done').click();
  const plans = async () => (await client.query('SELECT contact, campaign, held, via FROM planned ORDER BY contact')).rows;
  const before = await plans();
  await client.query("UPSERT CONTACT 'late' SET opt_in = TRUE");

  const later = inDays(3);
  await button(page, 'Change the time…').click();
  await expect(page.getByLabel('Day and time')).toHaveValue(first);
  await page.getByLabel('Day and time').fill(later);
  await expectAccessible(page);
  await screenshots(page, 'campaign-move');
  await button(page, 'Change the time').click();
  await expect(page.getByText(`Due ${later.replace('T', ' ')}`)).toBeVisible();
  expect(await plans()).toEqual(before);
  const waiting = async () =>
    records(await client.query('SHOW HELD OF TRIGGER "Campaign mails"')).filter(({ until }) => textOf(until).startsWith(later));
  await expect.poll(async () => (await waiting()).length).toBeGreaterThanOrEqual(before.filter(([, , held]) => !held).length);

  await button(page, 'Cancel the campaign…').click();
  await button(page, 'Cancel the campaign').click();
  await expect(page.getByText('There are no campaigns yet')).toBeVisible();
  await page.goto('/#/triggers/saved/Campaign%20mails?base=flows');
  await expect(figure(page, 'Waiting')).toHaveText('0');

  // The first of these differs from the cancelled plan only by its time, and the second finds itself complete.
  const again = inDays(2);
  for (const submit of ['Plan it', 'Finish it']) {
    await plan(again);
    await button(page, 'Review').click();
    await button(page, submit).click();
    await expect(page.getByText(`Due ${again.replace('T', ' ')}`)).toBeVisible();
    expect(await plans()).toHaveLength(21);
  }
  await page.getByRole('link', { name: 'Campaign mails' }).click();
  await expect(figure(page, 'Waiting')).toHaveText(String((await plans()).filter(([, , held]) => !held).length));
  expect(receiver.contacts()).toEqual([]);
});

test('the end of a flow leads to those who got its last mail and stayed silent', { tag: '@slow' }, async ({ page, receiver }) => {
  const got = (id: string, step: string, days: number) => `TRACK trigger_message FOR '${id}' AT now() - ${days}d (trigger = '${step}')`;
  const through = ['silent', 'opened', 'openedBefore'];
  const client = await createBase(
    'flows',
    'CREATE EVENT quiet',
    'CREATE EVENT trigger_message (trigger TEXT)',
    ...[...through, 'recent', 'halfway'].flatMap((id) => [`UPSERT CONTACT '${id}' SET opt_in = TRUE`, got(id, 'Sunset', 20)]),
    ...through.map((id) => got(id, 'Sunset (step 2)', 10)),
    got('recent', 'Sunset (step 2)', 2),
    "TRACK open FOR 'opened' AT now() - 15d (campaign = 'Another')",
    "TRACK open FOR 'openedBefore' AT now() - 200d (campaign = 'Old')",
    ...['Sunset', 'Sunset (step 2)'].map(
      (step) => `CREATE TRIGGER "${step}" ON EVENT quiet POST '${receiver.url}' WITH (record = trigger_message)`,
    ),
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
  await button(page.getByRole('dialog'), 'Save').click();
  const unsubscribed = async () => (await client.query('SELECT id FROM contacts WHERE NOT opt_in ORDER BY id')).rows.flat();
  await expectSoon(unsubscribed, ['openedBefore', 'silent']);
});
