import { expect, test } from './harness';

test('the console opens in a base', async ({ page }) => {
  await page.goto('/');
  await expect(page.getByRole('button', { name: 'demo Base' })).toBeVisible();
});
