import type { Page } from '@playwright/test';
import { createBase, expect, expectAccessible, logInWithNewToken, screenshots, settled, test } from './harness';
import { insightLink } from './insights';
import { figure } from './mailing';

const dayMs = 86_400_000;
const headline = (page: Page, name: string) => page.getByRole('group', { name, exact: true }).getByRole('link');

/** Contact i was created 2i days before the end, visited i days before it, and got a mail on the last day. Every third has agreed. */
async function baseThatEnds(name: string, end: number) {
  const at = (days: number) => new Date(end - (days + 0.5) * dayMs).toISOString();
  const people = Array.from({ length: 50 }, (_, i) => i);
  const client = await createBase(
    name,
    'CREATE ATTRIBUTE email_opt_in BOOL',
    "CREATE EVENT visit () WITH (display_name = 'Came by', role = none)",
  );
  const load = (path: string[], rows: unknown[]) => client.post(client.basePath(...path), rows);
  await load(
    ['contacts'],
    people.map((i) => ({ id: `c${i}`, created_at: at(2 * i), email: `c${i}@mail.example`, email_opt_in: i % 3 === 0 })),
  );
  await load(
    ['events', 'visit'],
    people.map((i) => ({ contact: `c${i}`, time: at(i) })),
  );
  await load(
    ['events', 'sent'],
    people.map((i) => ({ contact: `c${i}`, time: at(0), campaign: 'June' })),
  );
  await client.query('ALTER EVENT sent WITH (role = sent)');
  await client.query('CREATE CHANNEL mail ADDRESS email CONSENT (email_opt_in)');
  return client;
}

test('the first page says how the audience is doing, and its numbers lead to the contacts', async ({ page }) => {
  const client = await baseThatEnds('home_now', Date.now());
  // Being planned for a campaign makes nobody active.
  await client.query('CREATE CAMPAIGN july FOR TRUE WITH (channel = mail)');
  await client.query('SEND CAMPAIGN july');
  await page.goto('/#/?base=home_now');
  await expect(page.getByText('30 contacts were active in the last 30 days, 50 % more than in the 30 days before.')).toBeVisible();
  for (const [name, count] of Object.entries({ Contacts: 50, New: 15, Active: 30, 'Gone quiet': 20, mail: 17 })) {
    await expect(headline(page, name)).toHaveText(String(count));
  }
  await expect(page.getByRole('row', { name: 'Came by' }).getByRole('cell')).toHaveText(['Came by', '30', '', '50 % more']);
  await expect(figure(page, 'Sent')).toHaveText('50');
  await expectAccessible(page);
  await headline(page, 'Gone quiet').click();
  await expect(page.getByRole('status', { name: 'Contacts in this segment' })).toHaveText('20');
});

test('an event counts as activity only once somebody has said what it is', async ({ page }) => {
  const client = await baseThatEnds('home_asks', Date.now());
  await client.query("TRACK email_sent FOR 'c40'");
  await client.query("TRACK login FOR 'c41'");
  await page.goto('/#/?base=home_asks');
  await expect(page.getByText('At least 30 contacts were active in the last 30 days.')).toBeVisible();
  await expect(headline(page, 'Gone quiet')).toHaveCount(0);
  await screenshots(page, 'home-asks');
  const answer = (event: string, name: string) => page.getByRole('group', { name: event }).getByRole('button', { name }).click();
  await answer('Email sent', 'It happens to them');
  await answer('Login', 'The contact does it');
  await expect(headline(page, 'Gone quiet')).toHaveText('19');
  await expect(headline(page, 'Active')).toHaveText('31');
  await page.goto(insightLink('home_asks', 'trend', { event: '', measure: 'contacts', grain: 'all', period: 'today' }));
  await expect(page.getByText(/number of contacts is/)).toContainText(
    `is ${String((await client.query('COUNT DID (visit, login) DURING TODAY')).rows[0])} on`,
  );
});

test('with old events the first page looks back from the last of them', async ({ page }) => {
  await baseThatEnds('home_old', Date.parse('2011-12-10'));
  await page.goto('/#/home?base=home_old&days=7');
  await expect(page.getByText('7 contacts were active in the 7 days up to 2011-12-09, as many as in the 7 days before.')).toBeVisible();
});

test('a token with a minimum gets the first page without an error', async ({ page }) => {
  await logInWithNewToken(page, 'home_counter', 'count ON demo WITH (minimum = 10)');
  await page.goto('/#/?base=demo');
  await expect(page.getByRole('row', { name: 'Purchase' })).toBeVisible();
  await settled(page);
  await expect(page.getByRole('alert')).toHaveCount(0);
  await screenshots(page, 'home');
});
