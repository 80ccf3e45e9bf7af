import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { quoteName } from '../src/api/quote';
import { createBase, expect, expectAccessible, hostile, logInWithNewToken, screenshots, test } from './harness';
import { cellsOf, hostileName, hostileNameShown } from './reading';

test('a trigger shows what is parked and why, and is paused, resent and resumed', async ({ page }) => {
  let accepts = false;
  const accepted: string[] = [];
  const receiver = createServer((request, response) => {
    void text(request).then((body) => {
      if (accepts) accepted.push(body);
      response.writeHead(accepts ? 200 : 422).end(hostile);
    });
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
  const client = await createBase(
    'triggering',
    'CREATE ATTRIBUTE vip BOOL',
    'CREATE LIVE SEGMENT vips AS vip',
    `CREATE TRIGGER ${quoteName(hostileName)} ON SEGMENT vips ENTERED POST '${url}'`,
    "UPSERT CONTACT '<b>ann</b>' SET vip = TRUE",
  );
  try {
    await page.goto('/#/triggers?base=triggering');
    const card = page.getByRole('region', { name: hostileNameShown });
    const figure = (name: string) => card.getByRole('term').filter({ hasText: name }).locator('+ dd');
    await expect(figure('Parked')).toHaveText('1');
    await expect(card.getByText(/^Last error.*422/)).toBeVisible();
    await expectAccessible(page);
    await screenshots(page, 'triggers');

    await card.getByRole('button', { name: 'Show parked' }).click();
    await expect.poll(async () => (await cellsOf(page, 'Parked')).map(([contact]) => contact)).toEqual(['<b>ann</b>']);
    await page.getByRole('button', { name: 'Close' }).click();

    // While it is paused, nothing but the button resends.
    await card.getByRole('button', { name: 'Pause' }).click();
    await expect(card.getByText('paused', { exact: true })).toBeVisible();
    accepts = true;
    await card.getByRole('button', { name: 'Resend parked' }).click();
    await expect(figure('Parked')).toHaveText('0');
    await expect.poll(() => accepted.join()).toContain('ann');

    await client.query("UPSERT CONTACT 'bob' SET vip = TRUE");
    await card.getByRole('button', { name: 'Resume…' }).click();
    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await expect.poll(() => accepted.join()).toContain('bob');

    await logInWithNewToken(page, 'trigger_reader', 'export ON triggering');
    await page.reload();
    await expect(card.getByText('active', { exact: true })).toBeVisible();
    await expect(card.getByRole('button', { name: 'Pause' })).toHaveCount(0);
  } finally {
    await client.query(`DROP TRIGGER ${quoteName(hostileName)}`);
    receiver.close().closeAllConnections();
  }
});
