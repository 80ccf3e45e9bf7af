import type { Client } from '../src/api/client';
import { quoteName, quoteText } from '../src/api/quote';
import {
  createBase,
  createBaseInZone,
  dropIfThere,
  expect,
  expectAccessible,
  hostile,
  logInWithNewToken,
  screenshots,
  settled,
  test,
} from './harness';
import { expectLinksToCount, filterBy, idsBehind, insightLink, lineOf, pick } from './insights';
import { cellsOf, hostileName, hostileNameShown, hostileShown } from './reading';

// Each test asks the server in other words than the page does. No event is within days of the edge of a period.
const segment = `IN SEGMENT ${quoteName(hostileName)}`;
let client: Client;

const rowsOf = async (statement: string) => (await client.query(statement)).rows as string[][];
const count = async (condition: string) => (await rowsOf(`COUNT ${condition}`))[0]?.[0];
const open = (insight: string, params: Record<string, string> = {}) => insightLink('insights', insight, params);
const narrowed = { segment: quoteName(hostileName) };

test.beforeAll(async () => {
  client = await createBaseInZone('Asia/Kolkata', 'insights');
  await client.query('CREATE ATTRIBUTE email TEXT PERSONAL');
  await client.query('CREATE EVENT visit (source TEXT) KEEP 400d');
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
    people.map((n) => ({ contact: `c${n}`, time: ago(n % 25 === 0 ? 200 : n % 20, -(n % 4) * 50), source: ['ad', 'mail', null][n % 3] })),
    'events',
    'visit',
  );
  await upload(
    buyers.flatMap((n) => [line(n, n % 20, n), line(n, n % 20, n + 1 + (n % 5 ? 0 : 1)), line(n, 130 + (n % 9) * 10, n)]),
    'events',
    'purchase',
  );
  // These come from two sources, and only the visit from a mail is followed by their purchase.
  await upload(
    people.filter((n) => n % 15 === 1).map((n) => ({ contact: `c${n}`, time: ago(40), source: 'ad' })),
    'events',
    'visit',
  );
  await client.query(`TRACK purchase FOR 'c0' AT '${ago(3)}' (points = 9007199254740993)`);
  await client.query(`CREATE SEGMENT ${quoteName(hostileName)} AS n % 3 <> 1`);
});

test('trend', async ({ page }) => {
  await page.goto(open('trend', { measure: 'sum amount' }));
  await pick(page, 'Among', hostileNameShown);
  const weeks = await rowsOf(
    `SELECT date_trunc('week', time), sum(amount) FROM purchase WHERE time WITHIN 110d AND ${segment} GROUP BY 1 ORDER BY 1`,
  );
  const drawn = () => cellsOf(page, 'Purchase: total of Amount by week');
  const withSales = async () =>
    (await drawn()).filter(([, sum]) => sum !== '0').map(([week, sum]) => [Date.parse(`${week} UTC`), sum?.replaceAll(',', '')]);
  await expect.poll(withSales).toEqual(weeks.map(([week = '', sum]) => [Date.parse(week), sum]));
  expect((await drawn()).length).toBeGreaterThanOrEqual(13);

  await pick(page, 'Value', 'Points');
  await pick(page, 'Split by', 'Variant of the contact');
  await expect(page.getByRole('columnheader', { name: hostileShown })).toBeAttached();
  await expect(page.getByRole('cell', { name: '9,007,199,254,740,993' })).toBeAttached();
  await expectAccessible(page);
});

