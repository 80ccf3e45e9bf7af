// Each action that sends or stops mail loses its connection at each of its requests. It must be done whole or not at all, and say which.
import type { Locator, Page } from '@playwright/test';
import { records, textOf, type Client } from '../src/api';
import { createBase, dropIfThere, expect, settled } from './harness';
import { button, expectSoon, field, guard, mailChannel, people, pickFile, test } from './mailing';
import { choose } from './reading';

interface Action {
  given: (url: string) => string[];
  place: string;
  /** Leads up to the last button, and returns it. */
  open: (page: Page) => Locator | Promise<Locator>;
  /** A statement and a column that tell the server's state, and that state before and after. */
  probe: [statement: string, column: string];
  states: [before: string, after: string];
  /** The state before `open`, if that changes it. */
  opensFrom?: string;
  /** What the page shows once it is done. */
  shows: string | RegExp;
  /** How many statements declare what it needs beforehand. They send nothing. */
  declarations?: number;
  /** The contacts whom it mails at once. */
  mails?: string[];
}

/** The write at which the connection goes, and whether that is lost, its answer, or only the reads behind it. */
interface Cut {
  write: number;
  loses: 'request' | 'answer' | 'reads';
}

const inDialog = (page: Page, name: string) => button(page.getByRole('dialog'), name);

const asking = (opener: string, submit: string) => async (page: Page) => {
  await button(page, opener).click();
  return inDialog(page, submit);
};

const fromMenu = (menu: string, item: string, submit: string) => async (page: Page) => {
  await button(page, menu).click();
  await page.getByRole('menuitem', { name: item }).click();
  return inDialog(page, submit);
};

const draft = "CREATE CAMPAIGN sale FOR TRUE WITH (channel = mail, at = '2099-01-01 09:00')";
const flow = 'CREATE TRIGGER welcome ON SEGMENT members ENTERED WITH (channel = mail, after = 1d) THEN AFTER 1d';

type Setting = Pick<Action, 'given' | 'place' | 'probe'>;
const ofCampaign = (...more: string[]): Setting => ({
  given: () => [draft, ...more],
  place: 'campaigns/report/sale?',
  probe: ['SHOW CAMPAIGNS', 'state'],
});
const ofFlow = (...more: string[]): Setting => ({
  given: () => [flow, ...more],
  place: 'triggers/saved/welcome?',
  probe: ['SHOW TRIGGERS', 'state'],
});
const ofReach = (place: string, ...given: string[]): Setting => ({
  given: () => given,
  place,
  probe: ['SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id', 'id'],
});
const ofFailed: Setting = {
  given: () => ['CREATE EVENT cart', 'CREATE TRIGGER welcome ON EVENT cart WITH (channel = mail)', "TRACK cart FOR 'a'"],
  place: 'triggers/saved/welcome?',
  probe: ['SHOW TRIGGERS', 'parked'],
};
const sent = 'SEND CAMPAIGN sale';

