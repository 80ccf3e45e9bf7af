// A campaign from its draft to its end.
import { records } from '../src/api';
import { shownCount } from './clicks';
import { createBase, dropIfThere, expect, screenshots } from './harness';
import { button, expectSoon, field, figure, guard, hoursAgo, mailChannel, people, region, saveAndSend, test } from './mailing';
import { choose, hostileName, hostileNameShown } from './reading';

test.afterEach(() => dropIfThere('BASE drafts'));

const shop = (url: string, ...more: string[]) =>
  createBase('drafts', ...people('a', 'b', 'c'), mailChannel(url), "CREATE SEGMENT few AS id = 'a'", ...more);

test('a form outlasts a look at its contacts, and a send is refused if a colleague has widened its segment', async ({ page, receiver }) => {
  const client = await shop(receiver.url);
  await page.goto('/#/campaigns/new?base=drafts');
  await field(page, 'Name').fill(hostileName);
  await choose(page, 'Segment', 'few');
  await figure(page, 'Reachable').getByRole('link').click();
  await expect(shownCount(page)).toHaveText('1');
  await page.goBack();
  await expect(field(page, 'Name')).toHaveValue(hostileName);
  await button(page, 'Save the draft').click();
  await expect(region(page, 'What it does')).toContainText(/few.*Holds out 10 %/);
  await page.getByRole('link', { name: 'Edit' }).click();
  await guard(page, 'Hold some').uncheck();
  await button(page, 'Save the draft').click();
  await button(page, 'Review and send…').click();
  await expect(button(page, 'Send to 1 contact')).toBeEnabled();

  await client.query('CREATE OR REPLACE SEGMENT few AS TRUE');
  await button(page, 'Send to 1 contact').click();
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  expect(records(await client.query('SHOW CAMPAIGNS'))).toMatchObject([{ state: 'draft' }]);
  await screenshots(page, 'campaign-stale');
  await button(page, 'Send to 3 contacts').click();
  await expectSoon(receiver.contacts, ['a', 'b', 'c']);
  await expect(page.getByRole('heading', { level: 1 })).toHaveText(hostileNameShown);
});

test('a campaign that waits for the sending hours is cancelled, and stays in the list', async ({ page, receiver }) => {
  const hours = `${hoursAgo(-5).slice(11, 16)}-${hoursAgo(-6).slice(11, 16)}`;
  const client = await shop(
    receiver.url,
    `ALTER CHANNEL mail SET (hours = '${hours}')`,
    'CREATE CAMPAIGN sale FOR TRUE WITH (channel = mail)',
    'SEND CAMPAIGN sale',
  );
  await page.goto('/#/campaigns/report/sale?base=drafts');
  await expect(figure(page, 'Waiting')).toHaveText('3');
  await button(page, 'Cancel the campaign…').click();
  await button(page, 'Cancel the campaign').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await page.goto('/#/campaigns?base=drafts');
  await expect(page.getByRole('row', { name: 'sale' })).toContainText('Cancelled');
  await button(page, 'Change mail').click();
  await guard(page, 'certain hours').uncheck();
  await button(page, 'Save the channel').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await client.query('CREATE CAMPAIGN later FOR IN SEGMENT few WITH (channel = mail)');
  await client.query('SEND CAMPAIGN later');
  await expectSoon(() => receiver.accepted.map(({ fields }) => fields?.campaign), ['later']);
});

test('an A/B test and its winner mail everybody once, whoever else tries its name', async ({ page, receiver }) => {
  const ids = Array.from({ length: 40 }, (_, i) => `c${i}`);
  await shop(receiver.url, ...people(...ids), 'CREATE SEGMENT many AS length(id) > 1');
  await page.goto('/#/campaigns/new?base=drafts&segment=many');
  await field(page, 'Name').fill("Ann's sale");
  await choose(page, 'Variants', 'An A/B test');
  await field(page, 'A in percent').fill('30');
  await field(page, 'B in percent').fill('10');
  await guard(page, 'Hold some').uncheck();
  const tested = await saveAndSend(page);
  await expectSoon(() => receiver.contacts().length, tested);

  await page.goto('/#/campaigns/new?base=drafts&segment=few');
  await field(page, 'Name').fill("Ann's sale");
  await button(page, 'Save the draft').click();
  await expect(page.getByRole('alert')).toBeVisible();
  await page.goBack();
  await page.getByRole('link', { name: 'Send B to the rest…' }).click();
  await saveAndSend(page);
  await expectSoon(receiver.contacts, ids.toSorted());
  expect(receiver.accepted.at(-1)?.fields).toMatchObject({ campaign: "Ann's sale (rest)", variant: 'B' });
});
