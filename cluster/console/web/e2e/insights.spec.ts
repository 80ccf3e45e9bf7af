import type { Client } from '../src/api/client';
import { quoteName, quoteText } from '../src/api/quote';
import { createBase, createBaseInZone, expect, expectAccessible, hostile, logInWithNewToken, screenshots, settled, test } from './harness';
import { cellsOf, choose, hostileName, hostileNameShown, hostileShown } from './reading';

// Each test asks the server in other words than the page does. No event is within hours of the edge of a period.
const segment = `IN SEGMENT ${quoteName(hostileName)}`;
let client: Client;

const rowsOf = async (statement: string) => (await client.query(statement)).rows as string[][];
const count = async (condition: string) => (await rowsOf(`COUNT ${condition}`))[0]?.[0];
const open = (insight: string, params: Record<string, string> = {}) =>
  `/#/insights/${insight}?${new URLSearchParams({ base: 'insights', ...params }).toString()}`;
const narrowed = { segment: quoteName(hostileName) };

test.beforeAll(async () => {
  client = await createBaseInZone('Asia/Kolkata', 'insights');
  await client.query('CREATE ATTRIBUTE email TEXT PERSONAL');
  await client.query('CREATE EVENT visit');
  await client.query('CREATE EVENT purchase (order_no TEXT, product TEXT, amount DECIMAL(2), points INT)');
  const people = Array.from({ length: 600 }, (_, n) => n);
  const now = Date.now();
  const ago = (days: number, minutes = 0) => new Date(now - ((days + 0.5) * 1440 - minutes) * 60_000).toISOString();
  const products = ['tea', 'honey', hostile, 'mug'];
  const buyers = people.filter((n) => n % 7 < (n % 2 ? 5 : 2));
  const line = (n: number, days: number, product: number) => ({
    contact: `c${n}`,
    time: ago(days, 5 + (n % 11)),
    order_no: `${n}-${days}`,
    product: products[product % 4],
    amount: 10.1,
  });
  const upload = (rows: object[], ...path: string[]) => client.post(client.basePath(...path), rows);
  await upload(
    people.map((n) => ({ id: `c${n}`, n, variant: n % 2 ? hostile : 'control' })),
    'contacts',
  );
  await upload(
    people.map((n) => ({ contact: `c${n}`, time: ago(n % 25 === 0 ? 200 : n % 20, -(n % 4) * 50) })),
    'events',
    'visit',
  );
  await upload(
    buyers.flatMap((n) => [line(n, n % 20, n), line(n, n % 20, n + 1 + (n % 5 ? 0 : 1)), line(n, 130 + (n % 9) * 10, n)]),
    'events',
    'purchase',
  );
  await client.query(`TRACK purchase FOR 'c0' AT '${ago(3)}' (points = 9007199254740993)`);
  await client.query(`CREATE SEGMENT ${quoteName(hostileName)} AS n % 3 <> 1`);
});

test('trend', async ({ page }) => {
  // Versions of ICU differ in how they shorten September.
  const dayName = (day = '') => new Date(day).toLocaleDateString('en-GB', { timeZone: 'UTC', dateStyle: 'medium' }).replace('Sept', 'Sep');
  await page.goto(open('trend'));
  await choose(page, 'Among', hostileNameShown);
  await choose(page, 'Show', 'Sum of amount');
  const weeks = await rowsOf(
    `SELECT date_trunc('week', time), sum(amount) FROM purchase WHERE time WITHIN 110d AND ${segment} GROUP BY 1 ORDER BY 1`,
  );
  const drawn = () => cellsOf(page, 'purchase: sum of amount by week');
  const withSales = async () =>
    (await drawn()).filter(([, sum]) => sum !== '0').map(([week, sum]) => [week?.replace('Sept', 'Sep'), sum?.replaceAll(',', '')]);
  await expect.poll(withSales).toEqual(weeks.map(([week, sum]) => [dayName(week), sum]));
  expect((await drawn()).length).toBeGreaterThanOrEqual(13);

  await choose(page, 'Show', 'Sum of points');
  await choose(page, 'Split by', 'variant of the contact');
  await expect(page.getByRole('columnheader', { name: hostileShown })).toBeAttached();
  await expect(page.getByRole('cell', { name: '9,007,199,254,740,993' })).toBeAttached();
  await expectAccessible(page);
});

test('funnel', async ({ page }) => {
  await page.goto(open('funnel', narrowed));
  const reached = async (table: string) => (await cellsOf(page, table)).map(([step, , contacts]) => [step, contacts]);
  const expected = async (among: string, gap: string) => [
    ['1. visit', await count(`${among} AND DID visit WITHIN 90d`)],
    ['2. purchase', await count(`${among} AND DID SEQUENCE (visit THEN purchase WITHIN ${gap}) WITHIN 90d`)],
  ];
  await expect.poll(() => reached('Funnel')).toEqual(await expected(segment, '7d'));
  await choose(page, 'Each step within', '1 hour');
  await choose(page, 'Split by', 'variant');
  await expect.poll(() => reached(`variant: ${hostileShown}`)).toEqual(await expected(`${segment} AND variant <> 'control'`, '1h'));
  await page.getByRole('button', { name: 'Add a step' }).click();
  await expect.poll(() => reached('variant: control')).toHaveLength(3);
  await expectAccessible(page);
});

