import { createHmac } from 'node:crypto';
import type { Page } from '@playwright/test';
import { createBase, expect, expectAccessible, hostile, screenshots, test } from './harness';
import { choose } from './reading';

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const shown = (page: Page, name: string) => page.getByRole('group', { name, exact: true }).locator('pre').innerText();

/** Posts to an address that the page has given, as a provider does: with the login that it holds. */
async function post(address: string, body: string, headers: Record<string, string> = {}): Promise<number> {
  const { origin, pathname, search, username, password } = new URL(address);
  const login = username ? { Authorization: `Basic ${btoa(`${username}:${password}`)}` } : undefined;
  const request = { method: 'POST', body, headers: { 'Content-Type': 'application/json', ...login, ...headers } };
  return (await fetch(origin + pathname + search, request)).status;
}

test('a mail provider is set up from its preset, and its first message is shown', async ({ page }) => {
  const base = await createBase('sources_mail', "UPSERT CONTACT 'c1' SET email = 'ann@mail.example'");
  await page.goto('/#/data/sources?base=sources_mail');
  await expectAccessible(page);
  await screenshots(page, 'gallery');
  await page.getByRole('link', { name: 'SendGrid' }).click();
  await field(page, 'Name').fill('grid');
  await expectAccessible(page);
  await screenshots(page, 'source-form');
  await button(page, 'Create the source').click();
  await expect(page.getByText('Waiting for the first message')).toBeVisible();
  const address = await shown(page, 'Address');
  expect(page.url()).not.toContain('msk_');

  const timestamp = Math.floor(Date.now() / 1000);
  const opened = (email: string) => ({ event: 'open', email, timestamp, sg_event_id: email, sg_message_id: 'm1', campaign: 'spring' });
  expect(await post(address, JSON.stringify(['ann@mail.example', 'nobody@mail.example'].map(opened)))).toBe(200);
  await expect(page.getByText('It works: 2 messages have arrived')).toBeVisible();
  await expect(page.getByText('1 message was not stored, because no contact has the address yet')).toBeVisible();
  await expect(page.getByRole('region', { name: 'The newest Mail' })).toContainText(/c1.*opened.*spring/);
  expect((await base.query('SELECT contact, kind FROM mail')).rows).toEqual([['c1', 'opened']]);
  await expectAccessible(page);
  await screenshots(page, 'arrived');
});

test('a shop is refused until its secret is saved, and then finds its customers by their address or adds them', async ({ page }) => {
  const base = await createBase(
    'sources_shop',
    'CREATE ATTRIBUTE email TEXT PERSONAL',
    "UPSERT CONTACT 'c1' SET email = 'bo@mail.example'",
  );
  await page.goto('/#/data/sources/new/shopify?base=sources_shop');
  await field(page, 'Name').fill('shop');
  await screenshots(page, 'shop-form');
  await button(page, 'Create the source').click();
  const address = await shown(page, 'Address');
  const customer = (id: number, name: string) => {
    const body = JSON.stringify({ id, email: `${name}@mail.example`, first_name: name, updated_at: new Date(Date.now() + 1000) });
    const signature = createHmac('sha256', "it's").update(body).digest('base64');
    return post(address, body, { 'X-Shopify-Topic': 'customers/create', 'X-Shopify-Hmac-Sha256': signature });
  };
  expect(await customer(7, 'ann')).toBe(401);
  await page.getByLabel('Signing secret').fill("it's");
  await screenshots(page, 'secret');
  await button(page, 'Save the secret').click();
  await expect(page.getByText('Only messages that Shopify has signed are taken')).toBeVisible();
  expect([await customer(7, 'ann'), await customer(8, 'bo')]).toEqual([200, 200]);
  await expect(page.getByText('It works')).toBeVisible();
  expect((await base.query('SELECT id, first_name FROM contacts ORDER BY id')).rows).toEqual([
    ['7', 'ann'],
    ['c1', 'bo'],
  ]);
  expect((await base.schema()).attributes.filter(({ personal }) => personal).map(({ name }) => name)).toEqual(['email', 'phone']);
});

