// Campaigns whose mails have times of their own.
import type { Page } from '@playwright/test';
import { textOf, type Client } from '../src/api';
import { createBase, createBaseInZone, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, region, test } from './mailing';
import { cellsOf, choose } from './reading';

test.afterEach(() => dropIfThere('BASE timing'));

const hourMs = 3_600_000;
const minuteOf = (ms: number) => new Date(ms).toISOString().slice(0, 16);

const mailsTo = (url: string, options = '') => [
  'CREATE SEGMENT everybody AS TRUE',
  'CREATE EVENT sent (campaign TEXT)',
  'CREATE EVENT purchase (amount INT)',
  'CREATE EVENT planned (campaign TEXT, held BOOL, due TIMESTAMP, via TEXT) ID event_id',
  `CREATE TRIGGER mails ON EVENT planned AFTER due WHERE NOT held AND via = 'mails' POST '${url}' WITH (record = sent${options})`,
];

async function begin(page: Page, name: string, heldPercent = '0'): Promise<void> {
  await page.goto('/#/campaigns/new?base=timing');
  await field(page, 'Name').fill(name);
  await choose(page, 'Segment', 'everybody');
  await field(page, 'Hold-out in percent').fill(heldPercent);
}

async function duesOf(client: Client, campaign: string): Promise<[string, number][]> {
  const { rows } = await client.query(`SELECT contact, due FROM planned WHERE campaign STARTS WITH '${campaign}' ORDER BY 1`);
  return rows.map(([contact, due]) => [textOf(contact), Date.parse(textOf(due))]);
}

test('a time on each recipient’s clock is planned, paused, moved and copied', { tag: '@slow' }, async ({ page, receiver }) => {
  const zones = { delhi: 'Asia/Kolkata', lima: '-05:00', lost: 'Mordor', tokyo: 'Asia/Tokyo' };
  const client = await createBase(
    'timing',
    ...Object.entries(zones).map(([id, zone]) => `UPSERT CONTACT '${id}' SET time_zone = '${zone}'`),
    "UPSERT CONTACT 'none' SET n = 1",
    ...mailsTo(receiver.url),
  );
  // In Tokyo this time has passed, and in Delhi it has not.
  const wall = Date.parse(`${hoursAgo(-7).slice(0, 16)}Z`);
  const at = (time: number, offset: number) => time - offset * hourMs;
  await begin(page, 'Sale');
  await choose(page, 'Send', 'In each recipient’s time zone');
  await page.getByLabel('Day and time').fill(minuteOf(wall));
  await choose(page, 'Without one, use', 'Africa/Lagos');
  await expectAccessible(page);
  await screenshots(page, 'local-form');
  await button(page, 'Review').click();
  await expect(page.getByRole('list', { name: 'When the mails are due' }).getByRole('listitem')).toHaveText([
    `The first mail is due ${minuteOf(at(wall, 5.5)).replace('T', ' ')}, and the last ${minuteOf(at(wall, 9 - 24)).replace('T', ' ')} (UTC).`,
    'No readable time zone, so Africa/Lagos is used: 2 contacts.',
    'The time has passed already, so they get it on the next day: 1 contact.',
  ]);
  await expectAccessible(page);
  await screenshots(page, 'local-review');
  await button(page, 'Plan it').click();
  await expect(region(page, 'Plan')).toContainText('in each recipient’s time zone');
  const others = (time: number) => Object.entries({ delhi: at(time, 5.5), lima: at(time, -5), lost: at(time, 1), none: at(time, 1) });
  expect(await duesOf(client, 'Sale')).toEqual([...others(wall), ['tokyo', at(wall, 9 - 24)]]);

  await button(page, 'Change the time…').click();
  await choose(page, 'Where the time has passed, send', 'at once');
  await expect(page.getByRole('dialog')).toContainText('get it at once: 1 contact');
  await expectAccessible(page);
  await screenshots(page, 'local-move');
  await button(page, 'Change the time').click();
  await expectSoon(receiver.contacts, ['tokyo']);
  await expect(region(page, 'Plan')).toContainText('Not due yet: 4 contacts');
  await expect(figure(region(page, 'Results'), 'Sent')).toHaveText('1');
  await screenshots(page, 'local-under-way');

  await button(page, 'Pause…').click();
  await button(page, 'Pause the campaign').click();
  await expect(region(page, 'Plan')).toContainText('paused for 4 contacts');
  await button(page, 'Resume…').click();
  const later = wall + 48 * hourMs;
  await page.getByLabel('Day and time').fill(minuteOf(later));
  await button(page, 'Resume the campaign').click();
  await expect(button(page, 'Change the time…')).toBeVisible();
  expect(await duesOf(client, 'Sale')).toEqual([...others(later), ['tokyo', expect.any(Number)]]);
  expect(receiver.contacts()).toEqual(['tokyo']);

  await page.getByRole('link', { name: 'Duplicate' }).click();
  await expect(field(page, 'Name')).toHaveValue('Sale (copy)');
  await expect(figure(page, 'Recipients')).toHaveText('5');
  await expect(page.getByRole('button', { name: /Without one, use/ })).toContainText('Africa/Lagos');
});

