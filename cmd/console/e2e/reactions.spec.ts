// Clicks, bounces and opt-outs, from a provider or a list to the pages that show them.
import { builderLink, shownCount } from './clicks';
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import { button, expectSoon, figure, mailChannel, people, pickFile, region, test } from './mailing';
import { choose } from './reading';

const base = 'reactions';
const sendGrid = 'CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)';
const sale = 'CREATE CAMPAIGN sale FOR TRUE WITH (channel = mail)';

test.afterEach(() => dropIfThere(`BASE ${base}`));

test('a bounced mail earns nothing, and who clicked has opened', async ({ page, receiver }) => {
  const purchases = 'CREATE EVENT purchase (amount INT) WITH (role = bought)';
  const client = await createBase(
    base,
    ...people('ann', 'ben'),
    mailChannel(receiver.url),
    sendGrid,
    purchases,
    sale,
    'SEND CAMPAIGN sale',
  );
  await expectSoon(async () => Number((await client.query('COUNT DID sent')).rows[0]?.[0]), 2);
  await client.query("TRACK mail FOR 'ann' (kind = 'clicked', campaign = 'sale', machine = FALSE)");
  await client.query("TRACK mail FOR 'ben' (kind = 'bounced', campaign = 'sale', permanent = TRUE)");
  for (const id of ['ann', 'ben']) await client.query(`TRACK purchase FOR '${id}' (amount = 10)`);
  await page.goto(`/#/campaigns/report/sale?base=${base}`);
  await expect(figure(page, 'Bounced')).toHaveText('1');
  await screenshots(page, 'bounced');
  await figure(page, 'Bought').getByRole('link').click();
  await expect(shownCount(page)).toHaveText('1');
  await page.goto(`/#/campaigns/report/sale?base=${base}`);
  await page.getByRole('link', { name: 'Did not open' }).click();
  await expect(shownCount(page)).toHaveText('1');
  await expect(region(page, 'Who').getByText('Did not open: sale')).toBeVisible();
  await screenshots(page, 'follow-up');
  await page.getByText('The exact condition').click();
  await expect(region(page, 'Who').getByText(/^Contacts /)).toBeVisible();
});

test("the builder finds a provider's clicks, without those of machines", async ({ page }) => {
  await createBase(base, sendGrid, "TRACK mail FOR 'ann' (kind = 'clicked')", "TRACK mail FOR 'bot' (kind = 'clicked', machine = TRUE)");
  await page.goto(builderLink(base));
  await button(page, 'Add condition').click();
  await page.getByRole('dialog').locator('input').fill('click');
  await page.getByRole('option', { name: /mail: clicked/i }).click();
  await expect(shownCount(page)).toHaveText('1');
  await screenshots(page, 'clicks');
});

test('a list of bounces keeps its dates, and shows in the history', async ({ page }) => {
  const client = await createBase(base, ...people('ann', 'ben', 'cy'), mailChannel(), "SUBSCRIBE CONTACT 'ann' TO mail AT '2021-01-01'");
  await page.goto(`/#/data/load?base=${base}`);
  await pickFile(
    page,
    'Email Address,At\nann@mail.example,2020-01-01\nben@mail.example,\ncy@mail.example,2022-01-01 10:30:00\n',
    'Unsubscribes.csv',
  );
  await button(page, 'Unsubscribe them all').click();
  await choose(page, 'Its rows are', 'Bounces');
  await choose(page, 'Column with the date', 'At');
  await expect(button(page, 'Unsubscribe 3 addresses…')).toBeDisabled();
  await page.getByLabel('Date for 1 row without one').fill('2020-06-01');
  await screenshots(page, 'bounce-list');
  await button(page, 'Unsubscribe 3 addresses…').click();
  await button(page, 'Unsubscribe').click();
  await expect(page.getByText('3 addresses unsubscribed')).toBeVisible();
  await client.query("UPSERT CONTACT 'ben' SET email = 'corrected@mail.example'");
  expect((await client.query('SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id')).rows).toEqual([['ann'], ['ben']]);

  await page.goto(`/#/contacts/ann?base=${base}`);
  await button(page, 'Unsubscribe: mail').click();
  await button(page, 'Unsubscribe').click();
  const history = page.getByRole('list', { name: 'History' }).getByRole('listitem');
  await expect(history).toHaveText([/^Unsubscribed, in force/, /^Subscribed.*2021/, /^Address blocked, not in force.*2020.*recorded/]);
  await expectAccessible(page);
  await screenshots(page, 'choices');
});

test('the review counts the subscribers whom another row holds back', async ({ page, receiver }) => {
  const rows = [
    "UPSERT CONTACT 'ann' SET email = 'a@mail.example', ok = TRUE",
    "UPSERT CONTACT 'guest' SET email = 'a@mail.example', ok = FALSE",
  ];
  const client = await createBase(base, ...rows, `CREATE CHANNEL mail ADDRESS email CONSENT (ok) POST '${receiver.url}'`, sale);
  await page.goto(`/#/campaigns/report/sale?base=${base}`);
  await button(page, 'Review and send…').click();
  await expect(page.getByRole('dialog')).toContainText('holds back 1 subscriber because another contact with the same address has said no');
  await expect(page.getByRole('dialog')).not.toContainText(/ALTER|consent_scope/);
  await screenshots(page, 'held-back');
  await button(page.getByRole('dialog'), 'From now on, count a no only for its own contact').click();
  await expectSoon(async () => (await client.query('SELECT id FROM contacts WHERE REACHABLE BY mail')).rows, [['ann']]);
});