test('cohorts', async ({ page }) => {
  await page.goto(open('cohorts', narrowed));
  const first = "date_trunc('month', first(purchase).time)";
  const cohorts = await rowsOf(`SELECT ${first}, count(*) FROM contacts WHERE DID purchase AND ${segment} GROUP BY 1 ORDER BY 1`);
  await expect.poll(async () => (await cellsOf(page, 'Cohorts')).map(([, size]) => size)).toEqual(cohorts.map(([, size]) => size));

  const [cohort = '', size] = cohorts[0] ?? [];
  const [, , ...shares] = (await cellsOf(page, 'Cohorts'))[0] ?? [];
  const cells = page.getByRole('table', { name: 'Cohorts' }).locator('tbody tr').first().getByRole('cell');
  expect(shares.length).toBeGreaterThanOrEqual(7);
  for (const [age, share] of shares.entries()) {
    const month = new Date(Date.UTC(Number(cohort.slice(0, 4)), Number(cohort.slice(5, 7)) - 1 + age)).toISOString().slice(0, 7);
    const bought = await count(`${first} = '${cohort}' AND ${segment} AND DID purchase DURING '${month}'`);
    await expect(cells.nth(age + 1)).toHaveAttribute('title', new RegExp(`^${bought} contact`));
    expect(Math.abs(parseFloat(share) - (100 * Number(bought)) / Number(size))).toBeLessThan(0.51);
  }
  await expectAccessible(page);
});

test('heatmap', async ({ page }) => {
  await page.goto(open('heatmap', narrowed));
  const week = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'].map((day) => [day, ...Array<string>(24).fill('0')]);
  for (const [time = ''] of await rowsOf(`SELECT time FROM visit WHERE time WITHIN 90d AND ${segment}`)) {
    const inKolkata = new Date(Date.parse(time) + 5.5 * 3_600_000);
    const [day = [], hour] = [week[(inKolkata.getUTCDay() + 6) % 7], inKolkata.getUTCHours() + 1];
    day[hour] = String(Number(day[hour]) + 1);
  }
  await expect.poll(() => cellsOf(page, 'Hours of the week')).toEqual(week);
  await expectAccessible(page);
});

test('experiment', async ({ page }) => {
  await page.goto(open('experiment', narrowed));
  const bought = '(DID purchase WITHIN 30d)';
  const arms = await rowsOf(
    `SELECT variant = 'control', round(100 * avg(${bought}), 2), round(196 * stderr(${bought}), 2), count(*), count(*) FILTER (WHERE ${bought})
     FROM contacts WHERE ${segment} GROUP BY 1 ORDER BY 1 DESC`,
  );
  const shown = async () => (await cellsOf(page, 'Groups')).map(([name, , ...numbers]) => [name, ...numbers.map(parseFloat)]);
  const names = ['Control: control', `Variant: ${hostileShown}`];
  await expect.poll(shown).toEqual(arms.map(([, ...numbers], i) => [names[i], ...numbers.map(Number)]));
  await expect(page.getByText(/The variant is ahead by .*\(p < 0\.001\)/)).toBeVisible();
  await expect(page.getByText('There is no winner yet')).toBeVisible();
  await expectAccessible(page);

  await choose(page, 'Goal', 'visit');
  await expect(page.getByText('There is no clear difference')).toBeVisible();
  await page.goto(open('experiment', { control: quoteText(hostile) }));
  await expect(page.getByText('The variant is behind')).toBeVisible();
});

test('what goes together', async ({ page }) => {
  await page.goto(open('together', narrowed));
  await choose(page, 'Show', hostileShown);
  const pairs = await rowsOf(`AFFINITY purchase.product PER order_no AMONG ${segment}`);
  const expected = pairs.filter(([item]) => item === hostile).map(([, , partner, together]) => [hostileShown, partner, together]);
  expect(expected.length).toBeGreaterThan(1);
  await expect.poll(async () => (await cellsOf(page, 'Pairs')).map(([item, partner, , , both]) => [item, partner, both])).toEqual(expected);
  await expectAccessible(page);
});

test('what a minimum hides is not drawn as nobody', async ({ page }) => {
  await logInWithNewToken(page, 'insights_counter', 'count ON insights WITH (minimum = 10)');
  await page.goto(open('heatmap'));
  await expect(page.getByText('Groups of fewer than 10 contacts are left out.')).toBeVisible();
  const cells = (await cellsOf(page, 'Hours of the week')).flatMap(([, ...hours]) => hours);
  expect(cells).toContain('–');
  expect(cells).not.toContain('0');
  await page.getByRole('tab', { name: 'Funnel' }).click();
  await expect.poll(async () => (await cellsOf(page, 'Funnel'))[0]?.[2]).toBe(await count('DID visit WITHIN 90d'));
});

test("a link's text reaches no statement, and a base without events says what is missing", async ({ page }) => {
  const sent: string[] = [];
  page.on('request', (request) => sent.push(request.postData() ?? ''));
  const names = ['segment', 'period', 'event', 'split', 'grain', 'measure'];
  await page.goto(open('trend', Object.fromEntries(names.map((name) => [name, 'smuggled']))));
  await page.getByRole('table', { name: 'purchase: events by week' }).waitFor({ state: 'attached' });
  expect(sent.join()).not.toContain('smuggled');
  await createBase('no_events');
  await page.goto(open('trend', { base: 'no_events' }));
  await expect(page.getByText('There are no events yet')).toBeVisible();
});

test('every insight has a picture of the demo without a choice', { tag: '@slow' }, async ({ page }) => {
  for (const [insight, table] of [
    ['trend', /by week$/],
    ['funnel', /^Funnel$/],
    ['cohorts', /^Cohorts$/],
    ['heatmap', /^Hours/],
    ['experiment', /^Groups$/],
    ['together', /^Pairs$/],
  ] as const) {
    await page.goto(open(insight, { base: 'demo' }));
    await expect(page.getByRole('table', { name: table })).toBeAttached();
    await settled(page);
    await screenshots(page, insight);
  }
});
