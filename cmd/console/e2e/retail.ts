// A file of order lines, in the shape of the public data set Online Retail. RETAIL_FILE may name the real one, as CSV with gzip.
import { readFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';

export interface Sale {
  contact: string;
  time: string;
  InvoiceNo: string;
  Quantity: number;
  UnitPrice: number;
  Country: string;
}

/** It has what the real one has: cancellations, lines without a customer, a line twice, and an order that spans two minutes. */
function madeUp(): Buffer {
  const countries = ['United Kingdom', 'France', '=1+1', 'Germany', 'Spain', 'Norway', 'Italy', 'Malta', 'Japan', 'Brazil'];
  const lineOf = (line: number, isAnonymous = false) => {
    const order = Math.floor(line / 3);
    const customer = (order * 7) % (40 + Math.floor(order / 5));
    const isCancelled = order % 29 === 28;
    const time = new Date(Date.UTC(2010, 11, 1, 8) + order * 11.2 * 3_600_000 + (line === 7 ? 60_000 : 0));
    return [
      `${isCancelled ? 'C' : ''}${536000 + order}`,
      `${800 + (line % 23)}A`,
      `"MUG, NO ${line % 23}"`,
      (isCancelled ? -1 : 1) * (1 + (line % 13)),
      time.toISOString().slice(0, 19).replace('T', ' '),
      (35 + ((line * 37) % 900)) / 100,
      isAnonymous ? '' : `${12000 + customer}.0`,
      countries[customer % 3 ? customer % 10 : 0],
    ].join();
  };
  const head = 'InvoiceNo,StockCode,Description,Quantity,InvoiceDate,UnitPrice,CustomerID,Country';
  const lines = Array.from({ length: 2400 }, (_, line) => lineOf(line));
  const anonymous = Array.from({ length: 30 }, (_, line) => lineOf(line, true));
  return gzipSync([head, ...lines, lineOf(2399), ...anonymous, ''].join('\n'));
}

const buffer = process.env.RETAIL_FILE ? readFileSync(process.env.RETAIL_FILE) : madeUp();

export const retailFile = { name: 'online-retail.csv.gz', mimeType: 'application/gzip', buffer };

const rows = gunzipSync(buffer).toString().trim().split(/\r?\n/).slice(1);

/** The lines that name a customer. */
export const sales = rows.flatMap((row): Sale[] => {
  // Only the description may hold commas, so the columns after it are counted from the end.
  const [InvoiceNo = '', ...others] = row.split(',');
  const [quantity, time = '', price, customer, Country = ''] = others.slice(-5);
  if (!customer) return [];
  const contact = customer.replace(/\.0$/, '');
  return [{ contact, time: `${time.replace(' ', 'T')}Z`, InvoiceNo, Quantity: Number(quantity), UnitPrice: Number(price), Country }];
});

export const linesWithoutCustomer = rows.length - sales.length;
