// What the tests of triggers and campaigns share.
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Locator, Page } from '@playwright/test';
import { test as consoleTest, expect, hostile, screenshots } from './harness';
import { choose } from './reading';

interface Message {
  contact: string;
  address?: string;
  fields?: Record<string, unknown>;
  test?: boolean;
  step?: number;
}

export interface Receiver {
  url: string;
  /** What it answers with. */
  status: number;
  accepted: (Message & { path: string; headers: IncomingHttpHeaders })[];
  /** The contacts of the accepted messages that were no tests, sorted. */
  contacts: () => string[];
}

/** A test with a receiver of webhooks on loopback. */
export const test = consoleTest.extend<{ receiver: Receiver }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads from this pattern what a fixture needs.
  receiver: async ({}, run) => {
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        const { transitions } = (JSON.parse(body) as { data: { transitions: Message[] } }).data;
        const { url: path = '', headers } = request;
        if (receiver.status === 200) receiver.accepted.push(...transitions.map((message) => ({ ...message, path, headers })));
        response.writeHead(receiver.status).end(hostile);
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const receiver: Receiver = {
      url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`,
      status: 200,
      accepted: [],
      contacts: () => receiver.accepted.flatMap(({ contact, test }) => (test ? [] : contact)).sort(),
    };
    await run(receiver);
    server.close().closeAllConnections();
  },
});

export const button = (within: Page | Locator, name: string): Locator => within.getByRole('button', { name, exact: true });
export const field = (within: Page | Locator, name: string): Locator => within.getByRole('textbox', { name, exact: true });
export const region = (page: Page, name: string): Locator => page.getByRole('region', { name, exact: true });
export const figure = (within: Page | Locator, label: string): Locator => within.locator(`dt:text-is("${label}") + dd`);
export const guard = (page: Page, title: string): Locator => page.getByRole('checkbox', { name: title });

/** Statements for contacts who have an address and have agreed. */
export const people = (...ids: string[]): string[] =>
  ids.map((id) => `UPSERT CONTACT '${id}' SET email = '${id}@mail.example', opt_in = TRUE`);

export const mailChannel = (url?: string): string => `CREATE CHANNEL mail ADDRESS email CONSENT (opt_in)${url ? ` POST '${url}'` : ''}`;

export async function pickFile(page: Page, text: string, name = 'people.csv'): Promise<void> {
  await page.locator('input[type=file]').setInputFiles({ name, mimeType: 'text/csv', buffer: Buffer.from(text) });
}

/** Answers a load's question of consent so that it records none. */
export const sayNoneAgreed = (page: Page): Promise<void> => page.getByRole('radio', { name: 'None, or I do not know' }).check();

export const showAllGuards = (page: Page): Promise<void> => page.getByText('How often, hold-out').click();

/** Gives a new trigger a receiver of its own, and no channel. */
export async function postTo(page: Page, url: string): Promise<void> {
  await choose(page, 'Channel', 'None: it is no marketing');
  await field(page, 'Address (URL)').fill(url);
}

/** Starts a new trigger: on its channel, or with `url` on none. */
export async function start(page: Page, url?: string): Promise<void> {
  if (url) await postTo(page, url);
  await button(page, 'Review and start').click();
  await page.getByRole('dialog').getByRole('button', { name: /start/i }).click();
  if (url) await button(page, 'Done').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

/** Saves the form of a campaign and sends it. Returns the number of recipients that the review promised. */
export async function saveAndSend(page: Page): Promise<number> {
  await button(page, 'Save the draft').click();
  await button(page, 'Review and send…').click();
  const dialog = page.getByRole('dialog');
  const promised = await figure(dialog, 'Recipients').innerText();
  await screenshots(page, 'campaign-review');
  await dialog.getByRole('button', { name: `${promised} contact` }).click();
  await expect(dialog).toHaveCount(0);
  return Number(promised.replaceAll(',', ''));
}

/** Waits, in short steps, until a value is as expected. */
export async function expectSoon<T>(read: () => T | Promise<T>, expected: T): Promise<void> {
  await expect.poll<unknown>(read, { intervals: [50] }).toEqual(expected);
}

export const hoursAgo = (hours: number): string => new Date(Date.now() - hours * 3_600_000).toISOString();

/** Says what an event type means, by the labels and options of the dialog's menus. */
export async function assign(page: Page, choices: Record<string, string>): Promise<void> {
  await button(page, 'Assign events…').click();
  for (const [label, option] of Object.entries(choices)) await choose(page, label, option);
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

/** Adds the first row that a search finds to a group of conditions. */
export async function addCondition(page: Page, group: string, search: string): Promise<void> {
  await page
    .getByRole('group', { name: group })
    .getByRole('button', { name: /condition/i })
    .first()
    .click();
  await page.getByRole('dialog').locator('input').fill(search);
  await page
    .getByRole('dialog')
    .getByRole('option', { name: new RegExp(`^${search}`, 'i') })
    .first()
    .click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
}