for (const isChannelFirst of [true, false]) {
  test(`a shop writes the consent of its export, with the channel ${isChannelFirst ? 'first' : 'second'}`, async ({ page }) => {
    const name = `sources_export_${isChannelFirst}`;
    const channel = 'CREATE CHANNEL mail ADDRESS "Email" CONSENT ("Accepts (Email) Marketing")';
    const base = await createBase(name, `UPSERT CONTACT '1' SET "Email" = 'a@mail.example', "Accepts (Email) Marketing" = TRUE`);
    if (isChannelFirst) await base.query(channel);
    await page.goto(`/#/data/sources/new/shopify?base=${name}`);
    await field(page, 'Name').fill(name);
    await button(page, 'Create the source').click();
    const address = await shown(page, 'Address');
    await page.getByLabel('Signing secret').fill('secret');
    await button(page, 'Save the secret').click();
    await expect(page.getByText('Only messages that Shopify has signed are taken')).toBeVisible();
    const subscribe = async (id: number) => {
      const consent = { state: 'subscribed', consent_updated_at: new Date() };
      const body = JSON.stringify({ id, email: `${id}@mail.example`, email_marketing_consent: consent });
      const signature = createHmac('sha256', 'secret').update(body).digest('base64');
      expect(await post(address, body, { 'X-Shopify-Topic': 'customers/create', 'X-Shopify-Hmac-Sha256': signature })).toBe(200);
    };
    await subscribe(2);
    if (!isChannelFirst) {
      await base.query(channel);
      await page.goto(`/#/home?base=${name}`);
      await page.getByRole('link', { name: 'Go to the sources' }).click();
      await expect(page.getByText('are not reached')).toBeVisible();
      await button(page, 'Edit').click();
      await page.getByText('Write the shop’s consent into “Accepts (Email) Marketing”,').click();
      await button(page, 'Save').click();
      await expect(page.getByRole('dialog')).toBeHidden();
      await expect(page.getByText('are not reached')).toBeHidden();
    }
    await subscribe(3);
    expect((await base.query('COUNT REACHABLE BY mail')).rows).toEqual([['3']]);
  });
}

test('a site and any other tool are connected, and a lost key is replaced', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('sources_own');
  await page.goto('/#/data/sources/new/tracking?base=sources_own');
  await field(page, 'Name').fill('own_site');
  await field(page, 'Sites that may send').fill('*');
  await button(page, 'Create the source').click();
  const login = { Authorization: `Basic ${btoa(`${await shown(page, 'Write key')}:`)}` };
  expect(await post(`${await shown(page, 'Address')}/v1/track`, JSON.stringify({ userId: 'c1', event: 'Signed Up' }), login)).toBe(200);
  await expect(page.getByRole('region', { name: /^The newest Signed/ })).toContainText('c1');
  await screenshots(page, 'site');

  await page.goto('/#/data/sources/new/webhook?base=sources_own');
  await field(page, 'Name').fill('survey');
  await field(page, 'Name of the events').fill('answered');
  await field(page, 'Field that names the contact').fill('user.mail');
  await choose(page, 'That field has', 'the id of a contact');
  await screenshots(page, 'webhook-form');
  await button(page, 'Create the source').click();
  await shown(page, 'Address');
  await page.reload();
  await button(page, 'Make a new key…').click();
  await button(page, 'Make a new key').click();
  expect(await post(await shown(page, 'Address'), JSON.stringify({ user: { mail: 'c1' }, score: 9 }))).toBe(200);
  await expect(page.getByRole('region', { name: 'The newest Answered' })).toContainText('9');
  expect((await base.query('SELECT contact, score FROM answered')).rows).toEqual([['c1', '9']]);
});