const actions: Record<string, Action> = {
  'sending a campaign': {
    ...ofCampaign('ALTER CAMPAIGN sale UNSET (at)'),
    open: asking('Review and send…', 'Send to 2 contacts'),
    states: ['draft', 'done'],
    shows: 'Done',
    mails: ['a', 'b'],
  },
  'pausing a campaign': {
    ...ofCampaign(sent),
    open: asking('Pause…', 'Pause the campaign'),
    states: ['scheduled', 'paused'],
    shows: 'Paused',
  },
  'resuming a campaign': {
    ...ofCampaign(sent, 'PAUSE CAMPAIGN sale'),
    open: asking('Resume…', 'Resume the campaign'),
    states: ['paused', 'scheduled'],
    shows: 'Scheduled',
  },
  'cancelling a campaign': {
    ...ofCampaign(sent),
    open: asking('Cancel the campaign…', 'Cancel the campaign'),
    states: ['scheduled', 'cancelled'],
    shows: 'Cancelled',
  },
  'moving a campaign': {
    ...ofCampaign(sent),
    open: async (page) => {
      await button(page, 'Change the time…').click();
      await page.getByLabel('Day and time').fill('2099-02-02T10:00');
      return inDialog(page, 'Change the time');
    },
    probe: ['SHOW CAMPAIGNS', 'at'],
    states: ["'2099-01-01 09:00'", "'2099-02-02 10:00'"],
    shows: /^Due 2099-02-02 10:00/,
  },
  'starting a flow': {
    given: () => [],
    place: 'triggers/new?segment=members&',
    open: async (page) => {
      await field(page, 'Name').fill('welcome');
      await button(page, 'Add a step').click();
      return asking('Review and start', 'Start the trigger')(page);
    },
    probe: ['SHOW TRIGGERS', 'steps'],
    states: ['', 'THEN AFTER 1d'],
    declarations: 1,
    shows: 'Active',
  },
  'starting a trigger after its test': {
    given: () => [],
    place: 'triggers/new?segment=members&',
    open: async (page) => {
      await field(page, 'Name').fill('welcome');
      await button(page, 'Review and start').click();
      await guard(page, 'send a test before').check();
      await inDialog(page, 'Save and test').click();
      await expect(inDialog(page, 'Send the test')).toBeEnabled();
      return inDialog(page, 'Start the trigger');
    },
    probe: ['SHOW TRIGGERS', 'state'],
    states: ['paused', 'active'],
    opensFrom: '',
    shows: 'Active',
  },
  'duplicating a flow': {
    ...ofFlow(),
    place: 'triggers/saved/welcome/duplicate?',
    open: asking('Review and start', 'Start the trigger'),
    probe: ['SHOW TRIGGERS', 'steps'],
    states: ['THEN AFTER 1d', 'THEN AFTER 1d,THEN AFTER 1d'],
    shows: 'Active',
  },
  'changing a flow': {
    ...ofFlow(),
    place: 'triggers/saved/welcome/edit?',
    open: async (page) => {
      await field(page, 'Wait before step 2').fill('3');
      return asking('Review the change', 'Save')(page);
    },
    probe: ['SHOW TRIGGERS', 'steps'],
    states: ['THEN AFTER 1d', 'THEN AFTER 3d'],
    shows: '3 days',
  },
  'pausing a flow': { ...ofFlow(), open: (page) => button(page, 'Pause'), states: ['active', 'paused'], shows: 'Paused' },
  'resuming a flow': {
    ...ofFlow('PAUSE TRIGGER welcome'),
    open: async (page) => {
      await button(page, 'Resume…').click();
      await choose(page, 'Go on', 'From now on');
      return inDialog(page, 'Resume');
    },
    states: ['paused', 'active'],
    shows: 'Active',
  },
  'sending to all members': {
    ...ofFlow(),
    open: fromMenu('More', 'Send to all current members', 'Send'),
    probe: ['SHOW TRIGGERS', 'waiting'],
    states: ['0', '2'],
    shows: 'a@mail.example',
  },
  'deleting a flow': {
    ...ofFlow(),
    open: fromMenu('More', 'Delete', 'Delete'),
    states: ['active', ''],
    shows: 'There are no triggers yet',
  },
  'trying failed messages again': {
    ...ofFailed,
    open: (page) => button(page, 'Try them again'),
    states: ['1', '0'],
    shows: 'Active',
    mails: ['a'],
  },
  'giving failed messages up': { ...ofFailed, open: asking('Give them up…', 'Give up'), states: ['1', '0'], shows: 'Active' },
  'unsubscribing a contact': {
    ...ofReach('contacts/a?'),
    open: asking('Unsubscribe: mail', 'Unsubscribe'),
    states: ['a,b', 'b'],
    shows: 'Unsubscribed',
  },
  'subscribing a contact': {
    ...ofReach('contacts/a?', "UNSUBSCRIBE CONTACT 'a' FROM mail"),
    open: asking('Subscribe: mail', 'Subscribe'),
    states: ['b', 'a,b'],
    shows: 'Reachable',
  },
  'unsubscribing a segment': {
    ...ofReach('segments/saved/members?'),
    open: fromMenu('All members', 'Unsubscribe them', 'Unsubscribe'),
    states: ['a,b', ''],
    shows: 'members',
  },
  'suppressing a list': {
    ...ofReach('data/load?rows=unsubscribed&'),
    open: async (page) => {
      await pickFile(page, 'A@mail.example\nb@mail.example\n');
      await choose(page, 'Its rows are', 'Unsubscribes');
      return asking('Unsubscribe 2 addresses…', 'Unsubscribe')(page);
    },
    states: ['a,b', ''],
    shows: '2 addresses unsubscribed, except any that subscribed after their date.',
  },
  'merging a duplicate who said no': {
    ...ofReach('contacts/a?merge=b&', "UPSERT CONTACT 'b' SET opt_in = FALSE"),
    open: (page) => inDialog(page, 'Merge'),
    probe: ['SELECT id FROM contacts WHERE NOT REACHABLE BY mail ORDER BY id', 'id'],
    states: ['b', 'a'],
    shows: 'Unsubscribed',
  },
  'adding a channel': {
    given: () => [],
    place: 'campaigns?',
    open: async (page) => {
      await button(page, 'Add a channel…').click();
      await field(page, 'Name of the channel').fill('news');
      await choose(page, 'Column with the address', 'Email');
      await choose(page, 'Column with the consent', 'None: it is service mail');
      return inDialog(page, 'Save the channel');
    },
    probe: ['SHOW CHANNELS', 'channel'],
    states: ['mail', 'mail,news'],
    shows: 'news',
  },
  'saying that everybody has agreed': {
    ...ofReach('campaigns?', "UPSERT CONTACT 'c' SET email = 'c@mail.example'"),
    open: async (page) => {
      await button(page, 'Change mail').click();
      await choose(page, 'Column with the consent', 'None: everybody here has agreed');
      return inDialog(page, 'Save the channel');
    },
    declarations: 2,
    states: ['a,b', 'a,b,c'],
    shows: '3',
  },
  'changing the consent': {
    ...ofReach('campaigns?', "UPSERT CONTACT 'b' SET opt_in = FALSE"),
    open: async (page) => {
      await button(page, 'Change mail').click();
      await choose(page, 'Column with the consent', 'None: it is service mail');
      return inDialog(page, 'Save the channel');
    },
    states: ['a', 'a,b'],
    shows: 'All contacts.',
  },
};

