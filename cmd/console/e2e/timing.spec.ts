// The times that the form offers, as the server plans them.
import { createBase, dropIfThere, expect } from './harness';
import { button, field, guard, mailChannel, people, region, saveAndSend, test } from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE timing'));

for (const [attribute, tokyo] of Object.entries({ tz: 'Asia/Tokyo', country: 'jp' })) {
  test(
    `a time on each recipient’s clock goes by their ${attribute}, and is moved into batches`,
    { tag: '@slow' },
    async ({ page, receiver }) => {
      const ids = Array.from({ length: 20 }, (_, i) => `c${i}`);
      await createBase('timing', ...people(...ids), `UPSERT CONTACT 'c0' SET ${attribute} = '${tokyo}'`, mailChannel(receiver.url));
      await page.goto('/#/campaigns/new?base=timing');
      await field(page, 'Name').fill('Sale');
      await choose(page, 'Segment', 'All contacts');
      await guard(page, 'Hold some').uncheck();
      await choose(page, 'Send', 'In each recipient’s time zone');
      await page.getByLabel('Day and time').fill('2099-01-10T10:00');
      await saveAndSend(page);
      await expect(region(page, 'Delivery')).toContainText('Due 2099-01-10 01:00 to 2099-01-10 10:00');

      await button(page, 'Change the time…').click();
      await choose(page, 'Send', 'Gradually, in batches');
      await field(page, 'Number of batches').fill('2');
      await button(page, 'Change the time').click();
      await expect(region(page, 'Delivery')).toContainText('Due 2099-01-10 10:00 to 2099-01-10 11:00');
    },
  );
}