test('sources show what they have stored, refused and parked, and can be paused', { tag: '@slow' }, async ({ page, baseURL }) => {
  const base = await createBase('data_sources', 'CREATE ATTRIBUTE age INT');
  const create = async (definition: string) => /\bmsk_[\w-]+/.exec((await base.query(`CREATE SOURCE ${definition}`)).message ?? '')?.[0];
  const send = (path: string, login: string, body: string) => post(`${baseURL}${path}`, body, { Authorization: `Basic ${btoa(login)}` });
  const [ofSite, ofMails] = [
    await create("site TRACKING WITH (origins = ('*'))"),
    await create('mails WEBHOOK INTO mail (contact = who, time = sent, event_id = n)'),
  ];
  const batch = [31, hostile].map((age, i) => ({ type: 'identify', userId: `c${i}`, traits: { age } }));
  const mails = ['1', '2', '2'].map((n) => ({ who: 'c0', sent: '2026-01-10T09:30:00Z', n }));
  expect(await send('/v1/batch', `${ofSite}:`, JSON.stringify({ batch }))).toBe(200);
  expect(await send('/v1/sources/mails', `:${ofMails}`, JSON.stringify(mails))).toBe(200);
  expect(await send('/v1/sources/mails', `:${ofMails}`, 'no JSON')).toBe(400);

  await page.goto('/#/data/sources?base=data_sources');
  const card = (name: string) => page.getByRole('region', { name, exact: true });
  const figures = (name: string) => card(name).locator('dt + dd');
  await expect(figures('mails')).toHaveText(['3', '2', '0', '1']);
  await expect(card('mails')).toContainText(/1 came twice.*Last error.*no JSON/);
  await expect(figures('site')).toHaveText(['2', '2', '1', '0']);
  await expectAccessible(page);
  await screenshots(page, 'sources');

  await button(page, 'Show what was set aside').click();
  await expect(page.getByRole('table', { name: 'Messages that were set aside' })).toContainText('src=x');
  await screenshots(page, 'parked');
  await button(page, 'Close').click();
  const more = async (name: string) => {
    await card('site').getByRole('button', { name: 'More' }).click();
    await page.getByRole('menuitem', { name }).click();
  };
  await more('Give up what was set aside…');
  await button(page, 'Give up').click();
  await expect(figures('site').nth(2)).toHaveText('0');
  await more('Pause…');
  await button(page, 'Pause').click();
  await expect(card('site')).toContainText('paused');
});

test('a site finds people by the attribute that the base has for addresses, and a refused source leaves nothing behind', async ({
  page,
}) => {
  const base = await createBase(
    'sources_address',
    'CREATE ATTRIBUTE "Kontakt" TEXT PERSONAL',
    `INSERT INTO contacts (id, "Kontakt") VALUES ('ann', 'ann@mail.example'), ('eve', 'eve@mail.example')`,
    'CREATE CHANNEL mail ADDRESS "Kontakt" CONSENT (TRUE)',
    `DELETE CONTACT 'eve' NOW SUPPRESS ("Kontakt")`,
    'CREATE SOURCE taken TRACKING',
  );
  const attributes = async () => (await base.schema()).attributes.map(({ name }) => name);
  await page.goto('/#/data/sources/new/tracking?base=sources_address');
  await page.getByText('A visitor who leaves an address').click();
  await field(page, 'Sites that may send').fill('*');
  await field(page, 'Name').fill('taken');
  await button(page, 'Create the source').click();
  await expect(page.getByRole('dialog')).toContainText('taken');
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  expect(await attributes()).toEqual(['Kontakt']);

  await field(page, 'Name').fill('address_site');
  await button(page, 'Create the source').click();
  const login = { Authorization: `Basic ${btoa(`${await shown(page, 'Write key')}:`)}` };
  const batch = ['ann', 'eve'].map((name) => ({
    type: 'identify',
    anonymousId: name,
    traits: { email: `${name}@mail.example`, plan: 'pro' },
  }));
  expect(await post(`${await shown(page, 'Address')}/v1/batch`, JSON.stringify({ batch }), login)).toBe(200);
  expect((await base.query('SELECT id, "Kontakt", plan FROM contacts')).rows).toEqual([['ann', 'ann@mail.example', 'pro']]);
  expect(await attributes()).not.toContain('email');
});

test('a site asks which column has the addresses, if no channel says so', { tag: '@slow' }, async ({ page }) => {
  const base = await createBase('sources_asked', `UPSERT CONTACT 'ann' SET "Customer Email" = 'ann@mail.example'`);
  await page.goto('/#/data/sources/new/tracking?base=sources_asked');
  await field(page, 'Name').fill('asked_site');
  await field(page, 'Sites that may send').fill('*');
  await expect(button(page, 'Create the source')).toBeDisabled();
  await choose(page, 'Column with the e-mail addresses', 'Customer Email');
  await screenshots(page, 'site-address');
  await button(page, 'Create the source').click();
  const login = { Authorization: `Basic ${btoa(`${await shown(page, 'Write key')}:`)}` };
  const message = JSON.stringify({ anonymousId: 'laptop', traits: { email: 'ann@mail.example', plan: 'pro' } });
  expect(await post(`${await shown(page, 'Address')}/v1/identify`, message, login)).toBe(200);
  expect((await base.query('SELECT id, plan FROM contacts')).rows).toEqual([['ann', 'pro']]);
});
