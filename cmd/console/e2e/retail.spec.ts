import { formatNumber } from '../src/ui/format';
import { clientOf, expect, expectAccessible, screenshots, test } from './harness';
import { cellsOf, choose } from './reading';
import { linesWithoutCustomer, retailFile, sales } from './retail';
import { startServer } from './server';

function counted() {
  const thousandths = new Map<string, number>();
  for (const { time, Quantity, UnitPrice } of sales) {
    const month = time.slice(0, 7);
    thousandths.set(month, (thousandths.get(month) ?? 0) + Quantity * Math.round(UnitPrice * 1000));
  }
  return {
    lines: sales.length,
    rejected: linesWithoutCustomer,
    contacts: new Set(sales.map(({ contact }) => contact)).size,
    orders: new Set(sales.map(({ InvoiceNo, contact }) => `${InvoiceNo} ${contact}`)).size,
    revenue: [...thousandths].toSorted(),
  };
}

test('from an empty server, a file of order lines becomes contacts, orders and revenue', { tag: '@slow' }, async ({ page }) => {
  const want = counted();
  const [lines, rejected, contacts, orders] = [want.lines, want.rejected, want.contacts, want.orders].map((count) => formatNumber(count));
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const pickFile = () => page.locator('input[type=file]').setInputFiles(retailFile);
  const server = await startServer(['serve', '--ephemeral']);
  try {
    await page.goto(server.url);
    await button('Create a base').click();
    await page.getByRole('textbox', { name: 'Name' }).fill('shop');
    await button('Create').click();
    await pickFile();
    await choose(page, 'Each row is', 'a contact');
    await expect(page.getByText(`fold into ${contacts} contacts`)).toBeVisible();
    await screenshots(page, 'retail-contacts');
    await button('Keep each row as an event').click();

    const sum = formatNumber((want.revenue.reduce((all, [, thousandths]) => all + thousandths, 0) / 1000).toFixed(2));
    await expect(page.locator('dt + dd')).toHaveText([`${lines}`, `${contacts}`, `${rejected}`, sum]);
    expect(await cellsOf(page, 'Rows that are left out')).toEqual([
      ['The row names no contact', 'CustomerID', expect.any(String), rejected],
    ]);
    await expect(page.getByRole('table', { name: 'Columns' })).toContainText(/Kept as text: "C\d+" in line [\d,]+/);
    await expectAccessible(page);
    await screenshots(page, 'retail-preview');
    await button(`Load ${lines} rows, leave out ${rejected}`).click();
    await expect(page.getByText(`${lines} rows loaded, with ${contacts} new contacts. The lines make ${orders} new orders.`)).toBeVisible();
    await screenshots(page, 'retail-loaded');
    await button('Date them back…').click();
    await button(`Date ${contacts} contacts back`).click();
    await expect(page.getByRole('dialog')).toHaveCount(0);
    await expect(button('Date them back…')).toBeHidden();

    const shop = clientOf('shop', server.url);
    const { rows } = await shop.query("SELECT date_trunc('month', time), sum(amount) FROM purchase GROUP BY 1 ORDER BY 1");
    expect(rows.map(([month, sum]) => [String(month).slice(0, 7), Math.round(Number(sum) * 1000)])).toEqual(want.revenue);

    await button('Load another file').click();
    await pickFile();
    await button('Make orders of the stored lines').click();
    await expect(page.getByText('0 rows loaded. The lines make 0 new orders.')).toBeVisible();
    expect((await shop.query('SELECT count(*) FROM purchase')).rows).toEqual([[String(want.orders)]]);
  } finally {
    await server.stop();
  }
});
