// A save that fails leaves the base as it was, and the defaults mail nobody twice and leave nobody out.
import type { Locator, Page } from '@playwright/test';
import { records, type Client } from '../src/api';
import { createBase, dropIfThere, expect, settled } from './harness';
import {
  button,
  expectSoon,
  field,
  guard,
  hoursAgo,
  mailChannel,
  people,
  region,
  saveAndSend,
  showAllGuards,
  start,
  test,
} from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE safe'));

const everybody = 'None: everybody here has agreed';
const address = (id: string) => `UPSERT CONTACT '${id}' SET email = '${id}@mail.example'`;
const loaded = [address('asked'), address('unasked'), "UPSERT CONTACT 'asked' SET agreed_to_mail = TRUE"];
const column = async (client: Client, statement: string) => (await client.query(statement)).rows.flat();

const contentOf = async (client: Client) =>
  Promise.all(['SHOW DEFINITIONS', 'SELECT * FROM contacts ORDER BY id'].map(async (statement) => (await client.query(statement)).rows));

/** Has the server refuse the statements that begin with some words, by sending it nonsense in their place. */
async function refuse(page: Page, ...beginnings: string[]): Promise<{ isOn: boolean }> {
  const refusal = { isOn: true };
  await page.route('**/v1/query*', (route) => {
    const body = route.request().postDataJSON() as { statement: string };
    const isRefused = refusal.isOn && beginnings.some((words) => body.statement.startsWith(words)) && !body.statement.includes('dry_run');
    return route.continue(isRefused ? { postData: JSON.stringify({ ...body, statement: 'COUNT refused_on_purpose' }) } : {});
  });
  return refusal;
}

const inDialog = async (page: Page, opener: string, submit: string) => {
  await button(page, opener).click();
  return button(page.getByRole('dialog'), submit);
};

const ofEverybody = (opener: string) => async (page: Page) => {
  const submit = await inDialog(page, opener, 'Save the channel');
  await choose(page, 'Column with the consent', everybody);
  return submit;
};

const newTrigger = async (page: Page) => {
  await field(page, 'Name').fill('Welcome');
  return inDialog(page, 'Review and start', 'Make it live and start');
};

interface Writing {
  given: (url: string) => string[];
  place: string;
  /** Leads up to the last button, and returns it. */
  open: (page: Page) => Promise<Locator>;
  /** How its last statement begins. */
  last: string;
}

const unrecorded = (url: string) => [
  ...people('a'),
  mailChannel(url),
  'CREATE EVENT cart',
  'CREATE TRIGGER t ON EVENT cart WITH (channel = mail)',
];

/** The buttons that send more than one statement. */
const writings: Record<string, Writing> = {
  'a first channel for everybody': {
    given: () => [address('a')],
    place: 'campaigns?',
    open: ofEverybody('Choose the column…'),
    last: 'CREATE CHANNEL',
  },
  'a channel beside the answers of loads': {
    given: () => loaded,
    place: 'campaigns?',
    open: ofEverybody('Choose the column…'),
    last: 'CREATE CHANNEL',
  },
  'a change of a channel to everybody': {
    given: () => [...loaded, ...people('a'), mailChannel()],
    place: 'campaigns?',
    open: ofEverybody('Change mail'),
    last: 'ALTER CHANNEL',
  },
  'a trigger on a fixed list': {
    given: (url) => [...people('a'), mailChannel(url), 'CREATE STATIC SEGMENT members AS opt_in'],
    place: 'triggers/new?segment=members&',
    open: newTrigger,
    last: 'CREATE TRIGGER',
  },
  'a change that records': {
    given: unrecorded,
    place: 'triggers/saved/t/edit?',
    open: async (page) => {
      await guard(page, 'Record each message').check();
      return inDialog(page, 'Review the change', 'Save');
    },
    last: 'ALTER TRIGGER',
  },
  'recording from now on': {
    given: unrecorded,
    place: 'triggers/saved/t?',
    open: (page) => Promise.resolve(button(page, 'Record them from now on')),
    last: 'ALTER TRIGGER',
  },
};

for (const [name, { given, place, open, last }] of Object.entries(writings)) {
  test(`${name} changes nothing if its last statement is refused`, async ({ page, receiver }) => {
    const client = await createBase('safe', ...given(receiver.url));
    const before = await contentOf(client);
    const refusal = await refuse(page, last);
    await page.goto(`/#/${place}base=safe`);
    const submit = await open(page);
    await submit.click();
    await expect(page.getByRole('alert')).toContainText('refused_on_purpose');
    expect(await contentOf(client)).toEqual(before);

    refusal.isOn = false;
    await settled(page);
    await submit.click();
    await expect(submit).toBeHidden();
    expect(await contentOf(client)).not.toEqual(before);
  });
}

