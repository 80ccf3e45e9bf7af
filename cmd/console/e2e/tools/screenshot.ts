// Takes the picture of the builder that the README shows: make screenshot.
// Install the font Inter first (Debian's fonts-inter). With a wider one, a row wraps.
import { builderLink, shownCount } from '../clicks';
import { expect, settled, test } from '../harness';
import { startServer } from '../server';

const condition =
  "country IN ('DE', 'FR', 'PL')\nAND email_opt_in\nAND DID open AT LEAST 2 TIMES WITHIN 90d\nAND DID NOT purchase WITHIN 60d";

test('the builder on the demo', async ({ page }) => {
  const server = await startServer(['demo', '--serve', '--rate', '0']);
  try {
    await page.setViewportSize({ width: 1480, height: 920 });
    await page.goto(server.url + builderLink('demo', 'new', condition));
    await expect(shownCount(page)).toHaveText(/\d/);
    await settled(page);
    await page.screenshot({ path: '../../docs/how-to/console.png', animations: 'disabled' });
  } finally {
    await server.stop();
  }
});
