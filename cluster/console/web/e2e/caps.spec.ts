// A cap that campaigns share with triggers which have none.
import { records } from '../src/api';
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, field, guard, start, test } from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE caps'));

test('a capped campaign says that it skips, and skips whom a counted trigger has mailed', async ({ page, receiver }) => {
  const client = await createBase(
    'caps',
    'CREATE EVENT cart',
    "TRACK cart FOR 'ann'",
    "TRACK cart FOR 'bob'",
    'CREATE SEGMENT shoppers AS DID cart',
  );
  await page.goto('/#/campaigns/new?base=caps');
  await field(page, 'Name').fill('Sale');
  await choose(page, 'Segment', 'shoppers');
  await field(page, 'Hold-out in percent').fill('0');
  await choose(page, 'Delivery', 'Through a new trigger');
  await field(page, 'Address (URL)').fill(receiver.url);
  await guard(page, 'Cap how').check();
  await field(page, 'Cap').fill('2');
  await screenshots(page, 'cap-form');
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('A contact gets at most 2 messages in 7 days');
  await expect(page.getByRole('dialog')).toContainText('Fewer may get it');
  await expectAccessible(page);
  await screenshots(page, 'cap-review');
  await button(page, 'Send now').click();
  await button(page, 'Done').click();
  await expectSoon(receiver.contacts, ['ann', 'bob']);

  await page.goto('/#/triggers/new?base=caps&event=cart');
  await field(page, 'Name').fill('Reminder');
  await start(page, receiver.url);
  await client.query("TRACK cart FOR 'ann'");
  await expectSoon(receiver.contacts, ['ann', 'ann', 'bob']);

  await page.goto('/#/campaigns/new?base=caps');
  await field(page, 'Name').fill('Second sale');
  await choose(page, 'Segment', 'shoppers');
  await field(page, 'Hold-out in percent').fill('0');
  await button(page, 'Review').click();
  await expect(page.getByRole('dialog')).toContainText('Fewer may get it');
  await button(page, 'Send now').click();
  const heldBack = async () => records(await client.query('SHOW TRIGGERS')).map((row) => row.held_back);
  await expectSoon(async () => (await heldBack()).sort(), ['0', '1']);
  await expectSoon(receiver.contacts, ['ann', 'ann', 'bob', 'bob']);
});
