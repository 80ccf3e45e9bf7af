// Segments of many kinds, each built by clicks alone. Those without the tag @slow run in the gate.
import type { Client } from '../src/api';
import { builderLink, conditions, expectCondition, type Part } from './clicks';
import { createBase, expect, test } from './harness';

interface Case {
  words: string;
  condition: string;
  build: (root: Part) => Promise<unknown>;
  short?: boolean;
}

const lastDays = (days: number) => ({ When: 'in the last', Length: String(days) });
const lastMonths = (months: number) => ({ ...lastDays(months), 'Length, unit': months === 1 ? 'month' : 'months' });
const verb = (words: string) => ({ 'Did or did not': words });

async function aggregate(root: Part, name: string, event: string, property?: string): Promise<Part> {
  const row = await root.add('aggregate', event);
  await row.set({ Measure: name });
  if (property) await row.pick('Property', property);
  return row;
}

const cases: Case[] = [
  {
    words: 'spent from 1 to 999.99',
    condition: 'spent BETWEEN 1 AND 999.99',
    build: async (root) => (await root.add('attribute', 'spent')).set({ Operator: 'is between', Lowest: '1', Highest: '999.99' }),
  },
  {
    words: 'has an address that is in New York and in its state',
    condition: "HAS address[city = 'New York' AND region = 'US-NY']",
    build: async (root) => {
      const row = await root.add('Object', 'address');
      await (await row.where('city')).values('New York');
      await (await row.inner('Where').add('property', 'region')).values('US-NY');
    },
  },
  {
    words: 'likes red, blue or green',
    condition: "colours HAS ANY ('red', 'blue', 'green')",
    build: async (root) => (await root.add('attribute', 'colours')).values('red', 'blue', 'green'),
  },
  {
    words: 'lives and works in one state',
    condition: 'home_state = work_state',
    build: async (root) => {
      const row = await root.add('attribute', 'home_state');
      await row.set({ Operator: 'is the same as' });
      await row.pick('Compared with', 'work_state');
    },
  },
  {
    words: 'has two cats or more, and the top tier',
    condition: "count(pet[species = 'cat']) >= 2 AND tier = 'Platinum'",
    build: async (root) => {
      const row = await aggregate(root, 'number of', 'pet');
      await row.set({ Value: '2' });
      await (await row.where('species')).values('cat');
      await (await root.add('attribute', 'tier')).values('Platinum');
    },
  },
  {
    words: 'has a zip code of a long list',
    condition: 'zip IN LIST zips',
    build: async (root) => {
      const row = await root.add('attribute', 'zip');
      await row.set({ Operator: 'is in the list' });
      await row.pick('List', 'zips');
    },
  },
  {
    words: 'has a birthday in the coming 30 days',
    condition: 'ANNIVERSARY(birthday) WITHIN NEXT 30d',
    build: async (root) => root.add('attribute', 'birthday'),
  },
  {
    words: 'ended a trial lately and does not pay',
    condition: 'trial_ends_at WITHIN 30d AND paying IS DISTINCT FROM TRUE',
    build: async (root) => {
      await root.add('attribute', 'trial_ends_at');
      await (await root.add('attribute', 'paying')).set({ Operator: 'is false or unknown' });
    },
  },
  {
    words: 'is at most half an hour old',
    condition: 'created_at WITHIN 30m',
    build: async (root) => (await root.add('attribute', 'created_at')).set({ 'Length, unit': 'minutes' }),
  },
  {
    words: 'has nine in the morning now',
    condition: 'local_hour(timezone) = 9',
    build: async (root) => {
      const row = await root.add('attribute', 'timezone');
      await row.menu('Test its local hour');
      await row.set({ Operator: 'equals', Value: '9' });
    },
  },
  {
    words: 'opened over three mails in 30 days',
    condition: 'DID open MORE THAN 3 TIMES WITHIN 30d',
    build: async (root) => (await root.add('behaviour', 'open')).set({ 'How often': 'more than', Times: '3', ...lastDays(30) }),
  },
  {
    words: 'looked at three different electronic products in 30 days',
    condition: "distinct(view[category = 'electronics'].product WITHIN 30d) >= 3",
    build: async (root) => {
      const row = await aggregate(root, 'number of different', 'view', 'product');
      await row.set({ ...lastDays(30), Value: '3' });
      await (await row.where('category')).values('electronics');
    },
  },
  {
    words: 'ordered in half a year, or is on a list and filled a cart in a month',
    condition: 'DID order WITHIN 6mo OR (DID cart WITHIN 1mo AND IN SEGMENT newsletter)',
    build: async (root) => {
      await (await root.add('behaviour', 'order')).set(lastMonths(6));
      await root.set({ 'How many must match': 'any' });
      const group = await root.add('group');
      await (await group.add('behaviour', 'cart')).set(lastMonths(1));
      await group.add('segment', 'newsletter');
    },
  },
  {
    words: 'ordered something with bacon',
    condition: "DID order[extras HAS 'Bacon']",
    build: async (root) => (await (await root.add('behaviour', 'order')).where('extras')).values('Bacon'),
  },
  {
    words: 'got mail, reacted in 90 days, and never left or bounced',
    condition: 'DID sent AND DID (open, click) WITHIN 90d AND NEVER DID (unsubscribe, bounce)',
    build: async (root) => {
      await root.add('behaviour', 'sent');
      const reacted = await root.add('behaviour', 'open');
      await reacted.alsoEvents('click');
      await reacted.set(lastDays(90));
      const never = await root.add('behaviour', 'unsubscribe');
      await never.alsoEvents('bounce');
      await never.set(verb('never did'));
    },
  },
  {
    words: 'has been on the list for half a year without opening',
    condition: 'IN SEGMENT newsletter FOR 6mo AND NEVER DID open',
    build: async (root) => {
      await (await root.add('segment', 'newsletter')).set({ Relation: 'has been in', Length: '6', 'Length, unit': 'months' });
      await (await root.add('behaviour', 'open')).set(verb('never did'));
    },
  },
  {
    words: 'got the spring mail and did not open it',
    condition: "DID sent[campaign = 'spring'] WITHOUT open[campaign = sent.campaign]",
    build: async (root) => {
      const row = await root.add('behaviour', 'sent');
      await row.menu('Without another event');
      await row.option('open');
      const same = await row.where('campaign');
      await same.set({ Operator: 'is the same as' });
      await same.pick('Compared with', 'sent.campaign');
      await row.press('+ where');
      await row.option('campaign');
      await row.inner('Where', 0).values('spring');
    },
  },
  {
    words: 'opened none of the last five mails',
    condition: 'DID open FOR NONE OF LAST 5 sent ON campaign',
    build: async (root) => {
      const row = await root.add('Response', 'open');
      await row.pick('Earlier event', 'sent');
      await row.pick('Shared property', 'campaign');
    },
  },
  {
    words: 'ordered just once, over 60 days ago',
    condition: 'DID order ONCE AND recency(order) > 60d',
    build: async (root) => {
      await (await root.add('behaviour', 'order')).set({ 'How often': 'exactly', Times: '1' });
      await (await aggregate(root, 'time since the last', 'order')).set({ Operator: 'is more than', Value: '60' });
    },
  },
  {
    words: 'pays, came 60 to 30 days ago, and not for two weeks',
    condition: 'DID view BETWEEN 60d AND 30d AGO AND DID NOT view WITHIN 14d AND paying',
    build: async (root) => {
      await (await root.add('behaviour', 'view')).set({ When: 'between … and … ago', Length: '60', End: '30' });
      await (await root.add('behaviour', 'view')).set({ ...verb('did not'), ...lastDays(14) });
      await root.add('attribute', 'paying');
    },
  },
  {
    words: 'ordered within a week of the first view',
    condition: 'DID order WITHIN 7d AFTER first(view).time',
    build: async (root) => {
      const row = await root.add('behaviour', 'order');
      await row.set({ When: 'within … after …', Length: '7', Moment: 'the first event of a type' });
      await row.pick('Event', 'view');
    },
  },
  {
    words: 'came on five of the last seven days',
    condition: 'DID view ON AT LEAST 5 DAYS WITHIN 7d',
    build: async (root) =>
      (await root.add('behaviour', 'view')).set({ 'How often': 'at least', Times: '5', 'Times or days': 'different days', ...lastDays(7) }),
  },
  {
    words: 'returned over half of the orders',
    condition: 'count(return) / count(order) > 0.5',
    build: async (root) => {
      const row = await aggregate(root, 'number of', 'return');
      await row.menu('Divide by a total or number');
      await row.pick('Event', 'order');
      await row.set({ Operator: 'is more than', Value: '0.5' });
    },
  },
  {
    words: 'had a discount on four of five orders',
    condition: 'share(order[discount > 0]) >= 80 PERCENT',
    build: async (root) => {
      const row = await aggregate(root, 'share of', 'order');
      await row.set({ Value: '80' });
      await (await row.where('discount')).set({ Operator: 'is more than', Value: '0' });
    },
  },
  {
    words: 'ordered in each of the three months before this one',
    condition: 'DID order IN EACH OF LAST 3 CALENDAR MONTHS',
    build: async (root) => (await root.add('behaviour', 'order')).set({ When: 'in each of the previous' }),
  },
  {
    words: 'looked at a product and did not order that one in a week',
    condition: 'DID SEQUENCE (view THEN NOT order[product = view.product] WITHIN 7d)',
    short: true,
    build: async (root) => {
      const second = (await root.add('sequence', 'view')).inner('Step 2');
      await second.set({ Order: 'then not' });
      await second.pick('Event', 'order');
      await second.press('+ within');
      const same = await second.where('product');
      await same.set({ Operator: 'is the same as' });
      await same.pick('Compared with', 'view.product');
    },
  },
  {
    words: 'is in a lasting tenth of the champions',
    condition: "IN SEGMENT champion AND bucket('holdout') < 1000",
    build: async (root) => {
      await root.add('segment', 'champion');
      await (await root.add('Random share')).set({ Name: 'holdout' });
    },
  },
  {
    words: 'was a champion a month ago and is none now',
    condition: 'IN SEGMENT champion AS OF now() - 1mo AND NOT IN SEGMENT champion',
    build: async (root) => {
      await (await root.add('segment', 'champion')).set({ Relation: 'was in', Length: '1', 'Length, unit': 'month' });
      await (await root.add('segment', 'champion')).set({ Relation: 'is not in' });
    },
  },
  {
    words: 'spends more on an order than contacts do on average',
    condition: 'avg(order.amount) > POPULATION(avg, avg(order.amount))',
    build: async (root) => {
      const row = await aggregate(root, 'average', 'order', 'amount');
      await row.set({ Operator: 'is more than' });
      await row.menu("Compare with everybody's average");
    },
  },
  {
    words: 'is in the fifth that orders least',
    condition: 'IN BOTTOM 20 PERCENT BY count(order)',
    build: async (root) => {
      const row = await root.add('Rank');
      await row.set({ 'Top or bottom': 'bottom', Size: '20', 'Ranked by': 'by what they did', Measure: 'number of' });
      await row.pick('Event', 'order');
    },
  },
];