const isWrite = (body: string) =>
  /^\{"statement":"(?!SHOW|SELECT|COUNT|REPORT|EXPLAIN|DESCRIBE|WATCH)/.test(body) && !body.includes('dry_run');

/** The page's connection, which goes down at `cut` and stays so until `isDown` is reset. */
async function wireOf(page: Page) {
  const wire = { cut: undefined as Cut | undefined, writes: 0, isDown: false };
  await page.route('**/v1/**', async (route) => {
    if (wire.isDown) return route.abort();
    if (!route.request().url().includes('/v1/query') || !isWrite(route.request().postData() ?? '')) return route.continue();
    const { cut } = wire;
    wire.writes++;
    if (wire.writes !== cut?.write) return route.continue();
    const response = cut.loses === 'request' ? undefined : await route.fetch();
    wire.isDown = true;
    return cut.loses === 'reads' ? route.fulfill({ response }) : route.abort();
  });
  return wire;
}

const stateOf = async (client: Client, { probe: [statement, column] }: Action) =>
  records(await client.query(statement))
    .map((row) => textOf(row[column]))
    .join();

test.afterEach(() => dropIfThere('BASE cuts'));

for (const [name, action] of Object.entries(actions)) {
  test(`${name} is done whole or not at all, and the page says which`, async ({ page, receiver }) => {
    const wire = await wireOf(page);
    const [before, after] = action.states;
    const writes = Array.from({ length: (action.declarations ?? 0) + 1 }, (_, i) => i + 1);
    const cuts: Cut[] = [
      ...writes.flatMap((write) => (['request', 'answer'] as const).map((loses) => ({ write, loses }))),
      { write: writes.length, loses: 'reads' },
    ];
    for (const cut of cuts) {
      await test.step(`write ${cut.write} loses its ${cut.loses}`, async () => {
        await page.goto('about:blank');
        Object.assign(receiver, { status: 422, accepted: [] });
        const client = await createBase(
          'cuts',
          ...people('a', 'b'),
          mailChannel(receiver.url),
          'CREATE LIVE SEGMENT members AS opt_in',
          ...action.given(receiver.url),
        );
        await expectSoon(() => stateOf(client, action), action.opensFrom ?? before);
        receiver.status = 200;
        wire.cut = undefined;
        await page.goto(`/#/${action.place}base=cuts`);
        const submit = await action.open(page);
        Object.assign(wire, { cut, writes: 0 });
        await submit.click();
        const unsettled = page.getByText('not known yet whether this was done');
        await expect(
          cut.loses === 'reads' ? page.getByText('cannot be reached').or(page.getByText('addresses unsubscribed')).first() : unsettled,
        ).toBeVisible();
        const hasArrived = cut.write === writes.length && cut.loses !== 'request';
        await expect.poll(() => stateOf(client, action)).toBe(hasArrived ? after : before);

        wire.isDown = false;
        await expect(unsettled).toBeHidden();
        const notDone = page.getByText('this has not been done');
        await expect.poll(async () => (await notDone.isVisible()) || (await submit.isHidden())).toBe(true);
        if (await notDone.isVisible()) {
          expect(await stateOf(client, action)).toBe(before);
          await settled(page);
          await submit.click();
        }
        await expect(page.getByRole('dialog')).toHaveCount(0);
        await expect.poll(() => stateOf(client, action)).toBe(after);
        await expectSoon(receiver.contacts, action.mails ?? []);
        if (cut.loses === 'reads') expect(wire.writes).toBe(writes.length);
        else await expect(page.getByText(action.shows, { exact: true }).first()).toBeVisible();
      });
    }
  });
}

test('each of these actions changes nothing if the server refuses its last statement', { tag: '@slow' }, async ({ page, receiver }) => {
  let writesUntilRefusal = Infinity;
  await page.route('**/v1/query*', (route) => {
    const body = route.request().postData() ?? '';
    if (isWrite(body)) writesUntilRefusal--;
    const isRefused = isWrite(body) && writesUntilRefusal === 0;
    return route.continue(isRefused ? { postData: JSON.stringify({ statement: 'COUNT refused_on_purpose', base: 'cuts' }) } : {});
  });
  for (const [name, action] of Object.entries(actions)) {
    await test.step(name, async () => {
      await page.goto('about:blank');
      Object.assign(receiver, { status: 422, accepted: [] });
      const given = [mailChannel(receiver.url), 'CREATE LIVE SEGMENT members AS opt_in', ...action.given(receiver.url)];
      const client = await createBase('cuts', ...people('a', 'b'), ...given);
      await expectSoon(() => stateOf(client, action), action.opensFrom ?? action.states[0]);
      await page.goto(`/#/${action.place}base=cuts`);
      const submit = await action.open(page);
      const definitions = async () => (await client.query('SHOW DEFINITIONS')).rows;
      const before = await definitions();
      writesUntilRefusal = (action.declarations ?? 0) + 1;
      await submit.click();
      await expect(page.getByText('refused_on_purpose')).toBeVisible();
      expect(await stateOf(client, action)).toBe(action.states[0]);
      expect(await definitions()).toEqual(before);
    });
  }
});

// The server keeps no record of a test, so nothing can settle its lost answer.
test('a test mail that is cut off is not repeated, and the page says who knows of it', async ({ page, receiver }) => {
  const wire = await wireOf(page);
  await createBase('cuts', ...people('a'), mailChannel(receiver.url), 'CREATE LIVE SEGMENT members AS opt_in', flow);
  for (const loses of ['request', 'answer'] as const) {
    await page.goto('about:blank');
    receiver.accepted = [];
    Object.assign(wire, { cut: { write: 1, loses }, writes: 0 });
    await page.goto('/#/triggers/saved/welcome?base=cuts');
    const submit = await asking('Send a test…', 'Send the test')(page);
    await submit.click();
    await expect(page.getByText('Only your receiver knows whether it has arrived')).toBeVisible();
    wire.isDown = false;
    await submit.click();
    await expect(page.getByText('The receiver accepted it')).toBeVisible();
    expect(receiver.accepted).toHaveLength(loses === 'answer' ? 2 : 1);
  }
});
