// Who got which message on which channel, and why somebody did not.
import type { Page } from '@playwright/test';
import { records } from '../src/api';
import { createBase, dropIfThere, expect, expectAccessible, logInWithNewToken, screenshots, settled } from './harness';
import { button, expectSoon, field, guard, hoursAgo, mailChannel, people, region, start, test, type Receiver } from './mailing';
import { cellsOf, choose } from './reading';

const slow = { tag: '@slow' };

test.afterEach(() => dropIfThere('BASE outcomes'));

const channels = ({ url }: Receiver) => [
  'CREATE ATTRIBUTE IF NOT EXISTS phone TEXT',
  mailChannel(`${url}/mail`),
  `CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE) POST '${url}/sms'`,
];
const arrived = ({ accepted }: Receiver) => accepted.map(({ address, path }) => `${path.replace('/hook/', '')} ${address}`).sort();
const rowsOf = async (page: Page, table: string, columns: number) =>
  (await cellsOf(page, table)).map((cells) => cells.slice(0, columns).join(' | ')).sort();

async function expectNoCode(page: Page): Promise<void> {
  await settled(page);
  await expect(page.getByRole('main')).not.toContainText(/\b(RESUME|ALTER|GROUP BY|WITH|TRIGGER)\b|\w = /);
}

test('a flow goes on by SMS, and its page and the timelines say who got what', async ({ page, receiver }) => {
  const client = await createBase(
    'outcomes',
    ...people('silent', 'opens', 'stops', 'nophone'),
    "UPSERT CONTACT 'silent' SET phone = '+491'",
    "UPSERT CONTACT 'opens' SET phone = '+492'",
    "UPSERT CONTACT 'stops' SET phone = '+493'",
    'CREATE EVENT cart (batch TEXT) ID batch',
    'CREATE EVENT open (campaign TEXT) WITH (role = opened)',
    "TRACK open FOR 'silent' AT now() - 1d",
    ...channels(receiver),
    "UNSUBSCRIBE CONTACT 'stops' FROM sms",
  );
  await page.goto('/#/triggers/new?base=outcomes&event=cart');
  await field(page, 'Name').fill('Reminder');
  await choose(page, 'Channel', 'mail');
  await button(page, 'Add a step').click();
  await choose(page, 'Unit of Wait before step 2', 'seconds');
  await choose(page, 'Channel of step 2', 'sms');
  await guard(page, 'has not opened or clicked').check();
  await expectAccessible(page);
  await screenshots(page, 'sms-step');
  await start(page);
  // The text messages wait for their hours, so the open comes between the steps however slow the machine is.
  const closedAt = (new Date().getUTCHours() + 12) % 24;
  await client.query(
    `ALTER CHANNEL sms SET (hours = '${['00', '30'].map((minute) => `${String(closedAt).padStart(2, '0')}:${minute}`).join('-')}')`,
  );
  await client.query("TRACK cart FOR contacts WHERE TRUE ID 'all'");
  await expectSoon(async () => records(await client.query('SHOW TRIGGERS'))[0]?.waiting_for, 'hours 4');
  await client.query("TRACK open FOR 'opens'");
  await client.query('ALTER CHANNEL sms UNSET (hours)');
  const mails = ['nophone', 'opens', 'silent', 'stops'].map((id) => `mail ${id}@mail.example`);
  await expectSoon(() => arrived(receiver), [...mails, 'sms +491']);
  await expect(page.getByRole('list', { name: 'Steps' })).toContainText(/Step 1 by mail.*Step 2 by sms/);
  await expectSoon(
    () => rowsOf(page, 'Held back', 3),
    [
      'nophone@mail.example | The contact has no address | 2 by sms',
      'opens@mail.example | The condition of this step did not hold | 2 by sms',
      'stops@mail.example | Has unsubscribed, or the address has bounced | 2 by sms',
    ],
  );
  await expectSoon(() => rowsOf(page, 'Results by group', 2), ['1 by mail | 4', '2 by sms | 1']);
  await screenshots(page, 'sms-flow');

  await page.getByRole('link', { name: 'Edit' }).click();
  await expect(page.getByRole('button', { name: 'sms Channel of step 2' })).toBeVisible();
  await expect(guard(page, 'has not opened or clicked')).toBeChecked();
  await expect(button(page, 'Review the change')).toBeDisabled();
  await page.goto('/#/contacts/stops?base=outcomes');
  await expect(page.getByRole('table', { name: 'Timeline' }).getByRole('row').nth(1)).toContainText(
    /not sent Reminder, step 2 by sms.*Has unsubscribed/,
  );
  await screenshots(page, 'sms-timeline');
});

