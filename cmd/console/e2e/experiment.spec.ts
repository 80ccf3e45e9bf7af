// Campaigns whose effects are known, because the test makes up what each contact did.
import type { Page } from '@playwright/test';
import { clientOf, createBase, expect, screenshots, test } from './harness';
import { expectLinksToCount, filterBy, lineOf, pick } from './insights';
import { cellsOf } from './reading';

const now = Date.now();
const event = (n: number, daysAgo: number, campaign?: string) => ({
  contact: `c${n}`,
  time: new Date(now - daysAgo * 86_400_000).toISOString(),
  campaign,
});
const range = (from: number, length: number) => Array.from({ length }, (_, i) => from + i);

interface Arm {
  kind: 'sent' | 'held_out';
  campaign: string;
  /** When its first contact started, in days ago. The others follow within a day. */
  start: number;
  /** How many of its 200 contacts bought half a day before their start, a day after it, and five days after it. */
  buyers: [number, number, number];
}

const arms: Arm[] = [
  { kind: 'held_out', campaign: 'idle', start: 20, buyers: [10, 20, 0] },
  { kind: 'sent', campaign: 'idle', start: 20, buyers: [90, 21, 60] },
  { kind: 'held_out', campaign: 'works', start: 10, buyers: [10, 20, 0] },
  { kind: 'sent', campaign: 'works', start: 10, buyers: [10, 60, 0] },
  { kind: 'sent', campaign: 'later', start: 5, buyers: [10, 20, 0] },
];

test.beforeAll(async () => {
  const client = await createBase('experiment');
  const rows: Record<string, object[]> = { sent: [], held_out: [], purchase: [] };
  arms.forEach(({ kind, campaign, start, buyers }, i) => {
    const startOf = (n: number) => start - (n % 200) / 200;
    rows[kind]?.push(...range(i * 200, 200).map((n) => event(n, startOf(n), campaign)));
    [-0.5, 1, 5].forEach((later, k) =>
      rows.purchase?.push(
        ...range(i * 200 + k * 30, buyers[k] ?? 0).map((n) => ({
          ...event(n, startOf(n) - later),
          quantity: 4,
          price: 5,
          shop: n % 2 ? 'web' : 'store',
        })),
      ),
    );
  });
  // These have not had their days yet.
  rows.sent?.push(...range(1000, 7).map((n) => event(n, 0.5, 'works')));
  for (const [name, events] of Object.entries(rows)) await client.post(client.basePath('events', name), events);
  await client.query(
    "UPDATE contacts SET arm = CASE WHEN DID sent[campaign = 'works'] THEN 'b' WHEN DID held_out[campaign = 'works'] THEN 'a' END WHERE TRUE",
  );
  await client.query("CREATE STATIC SEGMENT a AS arm = 'a'");
  await client.query("CREATE STATIC SEGMENT b AS arm = 'b'");
});

const open = (page: Page, params: Record<string, string>) =>
  page.goto(`/#/insights/experiment?${new URLSearchParams({ base: 'experiment', ...params }).toString()}`);

/** Waits for the contacts and the buyers of the control and the variant, and for the verdict. */
async function expectOutcome(page: Page, numbers: string, verdict: string | RegExp): Promise<void> {
  const shown = async () => (await cellsOf(page, 'Groups')).map((cells) => `${cells.at(-1)} of ${cells.at(-2)}`).join(', ');
  await expect.poll(shown, { intervals: [50] }).toBe(numbers);
  await expect(page.getByText(verdict)).toBeVisible();
}

test("only what follows a contact's own mail counts, and only an effect is a winner", async ({ page }) => {
  await open(page, { by: 'events' });
  await expectOutcome(page, '20 of 200, 21 of 200', /No verdict.*differed already/);
  await pick(page, 'Within', 'within 7 days');
  await expectOutcome(page, '20 of 200, 81 of 200', /No verdict.*differed already/);
  await pick(page, 'Campaign', 'works');
  await expectOutcome(page, '20 of 200, 60 of 200', 'It is working. The variant is ahead by 200.0 %');
  await expect(page.getByText('Not counted yet: 0 of the control and 7 of the variant')).toBeVisible();
  await expectLinksToCount(page, clientOf('experiment'), 5);
  await screenshots(page, 'campaign');

  await open(page, { by: 'sent.campaign', control: "'later'", variant: "'works'" });
  await expectOutcome(page, '20 of 200, 60 of 200', /No verdict.*different days/);
});

test('groups of an attribute count after their mail or a day, and static segments after their making', async ({ page }) => {
  await open(page, { by: 'contact.arm' });
  await expectOutcome(page, '20 of 200, 60 of 200', 'The variant is ahead by 200.0 %.');
  await pick(page, 'Count after', 'after the start of the day');
  await page.getByLabel('Day', { exact: true }).fill(event(0, 6).time.slice(0, 10));
  await expectOutcome(page, '0 of 200, 0 of 207', 'No verdict');
  await open(page, { by: 'segments' });
  await expect(page.getByText('Not counted yet: 200 of the control and 207 of the variant')).toBeVisible();
});

test('each group has a filter of its own, and the goal may be a computed value', async ({ page }) => {
  await open(page, { by: 'events', control: 'sent', variant: 'sent' });
  await filterBy(lineOf(page, 'Control'), 'Campaign', 'idle');
  await filterBy(lineOf(page, 'Variant'), 'Campaign', 'works');
  await expectOutcome(page, '21 of 200, 60 of 200', 'No verdict');
  await pick(page, 'Measure', 'Revenue');
  await expect.poll(async () => (await cellsOf(page, 'Groups')).map(([, , mean]) => mean)).toEqual(['2.10', '6.00']);
  await filterBy(lineOf(page, 'Goal'), 'Shop', 'web');
  await expect.poll(async () => (await cellsOf(page, 'Groups')).map(([, , mean]) => mean)).toEqual(['1.00', '3.00']);
});