test('a wrong URL gives nobody consent, and a consent that is refused afterwards is said to be lacking', async ({ page }) => {
  const client = await createBase('safe', ...loaded);
  const agreed = () => column(client, 'SELECT id FROM contacts WHERE agreed_to_mail ORDER BY id');
  const refusal = await refuse(page, 'UPDATE');
  await page.goto('/#/campaigns?base=safe');
  const submit = await ofEverybody('Choose the column…')(page);
  await field(page, 'Address (URL)').fill('no address');
  await submit.click();
  await expect(page.getByRole('alert')).toBeVisible();
  expect(await agreed()).toEqual(['asked']);

  await field(page, 'Address (URL)').clear();
  await submit.click();
  await expect(page.getByRole('dialog')).toContainText(/The channel is saved.*is not recorded yet.*refused_on_purpose/);
  expect(await agreed()).toEqual(['asked']);
  refusal.isOn = false;
  await button(page, 'Record their consent').click();
  await expectSoon(agreed, ['asked', 'unasked']);
});

test('what cannot be taken back is named', { tag: '@slow' }, async ({ page, receiver }) => {
  await createBase('safe', ...people('a'), mailChannel(receiver.url), 'CREATE SEGMENT members AS opt_in');
  await refuse(page, 'CREATE TRIGGER', 'DROP');
  await page.goto('/#/triggers/new?segment=members&base=safe');
  await (await newTrigger(page)).click();
  await expect(page.getByRole('alert')).toContainText(/“members” was made live all the same.*“trigger_message” was created all the same/);
});

test('a cart gets one reminder, and each order its message', async ({ page, receiver }) => {
  const types = ['CREATE EVENT line (sku TEXT)', 'CREATE EVENT sale (sku TEXT) WITH (role = bought)'];
  const client = await createBase('safe', ...people('plain', 'repeating', 'buyer'), mailChannel(receiver.url), ...types);
  const three = (event: string, contact: string) => {
    const time = hoursAgo(0);
    return client.post(
      client.basePath('events', event),
      ['a', 'b', 'c'].map((sku) => ({ contact, time, sku })),
    );
  };
  const begin = async (name: string, ...events: string[]) => {
    await page.goto('/#/triggers/new?base=safe');
    await field(page, 'Name').fill(name);
    await choose(page, 'When a contact', 'does something (an event)');
    for (const event of events) await choose(page, 'Event', event);
  };
  const heldBack = async (name: string) =>
    records(await client.query('SHOW TRIGGERS')).find(({ trigger }) => trigger === name)?.held_back_by;
  await begin('Plain', 'Line');
  await start(page);
  await three('line', 'plain');
  await expectSoon(() => heldBack('Plain'), 'every 2');
  await client.query('DROP TRIGGER "Plain"');

  await begin('Repeating', 'Line');
  await showAllGuards(page);
  await guard(page, 'Leave time between').uncheck();
  await choose(page, 'Add an event', 'The same again');
  await start(page);
  await three('line', 'repeating');
  await expectSoon(() => heldBack('Repeating'), 'every 2');

  await begin('Thanks', 'Line', 'Sale');
  await start(page);
  await three('sale', 'buyer');
  await expectSoon(receiver.contacts, ['buyer', 'buyer', 'buyer', 'plain', 'repeating']);
});

test('the copy of a cancelled campaign leaves out only those who got it', async ({ page, receiver }) => {
  const first = "CREATE CAMPAIGN first FOR TRUE WITH (channel = mail, at = CASE WHEN id = 'early' THEN now() ELSE now() + 1d END)";
  const client = await createBase('safe', ...people('early', 'late'), mailChannel(receiver.url), first, 'SEND CAMPAIGN first');
  await expectSoon(() => column(client, 'COUNT DID sent'), ['1']);
  await client.query('CANCEL CAMPAIGN first');
  await page.goto('/#/campaigns/report/first?base=safe');
  await expect(region(page, 'Delivery')).toContainText('It was cancelled');
  await expect(region(page, 'Delivery')).not.toContainText(/due/i);
  await page.getByRole('link', { name: 'Duplicate' }).click();
  await choose(page, 'Add a campaign', 'first');
  await choose(page, 'Send', 'Now');
  expect(await saveAndSend(page)).toBe(1);
  await expectSoon(receiver.contacts, ['early', 'late']);
});