test('the fall-back of a welcome sends an SMS, and an opt-out between steps is named', slow, async ({ page, receiver }) => {
  const client = await createBase('outcomes', ...people('old'), ...channels(receiver));
  await page.goto('/#/triggers/new?base=outcomes');
  await field(page, 'Name').fill('Welcome');
  await choose(page, 'When a contact', 'signs up or is new');
  await choose(page, 'Channel', 'mail');
  await button(page, 'Add a step').click();
  await start(page);
  await page.goto('/#/triggers/saved/Welcome/duplicate?base=outcomes');
  await choose(page, 'Channel', 'sms');
  await choose(page, 'Only as the fall-back of', 'mail');
  await start(page);
  await client.query("UPSERT CONTACT 'both' SET email = 'both@mail.example', opt_in = TRUE, phone = '+491'");
  await client.query("UPSERT CONTACT 'texts' SET phone = '+492'");
  await expectSoon(() => arrived(receiver), ['mail both@mail.example', 'sms +492']);

  await page.goto('/#/triggers/saved/Welcome?base=outcomes');
  await expectSoon(() => rowsOf(page, 'Waiting', 1), ['both@mail.example']);
  await client.query("UNSUBSCRIBE CONTACT 'both'");
  await expectSoon(() => rowsOf(page, 'Held back', 3), ['both@mail.example | Has unsubscribed, or the address has bounced | 2']);
});

test('a trigger on recorded messages records its own, and its page shows no code', slow, async ({ page, receiver }) => {
  const client = await createBase(
    'outcomes',
    ...people('a', 'b'),
    mailChannel(receiver.url),
    'CREATE EVENT trigger_message (trigger TEXT, step INT, batch TEXT) ID batch',
    'CREATE TRIGGER second ON EVENT trigger_message WHERE opt_in WITH (channel = mail, after = 1d, brake = 1 PER 1h)',
    "TRACK trigger_message FOR contacts WHERE TRUE ID 'all'",
  );
  await page.goto('/#/triggers/saved/second?base=outcomes');
  await button(page, 'Record them from now on').click();
  await expect(region(page, 'Results')).toContainText('No mail is recorded yet');
  expect(records(await client.query('SHOW TRIGGERS'))[0]?.options).toContain('record = trigger_follow_up');
  await expect(region(page, 'Messages')).toContainText('The brake has paused it');
  await expect(region(page, 'Waiting')).toContainText('As things stand');
  await expectNoCode(page);
});

test('a campaign names who has failed or was held back, and the list says so', async ({ page, receiver }) => {
  const client = await createBase(
    'outcomes',
    ...people('capped', 'refused'),
    `${mailChannel(receiver.url)} WITH (cap = 1 PER 7d)`,
    "CREATE CAMPAIGN earlier FOR id = 'capped' WITH (channel = mail)",
    'SEND CAMPAIGN earlier',
    'CREATE CAMPAIGN news FOR TRUE WITH (channel = mail)',
  );
  await expectSoon(receiver.contacts, ['capped']);
  receiver.status = 401;
  await client.query('SEND CAMPAIGN news');
  await page.goto('/#/campaigns?base=outcomes');
  const listed = page.getByRole('row').filter({ hasText: 'news' });
  await expect(listed).toContainText('Receiver fails');
  receiver.status = 422;
  await expect(listed).toContainText(/1 failed.*1 held back/);
  await screenshots(page, 'failed-list');
  await listed.getByRole('link', { name: 'news' }).click();
  await expectSoon(() => rowsOf(page, 'Held back', 2), ['capped@mail.example | The contact has reached the cap']);
  await expect(region(page, 'Failed')).toContainText(/refused@mail.example.*422/);
  await expectAccessible(page);
  await screenshots(page, 'failed-campaign');
});

test('a test names its winner, and a purchase without revenue is pointed out', slow, async ({ page, receiver }) => {
  const client = await createBase(
    'outcomes',
    'CREATE EVENT open (campaign TEXT) WITH (role = opened)',
    'CREATE EVENT sale (total DECIMAL(2))',
    'CREATE CHANNEL mail ADDRESS id CONSENT (TRUE) POST ' + `'${receiver.url}'`,
    'INSERT INTO contacts (id) SELECT CAST(n AS TEXT) FROM generate_series(1, 200) AS s(n)',
    'CREATE CAMPAIGN test FOR TRUE WITH (channel = mail, split = (A = 50, B = 50), holdout = 10)',
    'SEND CAMPAIGN test',
  );
  await expectSoon(async () => records(await client.query('SHOW CAMPAIGNS'))[0]?.state, 'done');
  const opens = receiver.accepted.filter(({ fields }, i) => fields?.variant === 'B' || i % 5 === 0);
  await client.post(
    client.basePath('events', 'open'),
    opens.map(({ contact }) => ({ contact, time: hoursAgo(0), campaign: 'test' })),
  );
  await page.goto('/#/campaigns/report/test?base=outcomes');
  await expect(region(page, 'By group')).toContainText('Variant B wins on opens: 100.0 % against');
  await button(page, 'Assign events…').click();
  await choose(page, 'Event', 'Sale');
  await choose(page, 'It means', 'a purchase');
  await expect(button(page, 'Save')).toBeDisabled();
  await guard(page, 'None of them is the revenue').check();
  await button(page, 'Save').click();
  await expect(region(page, 'Results')).toContainText('To see the revenue of “Sale”');
  await expect(region(page, 'By group')).toContainText('No clear winner on purchases');
  await screenshots(page, 'winner');

  await page.setViewportSize({ width: 390, height: 800 });
  const overflows = await page
    .locator('.figures > div')
    .evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length);
  expect(overflows).toBe(0);
});

