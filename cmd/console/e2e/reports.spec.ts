// The results of a campaign and of a trigger through what happens to a base.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Page } from '@playwright/test';
import { program } from '../scripts/muster.js';
import { clientOf, createBase, expect } from './harness';
import { expectSoon, figure, hoursAgo, region, test } from './mailing';
import { cellsOf } from './reading';
import { startServer } from './server';

interface Person {
  id: string;
  isHeld: boolean;
  mails: number;
  opened: boolean;
  spent: number[];
}

async function expectResults(page: Page, url: string, people: Person[]): Promise<void> {
  const mailed = people.filter(({ mails }) => mails > 0);
  const buyers = (some: Person[]) => some.filter(({ spent }) => spent.length > 0).length;
  const revenue = mailed.flatMap(({ spent }) => spent).reduce((sum, amount) => sum + amount, 0);
  const figures = [mailed.length, mailed.filter(({ opened }) => opened).length, buyers(mailed), revenue.toFixed(2)].map(String);
  const perMail = (mails: number) => `${(revenue / mails).toFixed(2)} per mail`;
  const results = region(page, 'Results');

  await page.goto(`${url}/#/triggers/saved/June?base=shop`);
  await expect(results.locator('dt + dd')).toHaveText(figures);
  await expect(results).toContainText(perMail(mailed.reduce((sum, { mails }) => sum + mails, 0)));
  await page.goto(`${url}/#/campaigns/report/June?base=shop`);
  await expect(page.getByRole('table', { name: 'Groups' })).toBeVisible();
  await expect(results.locator('dt + dd')).toHaveText(figures);
  await expect(results).toContainText(perMail(mailed.length));
  const groups = [false, true].map((isHeld) => people.filter((person) => person.isHeld === isHeld));
  await expectSoon(
    async () => (await cellsOf(page, 'Groups')).map((cells) => cells.slice(1, 3)),
    groups.map((group) => [String(group.length), String(buyers(group))]),
  );
}

test(
  'results stay exact through merges, an erasure and a restore, with little memory',
  { tag: '@slow' },
  async ({ page, receiver }, info) => {
    const serve = (folder: string) =>
      startServer(['serve', '--data', info.outputPath(folder), '--memory', '192', '--trigger-hosts', '127.0.0.1']);
    let people: Person[] = Array.from({ length: 60 }, (_, i) => {
      const isHeld = i % 5 === 0;
      return { id: `c${i}`, isHeld, mails: isHeld ? 0 : 1, opened: !isHeld && i % 2 === 0, spent: i % 3 === 0 ? [i + 1] : [] };
    });
    let server = await serve('data');
    try {
      await clientOf('', server.url).query('CREATE BASE shop');
      const client = clientOf('shop', server.url);
      for (const statement of [
        'CREATE EVENT planned (campaign TEXT, held BOOL) ID event_id',
        'CREATE EVENT sent (campaign TEXT, trigger TEXT) WITH (role = sent)',
        'CREATE EVENT open (campaign TEXT) WITH (role = opened)',
        'CREATE EVENT purchase (amount INT) WITH (role = bought)',
        'CREATE EVENT cart',
        `CREATE TRIGGER "June" ON EVENT cart POST '${receiver.url}' WITH (record = sent)`,
      ]) {
        await client.query(statement);
      }
      const post = (type: string, hours: number, rowsOf: (person: Person) => object[]) => {
        const time = hoursAgo(hours);
        return client.post(
          client.basePath('events', type),
          people.flatMap((person) => rowsOf(person).map((row) => ({ contact: person.id, time, ...row }))),
        );
      };
      await post('planned', 10, ({ isHeld }) => [{ event_id: 'June', campaign: 'June', held: isHeld }]);
      await post('sent', 9, ({ isHeld }) => (isHeld ? [] : [{ campaign: 'June', trigger: 'June' }]));
      await post('open', 8, ({ opened }) => (opened ? [{ campaign: 'June' }] : []));
      await post('purchase', 7, ({ spent }) => spent.map((amount) => ({ amount })));
      await expectResults(page, server.url, people);

      // Two buyers who got their mails at one instant, and a mailed buyer with a held-out contact, whose plan stays.
      for (const [from, into] of [
        ['c3', 'c6'],
        ['c12', 'c5'],
      ]) {
        await client.query(`MERGE CONTACT '${from}' INTO '${into}'`);
        const source = people.find(({ id }) => id === from) as Person;
        const merged = (target: Person): Person => ({
          ...target,
          mails: target.mails + source.mails,
          opened: target.opened || source.opened,
          spent: [...target.spent, ...source.spent],
        });
        people = people.filter((person) => person !== source).map((person) => (person.id === into ? merged(person) : person));
      }
      await client.query("DELETE CONTACT 'c18' NOW");
      people = people.filter(({ id }) => id !== 'c18');
      await expectResults(page, server.url, people);

      await promisify(execFile)(program, ['backup', '--url', server.url, '--to', info.outputPath('copy')]);
      await page.goto('about:blank');
      await server.stop();
      server = await serve('copy');
      await expectResults(page, server.url, people);
    } finally {
      await server.stop();
    }
  },
);