test('without a zone of their own, contacts have that of their country', { tag: '@slow' }, async ({ page, receiver }) => {
  const countries = { delhi: 'IN', lost: 'XX', tokyo: 'jp' };
  const client = await createBase(
    'timing',
    ...Object.entries(countries).map(([id, country]) => `UPSERT CONTACT '${id}' SET country = '${country}'`),
    ...mailsTo(receiver.url),
  );
  const wall = Date.parse(`${hoursAgo(-72).slice(0, 10)}T09:00Z`);
  await begin(page, 'Sale');
  await choose(page, 'Send', 'In each recipient’s time zone');
  await page.getByLabel('Day and time').fill(minuteOf(wall));
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('so UTC is used: 1 contact');
  await button(page, 'Plan it').click();
  await expect(region(page, 'Plan')).toBeVisible();
  expect(await duesOf(client, 'Sale')).toEqual(Object.entries({ delhi: wall - 5.5 * hourMs, lost: wall, tokyo: wall - 9 * hourMs }));
});

test('best hours, batches, several segments, and both versions of a test', { tag: '@slow' }, async ({ page, receiver }) => {
  const ids = Array.from({ length: 40 }, (_, n) => `c${n + 10}`);
  const opened = `${hoursAgo(48).slice(0, 10)} 07:20`;
  const client = await createBase(
    'timing',
    ...ids.map((id, n) => `UPSERT CONTACT '${id}' SET n = ${n}`),
    `TRACK open FOR 'c10' AT '${opened}' (campaign = 'old')`,
    ...['low AS n < 2', 'high AS n >= 38', 'top AS n = 39'].map((segment) => `CREATE SEGMENT "${segment.replace(' ', '" ')}`),
    ...mailsTo(receiver.url),
  );
  const start = Date.parse(`${hoursAgo(-48).slice(0, 10)}T10:00Z`);
  await begin(page, 'Best');
  await choose(page, 'Segment', 'low');
  await choose(page, 'Include more', 'high');
  await choose(page, 'Exclude some', 'top');
  await choose(page, 'Send', 'In each recipient’s best hour');
  await page.getByLabel('Day and time').fill(minuteOf(start));
  await screenshots(page, 'best-form');
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('at the beginning: 2 contacts');
  await button(page, 'Plan it').click();
  await expect(region(page, 'Plan')).toBeVisible();
  expect(await duesOf(client, 'Best')).toEqual(Object.entries({ c10: start + 21 * hourMs, c11: start, c48: start }));

  await begin(page, 'Test');
  await guard(page, 'Test two versions').check();
  await field(page, 'Each version in percent').fill('50');
  await choose(page, 'Send', 'At a later time');
  await page.getByLabel('Day and time').fill(minuteOf(start));
  await button(page, 'Review').click();
  await button(page, 'Plan it').click();
  await button(page, 'Change the time…').click();
  const drawn = async () => (await client.query("SELECT contact, campaign FROM planned WHERE campaign != 'Best' ORDER BY 1")).rows;
  const before = await drawn();
  await choose(page, 'Send', 'Gradually, in batches');
  await field(page, 'Number of batches').fill('3');
  await field(page, 'Hours between batches').fill('2');
  await expect(page.getByRole('dialog')).toContainText('At most 40 contacts');
  await button(page, 'Change the time').click();
  await expect(region(page, 'Plan')).toContainText('in 3 batches');
  expect(await drawn()).toEqual(before);
  expect(new Set((await duesOf(client, 'Test')).map(([, due]) => (due - start) / hourMs))).toEqual(new Set([0, 2, 4]));
  await button(page, 'Cancel the campaign…').click();
  await button(page, 'Cancel the campaign').click();
  await expectSoon(drawn, []);
});

