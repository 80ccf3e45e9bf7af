// Triggers that choose between mail and SMS, and those on a schedule.
import { records } from '../src/api';
import { createBase, createBaseInZone, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { addCondition, button, expectSoon, field, mailChannel, people, postTo, region, start, test } from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE occasions'));

for (const occasion of ['event=cart', 'segment=shoppers']) {
  test(`a fall-back on ${occasion} texts only those whom mail cannot reach`, { tag: '@slow' }, async ({ page, receiver }) => {
    const ids = ['both', 'left', 'none'];
    const client = await createBase(
      'occasions',
      ...people(...ids),
      "UPDATE contacts SET phone = id, opt_in = id != 'none' WHERE TRUE",
      'CREATE EVENT cart',
      'CREATE SEGMENT shoppers AS DID cart',
      mailChannel(),
      `CREATE CHANNEL sms ADDRESS phone CONSENT (opt_in) POST '${receiver.url}'`,
      "UNSUBSCRIBE CONTACT 'left' FROM mail",
    );
    await page.goto(`/#/triggers/new?base=occasions&${occasion}`);
    await field(page, 'Name').fill('Reminder');
    await choose(page, 'Channel', 'sms');
    await choose(page, 'Only as the fall-back of', 'mail');
    await start(page);
    for (const id of ids) await client.query(`TRACK cart FOR '${id}'`);
    await expect(region(page, 'Held back')).toContainText('The contact has not agreed');
    await expectSoon(receiver.contacts, ['left']);
  });
}

test('a schedule holds those who match in its hour, on its days and until its end', { tag: '@slow' }, async ({ page, receiver }) => {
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
  await addCondition(page, 'Only for contacts who match', 'opt in');
  await field(page, 'Last day (optional)').fill('2020-01-01');
  await postTo(page, receiver.url);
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