test('the rows of Home and of a flow add up to their totals', async ({ page, receiver }) => {
  const client = await createBase(
    'adding_up',
    'CREATE EVENT sent (campaign TEXT) WITH (role = sent)',
    'CREATE EVENT purchase (amount INT) WITH (role = bought)',
    'CREATE EVENT cart',
    `CREATE TRIGGER carts ON EVENT cart POST '${receiver.url}' WITH (record = sent) THEN AFTER 1d THEN AFTER 1d`,
  );
  const campaigns = ['a', 'b', 'c', 'd', 'e', 'f'];
  const steps = ['1', '2', '3'];
  const contacts = Array.from({ length: 30 }, (_, i) => i);
  // Each contact gets the nine mails in another order, at even hours, and buys at odd ones.
  const mails = contacts.flatMap((i) => [...campaigns, ...steps].map((name, k) => ({ i, name, hours: 200 + 2 * ((7 * i + 11 * k) % 53) })));
  const purchases = contacts.flatMap((i) => [0, 1, 2].map((k) => ({ i, amount: 10 + i + k, hours: 1 + 2 * ((17 * i + 59 * k) % 160) })));
  const post = <T extends { i: number; hours: number }>(type: string, rows: T[], valuesOf: (row: T) => object) =>
    client.post(
      client.basePath('events', type),
      rows.map((row) => ({ contact: `c${row.i}`, time: hoursAgo(row.hours), ...valuesOf(row) })),
    );
  await post('sent', mails, ({ name }) => (steps.includes(name) ? { trigger: 'carts', step: Number(name) } : { campaign: name }));
  await post('purchase', purchases, ({ amount }) => ({ amount }));

  const sum = (amounts: number[]) => amounts.reduce((total, amount) => total + amount, 0);
  const newestFirst = [...mails].sort((a, b) => a.hours - b.hours);
  const revenueOf = (names: string[]) =>
    sum(
      purchases.map(({ i, hours, amount }) => {
        const last = newestFirst.find((mail) => mail.i === i && mail.hours > hours && mail.hours <= hours + 7 * 24);
        return last && names.includes(last.name) ? amount : 0;
      }),
    );
  const numberIn = (text = '') => Number(text.replaceAll(',', ''));
  const shown = async (card: string, label: string) => numberIn(await figure(region(page, card), label).innerText());
  const revenues = async (table: string) =>
    (await cellsOf(page, table)).map((cells) => ({ name: cells[0]?.trim() ?? '', revenue: numberIn(cells.at(-2)) }));

  await page.goto('/#/?base=adding_up');
  const total = await shown('Mail and revenue', 'Revenue');
  expect(total).toBe(revenueOf([...campaigns, ...steps]));
  expect(await shown('Mail and revenue', 'All revenue')).toBe(sum(purchases.map(({ amount }) => amount)));
  const rows = await revenues('Newest campaigns and flows');
  expect(sum(rows.map(({ revenue }) => revenue))).toBe(total);
  expect(rows.pop()?.name).toBe('3 others');
  for (const { name, revenue } of rows) expect(revenue).toBe(revenueOf(name === 'carts' ? steps : [name]));

  await page.goto('/#/triggers/saved/carts?base=adding_up');
  expect(await shown('Results', 'Revenue')).toBe(revenueOf(steps));
  await expectSoon(
    () => revenues('Results by group'),
    steps.map((name) => ({ name, revenue: revenueOf([name]) })),
  );
});

test('the links to recipients and to the hold-out have each address once', async ({ page, receiver }) => {
  const client = await createBase(
    'shared_addresses',
    'CREATE ATTRIBUTE email TEXT',
    `INSERT INTO contacts (id, email) VALUES ${Array.from({ length: 40 }, (_, i) => `('c${i}', 'a${i % 20}@example.com')`).join()}`,
    `CREATE CHANNEL mail ADDRESS email CONSENT (TRUE) POST '${receiver.url}'`,
    'CREATE CAMPAIGN pairs FOR TRUE WITH (channel = mail, holdout = 50, at = now() + 1d)',
    'SEND CAMPAIGN pairs',
  );
  const countBehind = async (name: string) => {
    const link = await page.getByRole('link', { name }).getAttribute('href');
    const { rows } = await client.query(`COUNT ${new URLSearchParams(link?.split('?')[1]).get('condition') ?? ''}`);
    return Number(rows[0]?.[0]);
  };
  await page.goto('/#/campaigns/report/pairs?base=shared_addresses');
  await expectSoon(async () => (await countBehind('Recipients whom mail still reaches')) + (await countBehind('The hold-out')), 20);
});