test('the first of some batches can go out at once', { tag: '@slow' }, async ({ page, receiver }) => {
  const ids = Array.from({ length: 30 }, (_, n) => `c${n}`);
  const client = await createBase('timing', ...ids.map((id) => `UPSERT CONTACT '${id}' SET n = 1`), ...mailsTo(receiver.url));
  await begin(page, 'Slow');
  await choose(page, 'Send', 'Gradually, in batches');
  await field(page, 'Number of batches').fill('2');
  await guard(page, 'Send the first batch at once').check();
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('beginning at once');
  await button(page, 'Send now').click();
  await expect(region(page, 'Plan')).toContainText('in 2 batches');
  const dues = await duesOf(client, 'Slow');
  expect(new Set(dues.map(([, due]) => Math.abs(Math.round((due - Date.now()) / hourMs))))).toEqual(new Set([0, 1]));
  const first = dues.filter(([, due]) => due <= Date.now()).map(([id]) => id);
  await expectSoon(() => receiver.contacts().toSorted(), first.toSorted());
});

test('those whom a cap skips are counted beforehand, and never as mailed', { tag: '@slow' }, async ({ page, receiver }) => {
  const ids = Array.from({ length: 30 }, (_, n) => `c${n}`);
  const tired = ids.slice(0, 20);
  const client = await createBase(
    'timing',
    ...ids.map((id) => `UPSERT CONTACT '${id}' SET n = 1`),
    ...mailsTo(receiver.url, ', cap = 1 PER 16h OF sent'),
    ...tired.map((id) => `TRACK sent FOR '${id}' AT now() - 1h (campaign = 'Old')`),
  );
  await begin(page, 'Sale', '20');
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('As of now, its cap skips');
  await expect(page.getByRole('dialog')).toContainText(/At most \d+ contacts/);
  const review = await page.getByRole('dialog').innerText();
  await screenshots(page, 'cap-counted');
  await button(page, 'Send now').click();
  await expect(region(page, 'Plan')).toBeVisible();
  const planned = (await client.query('SELECT contact FROM planned WHERE NOT held')).rows.map(([id]) => textOf(id));
  const mailed = planned.filter((id) => !tired.includes(id)).sort();
  expect(review).toContain(`At most ${planned.length} contacts`);
  expect(review).toContain(`skips ${planned.length - mailed.length} contacts`);
  await expectSoon(receiver.contacts, mailed);
  await expect(region(page, 'Plan')).toContainText(`Due, but not sent: ${planned.length - mailed.length} contacts`);
  await expect(region(page, 'Did it work?')).toContainText(`Only ${mailed.length} of the ${planned.length} targeted`);
  expect((await cellsOf(page, 'Groups')).map(([group]) => group)).toEqual(['Targeted', 'Held out']);
  await screenshots(page, 'cap-report');
  await page.goto('/#/campaigns?base=timing');
  await expect(page.getByRole('row', { name: 'Sale' })).toContainText(`of ${planned.length} planned`);
});

test('a best hour keeps to the clock when summer time begins', { tag: '@slow' }, async ({ page, receiver }) => {
  const day = hoursAgo(48).slice(0, 10);
  const client = await createBaseInZone(
    'Europe/Berlin',
    'timing',
    ...Object.entries({ evening: 19, morning: 7 }).map(
      ([id, hour]) => `TRACK open FOR '${id}' AT '${day} ${String(hour).padStart(2, '0')}:20' (campaign = 'old')`,
    ),
    ...mailsTo(receiver.url),
  );
  await begin(page, 'Best');
  await choose(page, 'Send', 'In each recipient’s best hour');
  await page.getByLabel('Day and time').fill('2037-03-28T10:15');
  await button(page, 'Review').click();
  await button(page, 'Plan it').click();
  await expect(region(page, 'Plan')).toBeVisible();
  expect(await duesOf(client, 'Best')).toEqual([
    ['evening', Date.parse('2037-03-28T19:15+01:00')],
    ['morning', Date.parse('2037-03-29T07:15+02:00')],
  ]);
});
