import type { Schemas } from '../src/api/types';
import { quoteName } from '../src/api/quote';
import { clientOf, createBase, expect, expectAccessible, hostile, logInWithNewToken, screenshots, showCode, test } from './harness';
import { cellsOf, hostileName, hostileShown } from './reading';

test('the cluster has its nodes, groups and memory, and a running statement can be ended', async ({ page }) => {
  const client = await createBase('running', `CREATE LIVE SEGMENT ${quoteName(hostileName)} AS TRUE`);
  const watch = await client.stream(`WATCH SEGMENT ${quoteName(hostileName)}`, 'ndjson');
  await showCode(page);
  await page.goto('/#/cluster?base=running');
  const groups = (await client.query('SHOW GROUPS')).rows.map(([group, leader]) => [group, leader]);
  await expect.poll(async () => (await cellsOf(page, 'Groups')).map(([group, leader]) => [group, leader])).toEqual(groups);
  await expect(page.getByRole('table', { name: 'Nodes' }).getByRole('row', { name: /n1 \(this one\) active/ })).toBeVisible();
  await expect(page.getByRole('table', { name: 'Memory of bases' }).getByRole('row', { name: /^demo [\d.]+ [KM]B$/ })).toBeVisible();
  const row = page.getByRole('row', { name: /WATCH SEGMENT "<img src=x/ });
  await row.waitFor();
  await expectAccessible(page);
  await screenshots(page, 'cluster');

  await row.getByRole('button', { name: 'Cancel…' }).click();
  await page.getByRole('button', { name: 'End it' }).click();
  expect(await watch.text()).toContain('CANCELED');
});

test('a monitor sees alarms and a node that is down, as text', async ({ page }) => {
  const status = await clientOf('').get<Schemas['NodeStatus']>('/v1/cluster');
  const nodes = (status.nodes ?? []).flatMap((node) => [node, { ...node, name: 'n2', self: false, up: false, error: hostile }]);
  await page.route('**/v1/cluster', (route) => route.fulfill({ json: { ...status, nodes, alarms: [hostile] } }));
  await logInWithNewToken(page, 'cluster_monitor', 'monitor ON *');
  await page.goto('/#/cluster');
  await expect(page.getByRole('alert')).toHaveText(`${hostileShown}.`);
  await expect(page.getByRole('row', { name: `n2 down ${hostileShown}` })).toBeVisible();
  await expect(page.getByRole('region', { name: 'Health' })).toContainText('1 of 2');
  await expect(page.getByRole('region', { name: 'Memory' })).toHaveCount(0);
});