test('several events, any event, and some of the contacts', { tag: '@slow' }, async ({ page }) => {
  await page.goto(open('trend', { event: '', measure: 'contacts', grain: 'all', period: '90', split: `(${segment})` }));
  await page.getByRole('button', { name: /another event/ }).click();
  await lineOf(page, 'Event B')
    .getByRole('button', { name: /^Event:/ })
    .click();
  await page.getByRole('option', { name: 'Purchase' }).click();
  await pick(page, 'Draw', 'B as a percentage of A');
  await page.getByRole('button', { name: 'Add condition' }).click();
  await page.getByRole('option', { name: 'N', exact: true }).click();
  await expect(page.getByText('A condition is unfinished')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Save', exact: true })).toBeDisabled();
  await pick(page, 'Operator', 'is at least');
  await page.getByLabel('Value', { exact: true }).pressSequentially('250');

  const active = await count('n >= 250 AND (DID visit WITHIN 90d OR DID purchase WITHIN 90d)');
  const buyers = await count('n >= 250 AND DID purchase WITHIN 90d');
  const share = `${((100 * Number(buyers)) / Number(active)).toFixed(2)} %`;
  await expect.poll(async () => (await cellsOf(page, 'Totals'))[0]).toEqual(['All together', '', active, buyers, share]);
  await expectLinksToCount(page, client, 6);
  await screenshots(page, 'several');
});

test('funnel', async ({ page }) => {
  await page.goto(open('funnel'));
  await filterBy(lineOf(page, 'Step 2'), 'Product', 'tea');
  await pick(page, 'Each step', 'within 1 hour');
  const journey = (first: string) => `DID SEQUENCE (${first} THEN purchase[product = 'tea'] WITHIN 1h) WITHIN 90d`;
  const numbers = async (first: string, among = 'TRUE') => [
    await count(`${among} AND DID ${first} WITHIN 90d`),
    await count(`${among} AND DID ${first} WITHIN 90d AND NOT ${journey(first)}`),
    await count(`${among} AND ${journey(first)}`),
  ];
  const [visited, dropped, bought] = await numbers('visit');
  await expect
    .poll(async () => (await cellsOf(page, 'Funnel')).map((cells) => cells.slice(0, 3)))
    .toEqual([
      ['1. Visit', visited, '–'],
      ['2. Purchase (Product is tea)', bought, dropped],
    ]);
  const stayedAway = await rowsOf(`SELECT id FROM contacts WHERE DID visit WITHIN 90d AND NOT ${journey('visit')}`);
  expect(await idsBehind(page.getByRole('row').nth(2).getByRole('cell').nth(2), client)).toEqual(stayedAway.flat().sort());

  const group = async (name: string) => (await cellsOf(page, 'Groups')).find(([own]) => own === name)?.slice(1, 4);
  await pick(page, 'Split by', 'Variant of the contact');
  await expect.poll(() => group(hostileShown)).toEqual(await numbers('visit', "variant <> 'control'"));
  await pick(page, 'Split by', 'Source');
  await expect.poll(() => group('ad')).toEqual(await numbers("visit[source = 'ad']"));
  await page.getByRole('button', { name: /another step/ }).click();
  await pick(page, 'Counted from', 'of the first step');
  await expect.poll(() => cellsOf(page, 'Funnel')).toHaveLength(3);
  await expectLinksToCount(page, client, 12);
  await expectAccessible(page);
  await screenshots(page, 'funnel-split');
  await pick(page, 'Split by', 'Month of the first step');
  const [[month = '', visitors] = []] = await rowsOf(
    "SELECT date_trunc('month', time), count(DISTINCT contact) FROM visit GROUP BY 1 ORDER BY 1 DESC",
  );
  await expect.poll(async () => (await cellsOf(page, 'Groups'))[0]?.slice(0, 2)).toEqual([month, visitors]);
});

test('revenue has the orders of both ways in, and a sum says which events it leaves out', async ({ page }) => {
  const shop = await createBase(
    'insights_mixed',
    'CREATE EVENT purchase (amount DECIMAL(2), total DECIMAL(2), currency TEXT, test BOOL)',
    "TRACK purchase FOR 'a' (amount = 10.50)",
    "TRACK purchase FOR 'b' (total = 200, currency = 'EUR', test = FALSE)",
    "TRACK purchase FOR 'b' (total = 3000, currency = 'USD', test = TRUE)",
  );
  await page.goto(open('trend', { base: shop.base, measure: 'sum amount' }));
  await expect(page.locator('.insight .notice')).toHaveText([/1 of the 2 events “Purchase” .* has no Amount.*Choose the measure Revenue/]);
  await screenshots(page, 'lacking');
  await pick(page, 'Measure', 'Revenue');
  await expect(page.locator('.conclusion')).toContainText('is 210.50');
  await screenshots(page, 'without-tests');
  await page.getByRole('button', { name: '+ where' }).click();
  await page.getByRole('listbox').getByRole('option', { name: 'Test' }).click();
  await pick(page, 'Operator', 'is known');
  await expect(page.locator('.conclusion')).toContainText('is 3,200.00');
  await expect(page.locator('.insight .notice')).toHaveText([/1 of the 2 .* is a test order/, /in 2 currencies/]);

  await page.goto(`/#/segments/new?base=${shop.base}&condition=${encodeURIComponent('sum(purchase.total) > 100')}`);
  await expect(page.getByText('1 of all 3 events “Purchase” has no Total')).toBeVisible();
});

test('a segment of those who dropped off follows the period of its funnel', async ({ page }) => {
  await dropIfThere('SEGMENT dropped', client.base);
  await page.goto(open('funnel', { period: '30' }));
  await page.getByRole('row').nth(2).getByRole('cell').nth(2).getByRole('link').click();
  await expect(page.getByRole('region', { name: 'Who' })).toContainText('did not complete the steps');
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  const name = page.getByRole('textbox', { name: 'Name' });
  await expect(name).toHaveValue('Dropped off before Purchase in the last 30 days');
  const moving = 'DID visit WITHIN 30d AND DID NOT SEQUENCE (visit THEN purchase WITHIN 7d) WITHIN 30d';
  await expect(page.getByRole('radio', { name: `The period moves with the clock. Now: ${await count(moving)} contacts` })).toBeChecked();
  await screenshots(page, 'moving-days');
  await name.fill('dropped');
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await expect(page.getByText('Saved ·')).toBeVisible();
  await expect
    .poll(async () => (await client.schema()).segment_conditions.find((saved) => saved.name === 'dropped')?.condition)
    .toBe(moving);
});

test('cohorts count nothing from before their start', async ({ page }) => {
  await page.goto(open('cohorts', { ...narrowed, start: 'first visit', cells: 'count', period: 'all', grain: 'year' }));
  const sameYear = async () => (await cellsOf(page, 'Cohorts')).slice(0, -1).reduce((sum, cells) => sum + parseInt(cells[2] ?? ''), 0);
  const rows = await rowsOf(`SELECT contact, time, first(visit).time FROM purchase WHERE ${segment}`);
  const yearOf = (time: string) => new Date(Date.parse(time) + 5.5 * 3_600_000).getUTCFullYear();
  const after = rows.filter(([, time = '', start = '']) => Date.parse(time) >= Date.parse(start) && yearOf(time) === yearOf(start));
  await expect.poll(sameYear).toBe(new Set(after.map(([contact]) => contact)).size);
  await expectLinksToCount(page, client, 2);
});

test('heatmap', async ({ page }) => {
  await page.goto(open('heatmap', { ...narrowed, measure: 'contacts' }));
  const days = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun', 'All'];
  const week = days.map(() => Array.from({ length: 25 }, () => new Set<string>()));
  for (const [contact = '', time = ''] of await rowsOf(`SELECT contact, time FROM visit WHERE time WITHIN 90d AND ${segment}`)) {
    const inKolkata = new Date(Date.parse(time) + 5.5 * 3_600_000);
    for (const day of [(inKolkata.getUTCDay() + 6) % 7, 7])
      for (const hour of [inKolkata.getUTCHours(), 24]) week[day]?.[hour]?.add(contact);
  }
  const sizes = week.map((hours) => hours.map(({ size }) => size));
  await expect.poll(() => cellsOf(page, 'Hours of the week')).toEqual(sizes.map((hours, i) => [days[i], ...hours.map(String)]));
  const slots = sizes.slice(0, 7).flatMap((hours) => hours.slice(0, 24));
  const best = slots.indexOf(Math.max(...slots));
  await expect(page.getByText(new RegExp(`The best hour is ${days[Math.floor(best / 24)]}\\w+, ${best % 24}:00`))).toBeVisible();
  await expectLinksToCount(page, client, 20);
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
  await expect(page.getByText('No verdict yet')).toBeVisible();
  await expectLinksToCount(page, client, 4);
  await expectAccessible(page);

  await page.goto(open('experiment', { ...narrowed, event: 'visit' }));
  await expect(page.getByText('No clear effect')).toBeVisible();
  await page.goto(open('experiment', { control: quoteText(hostile) }));
  await expect(page.getByText('The variant is behind')).toBeVisible();
});

test('what goes together', async ({ page }) => {
  await page.goto(open('together', narrowed));
  await pick(page, 'Show', hostileShown);
  const pairs = await rowsOf(`AFFINITY purchase.product PER order_no AMONG ${segment}`);
  const expected = pairs.filter(([item]) => item === hostile).map(([, , partner, together]) => [hostileShown, partner, together]);
  expect(expected.length).toBeGreaterThan(1);
  await expect.poll(async () => (await cellsOf(page, 'Pairs')).map(([item, partner, , , both]) => [item, partner, both])).toEqual(expected);
  await pick(page, 'Together in', 'contact');
  await expect(page.getByRole('columnheader', { name: 'Contacts with both' })).toBeVisible();
  await expectLinksToCount(page, client, 3);
  await expectAccessible(page);
});

test('what a minimum hides is not drawn as nobody', async ({ page }) => {
  await logInWithNewToken(page, 'insights_counter', 'count ON insights WITH (minimum = 10)');
  await page.goto(open('heatmap', { period: '90' }));
  await expect(page.getByText('Groups of fewer than 10 contacts are left out.')).toBeVisible();
  const cells = (await cellsOf(page, 'Hours of the week')).flatMap(([, ...hours]) => hours);
  expect(cells).toContain('–');
  expect(cells).not.toContain('0');
  await page.getByRole('tab', { name: 'Funnel' }).click();
  await expect.poll(async () => (await cellsOf(page, 'Funnel'))[0]?.[1]).toBe(await count('DID visit WITHIN 90d'));
});

test("a link's text reaches no statement, and a base without events says what is missing", async ({ page }) => {
  const sent: string[] = [];
  page.on('request', (request) => sent.push(request.postData() ?? ''));
  const names = ['segment', 'period', 'event', 'split', 'grain', 'measure', 'measure.other', 'event.where', 'who', 'from'];
  await page.goto(open('trend', Object.fromEntries(names.map((name) => [name, 'smuggled']))));
  await expect(page.getByText('This insight needs the event “smuggled” and the segment “smuggled”')).toBeVisible();
  await page.goto(
    open('trend', Object.fromEntries(names.filter((name) => !/^(segment|event)$/.test(name)).map((name) => [name, 'smuggled']))),
  );
  await page.getByRole('table', { name: 'Purchase: number of events by week' }).waitFor({ state: 'attached' });
  expect(sent.join()).not.toContain('smuggled');
  await expect(page.getByText('A condition is unfinished')).toBeVisible();
  await createBase('no_events');
  await page.goto(open('trend', { base: 'no_events' }));
  await expect(page.getByText('There are no events yet')).toBeVisible();
});

test('every insight has a picture of the demo without a choice', { tag: '@slow' }, async ({ page }) => {
  for (const [insight, table] of [
    ['trend', /by week$/],
    ['funnel', /^Funnel$/],
    ['cohorts', /^Cohorts$/],
    ['lifecycle', /^New and returning/],
    ['frequency', /^Frequency$/],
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