test('a draft reopens as it was, tells of its rest and its zones, and is tested at any address', slow, async ({ page, receiver }) => {
  const countries = { a: 'United States', b: 'jp', c: 'Atlantis' };
  const client = await createBase(
    'outcomes',
    ...Object.entries(countries).flatMap(([id, country]) => [...people(id), `UPSERT CONTACT '${id}' SET country = '${country}'`]),
    mailChannel(receiver.url),
    'CREATE SEGMENT "Pro" AS opt_in',
  );
  await page.goto('/#/campaigns/new?base=outcomes&segment=Pro');
  await field(page, 'Name').fill('news');
  await choose(page, 'Variants', 'An A/B test');
  await expect(field(page, 'B in percent')).toHaveValue('50');
  await field(page, 'B in percent').fill('20');
  await choose(page, 'Send', 'In each recipient’s time zone');
  await page.getByLabel('Day and time').fill('2099-01-01T09:00');
  await expect(page.getByText('No time zone is known for')).toContainText('1 contact');
  await field(page, 'Hold-out in percent').fill('100');
  await button(page, 'Save the draft').click();
  await expect(page.getByText('less than 100 %')).toBeVisible();
  await screenshots(page, 'draft-editor');
  await guard(page, 'Hold some').uncheck();
  await button(page, 'Save the draft').click();
  await expect(region(page, 'If it were sent now')).toContainText('leaves out the other 30 %');

  await button(page, 'Send a test…').click();
  await field(page, 'Send it to').fill('me@mail.example');
  await choose(page, 'Variant', 'B');
  await expect(page.getByRole('group', { name: 'Request' })).toContainText('"variant": "B"');
  await screenshots(page, 'draft-test');
  await button(page, 'Send the test').click();
  await expectSoon(() => receiver.accepted.map(({ address, fields }) => [address, fields?.variant]), [['me@mail.example', 'B']]);
  await button(page, 'Close').click();
  await page.getByRole('link', { name: 'Edit' }).click();
  await expect(page.getByRole('button', { name: 'Pro Segment' })).toBeVisible();

  await client.query('ALTER CAMPAIGN news UNSET (split)');
  await client.query('SEND CAMPAIGN news');
  const { rows } = await client.query('SELECT due FROM campaign_plan ORDER BY contact');
  expect(rows.map(([due]) => new Date(due as string).getUTCHours())).toEqual([14, 0, 9]);
});

test('without the role personal, no page shows an address or a message of a personal channel', slow, async ({ page, receiver }) => {
  const client = await createBase(
    'outcomes',
    ...people('a'),
    ...channels(receiver),
    'CREATE EVENT cart',
    'ALTER ATTRIBUTE phone PERSONAL',
    "UNSUBSCRIBE CONTACT 'a' FROM mail",
    'CREATE TRIGGER shown ON EVENT cart WITH (channel = mail)',
    'CREATE TRIGGER secret ON EVENT cart WITH (channel = mail) THEN AFTER 1d WITH (channel = sms)',
    "TRACK cart FOR 'a'",
    "UPSERT CONTACT 'b' SET phone = '+4955501'",
  );
  receiver.status = 422;
  await client.query('CREATE CAMPAIGN texts FOR TRUE WITH (channel = sms)');
  await client.query('SEND CAMPAIGN texts');
  await expectSoon(async () => records(await client.query('SHOW CAMPAIGNS'))[0]?.failed, '1');
  await logInWithNewToken(page, 'outcomes', 'count, read, export, define, ingest ON outcomes');
  await page.goto('/#/contacts/a?base=outcomes');
  await expect(region(page, 'Timeline')).toContainText('not sent shown by mail');
  await expect(region(page, 'Timeline')).not.toContainText('secret');
  await screenshots(page, 'masked-timeline');
  await page.goto('/#/campaigns/report/texts?base=outcomes');
  await expect(page.getByText('Your roles do not allow this.').first()).toBeVisible();
  await expectNoCode(page);
  await expect(page.getByRole('main')).not.toContainText('55501');
  await screenshots(page, 'masked-campaign');
});
