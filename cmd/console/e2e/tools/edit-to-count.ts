// Measures the time from an edit in the builder to the new count on the screen: make bench PART=console.
import type { Page } from '@playwright/test';
import { quoteName, records, textOf, type Client } from '../../src/api';
import { builderLink, serverCount, shownCount } from '../clicks';
import { clientOf, expect, test } from '../harness';
import { startServer } from '../server';

const { SERVER, DATA, BASE, CONDITION } = process.env;
const edits = 41;
const aimMs = 100;

/** An attribute, something done and something not done, as most segments have. */
async function usualCondition(client: Client): Promise<string> {
  const types = records(await client.query('SHOW EVENTS')).filter(({ property }) => property === null);
  const [most = '', next = most] = types.sort((a, b) => Number(b.events) - Number(a.events)).map(({ event }) => quoteName(textOf(event)));
  const flags = (await client.schema()).attributes?.filter(({ type }) => type === 'BOOL').map(({ name }) => quoteName(name)) ?? [];
  return [...flags.slice(0, 1), `DID ${most} AT LEAST 2 TIMES WITHIN 90d`, `DID NOT ${next} WITHIN 30d`].join(' AND ');
}

/** Returns a function that waits for the milliseconds from the next input until the frame with its count has been drawn. */
async function startClock(page: Page): Promise<() => Promise<number>> {
  const clock = await shownCount(page).evaluateHandle((output) => ({
    ms: new Promise<number>((resolve) => {
      let began = 0;
      document.addEventListener('input', (event) => (began = event.timeStamp), { capture: true, once: true });
      const renewed = output.closest('[aria-busy]') as Element;
      const observer = new MutationObserver(() => {
        if (began === 0 || renewed.getAttribute('aria-busy') === 'true') return;
        observer.disconnect();
        requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - began)));
      });
      observer.observe(renewed, { attributes: true });
    }),
  }));
  return () => clock.evaluate(({ ms }) => ms);
}

test('from an edit to the count', async ({ page }) => {
  const own = SERVER ? undefined : await startServer(DATA ? ['serve', '--data', DATA] : ['demo', '--serve', '--rate', '0']);
  try {
    const url = own?.url ?? SERVER ?? '';
    const client = clientOf(BASE || textOf((await clientOf('', url).query('SHOW BASES')).rows[0]?.[0]), url);
    const condition = CONDITION || (await usualCondition(client));
    await page.goto(url + builderLink(client.base, 'new', condition));
    await expect(shownCount(page)).toHaveText(/\d/);
    const lengths = await page.getByRole('textbox', { name: 'Length', exact: true }).all();
    expect(lengths.length, 'the condition needs a window such as WITHIN 30d').toBeGreaterThan(0);

    const times: number[] = [];
    for (let i = 0; i < edits; i++) {
      // After the longer pauses the other panels are in the middle of their statements. No length comes twice, so no count is cached.
      await page.waitForTimeout(100 + 200 * (i % 5));
      const stop = await startClock(page);
      await lengths[i % lengths.length]?.fill(String(31 + i));
      times.push(await stop());
    }
    times.sort((a, b) => a - b);
    const at = (share: number) => Math.round(times[Math.floor(share * (edits - 1))] ?? NaN);
    console.log(`${await serverCount(client, 'TRUE')} contacts: ${condition}`);
    console.log(`${edits} edits: median ${at(0.5)} ms (aim: ${aimMs}), nine of ten within ${at(0.9)} ms, slowest ${at(1)} ms`);
  } finally {
    await own?.stop();
  }
});