let client: Client;

test.beforeAll(async () => {
  const attributes = ['spent DECIMAL(2)', 'colours SET', 'birthday DATE', 'trial_ends_at TIMESTAMP', 'paying BOOL'];
  const texts = ['home_state', 'work_state', 'tier', 'zip', 'timezone'].map((name) => `${name} TEXT`);
  client = await createBase(
    `corpus_${test.info().workerIndex}`,
    ...[...attributes, ...texts].map((attribute) => `CREATE ATTRIBUTE ${attribute}`),
    ...['cart', 'return', 'click', 'bounce', 'unsubscribe'].map((event) => `CREATE EVENT ${event} ()`),
    'CREATE EVENT order (amount DECIMAL(2), discount DECIMAL(2), product TEXT, extras SET)',
    'CREATE EVENT open (campaign TEXT)',
    'CREATE OBJECT address (city TEXT, region TEXT)',
    'CREATE OBJECT pet (species TEXT)',
    "CREATE LIST zips ('02111')",
    "UPSERT CONTACT 'a' SET tier = 'Platinum', colours = set('red', 'blue', 'green', 'black')",
    "UPSERT OBJECT address '1' FOR 'a' (city = 'New York', region = 'US-NY')",
    "UPSERT OBJECT pet '1' FOR 'a' (species = 'cat')",
    "TRACK view FOR 'a' (product = 'radio', category = 'electronics')",
    "TRACK sent FOR 'a' (campaign = 'spring')",
    "TRACK order FOR 'a' (extras = set('Bacon', 'Egg'))",
    "CREATE STATIC SEGMENT newsletter ('a')",
    'CREATE SEGMENT champion AS DID order AT LEAST 3 TIMES WITHIN 30d',
  );
});

for (const { words, condition, build, short } of cases) {
  test(`clicks build: ${words}`, { tag: short ? [] : '@slow' }, async ({ page }) => {
    await page.goto(builderLink(client.base));
    await build(conditions(page));
    await expectCondition(page, client, condition);
    await expect(page.getByRole('button', { name: 'Save' })).toBeEnabled();
  });
}
