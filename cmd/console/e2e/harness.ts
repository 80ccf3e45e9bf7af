import { AxeBuilder } from '@axe-core/playwright';
import { test as plainTest, expect, type Page } from '@playwright/test';
import { Client } from '../src/api/client';
import { RequestError } from '../src/api/error';
import { quoteName } from '../src/api/quote';

export { expect };

/** Markup and control characters. If a page took it for markup, it would throw or break its policy, which fails the test. */
export const hostile = `<img src=x onerror="throw 1">'\u001b[31m\u202e`;

/** Returns a client without a login, of the shared server unless another is named. */
export function clientOf(base: string, url = process.env.CONSOLE_URL ?? ''): Client {
  return new Client((path, init) => fetch(url + path, init), base);
}

/** Drops what an earlier run of a test has left on the shared server, such as USER ann. So --repeat-each and --retries work. */
export async function dropIfThere(what: string, base = ''): Promise<void> {
  try {
    await clientOf(base).query(`DROP ${what}`);
  } catch (error) {
    if (!(error instanceof RequestError && error.code === 'UNKNOWN_NAME')) throw error;
  }
}

/** Makes a base on the shared server and runs statements in it. */
export function createBase(name: string, ...statements: string[]): Promise<Client> {
  return createBaseInZone('UTC', name, ...statements);
}

/** It replaces a base of that name, because a file's beforeAll runs again after each test that fails. */
export async function createBaseInZone(zone: string, name: string, ...statements: string[]): Promise<Client> {
  await dropIfThere(`BASE ${quoteName(name)}`);
  await clientOf('').query(`CREATE BASE ${quoteName(name)} WITH (timezone = '${zone}')`);
  const client = clientOf(name);
  for (const statement of statements) await client.query(statement);
  return client;
}

/** Makes a token with roles such as count ON demo, with which the page is logged in from its next load on. */
export async function logInWithNewToken(page: Page, name: string, roles: string): Promise<void> {
  await dropIfThere(`TOKEN ${quoteName(name)}`);
  const { message = '' } = await clientOf('').query(`CREATE TOKEN ${quoteName(name)} ROLES ${roles}`);
  await page.addInitScript((token) => sessionStorage.setItem('muster.bearer', token), /mst_[\w-]+/.exec(message)?.[0] ?? '');
}

/** Turns the switch for code on, from the page's next load on. */
export async function showCode(page: Page): Promise<void> {
  await page.addInitScript(() => localStorage.setItem('muster.code', 'shown'));
}

/** Waits until nothing on the page loads or is being renewed. */
export async function settled(page: Page): Promise<void> {
  await expect(page.getByRole('heading', { level: 1, includeHidden: true })).toBeAttached();
  await expect(page.locator('[aria-busy="true"]')).toHaveCount(0);
}

async function seriousFaults(page: Page): Promise<string[]> {
  await settled(page);
  const { violations } = await new AxeBuilder({ page })
    .setLegacyMode()
    .options({ resultTypes: ['violations'] })
    .analyze();
  const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
  // An option is named by its label alone. axe takes the note below that for a part of the label.
  const isNoteOfOption = (id: string, html: string) => id === 'label-content-name-mismatch' && /class="option offer[" ]/.test(html);
  return serious.flatMap(({ id, nodes }) =>
    nodes.filter(({ html }) => !isNoteOfOption(id, html)).map((node) => `${id}: ${node.html}: ${node.failureSummary}`),
  );
}

/** Fails if axe finds a serious fault that stays. A panel that begins to renew itself while axe looks is dimmed for a moment. */
export async function expectAccessible(page: Page): Promise<void> {
  await expect.poll(() => seriousFaults(page)).toEqual([]);
}

interface Connection {
  state: 'open' | 'refused' | 'silent';
}

/** Returns a switch that cuts the page off from the API. Routes stay in place, because removing one races with the requests under way. */
export async function connectionOf(page: Page): Promise<Connection> {
  const connection: Connection = { state: 'open' };
  await page.route('**/v1/**', async (route) => {
    if (connection.state === 'open') await route.continue();
    else if (connection.state === 'refused') await route.abort('connectionrefused');
  });
  return connection;
}

/** Saves the page light at 1,400 px and dark at 1,024 px, if CONSOLE_SHOTS names a folder. */
export async function screenshots(page: Page, name: string): Promise<void> {
  const folder = process.env.CONSOLE_SHOTS;
  if (!folder) return;
  await settled(page);
  for (const [colorScheme, width] of [
    ['dark', 1024],
    ['light', 1400],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    await page.screenshot({ path: `${folder}/${name}-${colorScheme}.png`, fullPage: true, animations: 'disabled' });
  }
}

/** A test that also fails if its page throws, breaks the Content-Security-Policy, or asks for anything beyond loopback. */
export const test = plainTest.extend({
  page: async ({ page }, run) => {
    const faults: string[] = [];
    page.on('pageerror', (error) => faults.push(`thrown: ${error.stack ?? error.message}`));
    page.on('console', (message) => /Content.Security.Policy/.test(message.text()) && faults.push(message.text()));
    page.on('request', (request) => /^(blob:)?http:\/\/127\.0\.0\.1:/.test(request.url()) || faults.push(`asked for ${request.url()}`));
    await run(page);
    expect(faults).toEqual([]);
  },
});
