// Who is mailed follows from what was declared, and from no name.
import { createBase, dropIfThere, expect, expectAccessible, screenshots } from './harness';
import {
  assign,
  button,
  expectSoon,
  field,
  figure,
  guard,
  mailChannel,
  people,
  pickFile,
  region,
  saveAndSend,
  sayNoneAgreed,
  start,
  test,
} from './mailing';
import { choose } from './reading';

test.afterEach(() => dropIfThere('BASE consent'));

const files = [
  { column: 'Accepts Email Marketing', yes: 'yes', no: 'no', shown: /^yes/ },
  { column: 'Email Marketing Consent', yes: 'SUBSCRIBED', no: 'UNSUBSCRIBED', shown: /^“SUBSCRIBED/ },
];
for (const { column, yes, no, shown } of files) {
  test(`the loader asks what “${column}” means, and only who has agreed is mailed`, async ({ page, receiver }) => {
    await createBase('consent');
    const ids = Array.from({ length: 100 }, (_, i) => `c${i}`);
    await page.goto('/#/data/load?base=consent');
    await pickFile(page, [`id,Email,${column}`, ...ids.map((id, i) => `${id},${id}@mail.example,${i < 40 ? yes : no}`)].join('\n'));
    await sayNoneAgreed(page);
    await button(page, 'Load 100 rows').click();
    await expect(button(page, 'Choose the column…')).toBeVisible();
    await screenshots(page, 'consent-question');
    await button(page, 'Choose the column…').click();
    await choose(page, 'Column with the address', 'Email');
    await choose(page, 'Column with the consent', column);
    await expect(button(page, 'Save the channel')).toBeDisabled();
    await page.getByRole('checkbox', { name: shown }).check();
    await expect(page.getByRole('dialog')).toContainText('40 of 100 contacts have agreed');
    await field(page, 'Address (URL)').fill(receiver.url);
    await field(page, 'Header value').fill('made up');
    await expectAccessible(page);
    await screenshots(page, 'channel');
    await button(page, 'Save the channel').click();
    await button(page, 'Done').click();

    await page.goto('/#/contacts/c0?base=consent');
    await button(page, 'Unsubscribe: mail').click();
    await button(page, 'Unsubscribe').click();
    await expect(region(page, 'Consent')).toContainText('Unsubscribed');
    await screenshots(page, 'refused');
    await page.goto('/#/campaigns/new?base=consent');
    await field(page, 'Name').fill('Sale');
    await choose(page, 'Segment', 'All contacts');
    await guard(page, 'Hold some').uncheck();
    await saveAndSend(page);
    await expect(figure(page, 'Handed over')).toHaveText('39');
    await expectSoon(receiver.contacts, ids.slice(1, 40).sort());
    expect(receiver.accepted[0]?.headers.authorization).toBe('made up');
  });
}

test('before consent is declared, neither a campaign nor a trigger starts', async ({ page, receiver }) => {
  await createBase('consent', ...people('a'), 'CREATE LIVE SEGMENT everybody AS TRUE');
  await page.goto('/#/campaigns/new?base=consent&segment=everybody');
  await field(page, 'Name').fill('Sale');
  await button(page, 'Save the draft').click();
  await expect(button(page, 'Review and send…')).toBeDisabled();
  await expect(page.getByText('Which column says who has agreed')).toBeVisible();

  await page.goto('/#/triggers/new?base=consent&segment=everybody');
  await field(page, 'Name').fill('Welcome');
  await field(page, 'Address (URL)').fill(receiver.url);
  await button(page, 'Review and start').click();
  await expect(page.getByRole('alert')).toHaveText('Choose the channel, which says who may be reached.');
});

test('a suppression list stops a planned campaign for shared and unknown addresses', async ({ page, receiver }) => {
  const client = await createBase(
    'consent',
    ...people('ann', 'ben'),
    mailChannel(receiver.url),
    'CREATE CAMPAIGN sale FOR TRUE WITH (channel = mail, at = now() + 1d)',
    'SEND CAMPAIGN sale',
  );
  await page.goto('/#/data/load?base=consent');
  await pickFile(page, 'Email Address,Reason\nAnn@mail.example,too many\nnew@mail.example,\n', 'Unsubscribes.csv');
  await button(page, 'Unsubscribe them all').click();
  await choose(page, 'Its rows are', 'Unsubscribes');
  await choose(page, 'Column with the date', 'It has no dates');
  await button(page, 'Unsubscribe 2 addresses…').click();
  await expectAccessible(page);
  await screenshots(page, 'suppression');
  await button(page, 'Unsubscribe').click();
  await expect(page.getByText('2 addresses unsubscribed')).toBeVisible();
  await expect(page.getByText('1 address matches no contact')).toBeVisible();
  for (const statement of [...people('new', 'ANN'), 'ALTER CAMPAIGN sale UNSET (at)']) await client.query(statement);
  await page.goto('/#/campaigns/report/sale?base=consent');
  await expect(figure(page, 'Held back')).toHaveText('1');
  await expectSoon(receiver.contacts, ['ben']);
  expect((await client.query('SELECT id FROM contacts WHERE REACHABLE BY mail')).rows).toEqual([['ben']]);
});

test('a trigger on no channel is named, and obeys refusals once it has one', async ({ page, receiver }) => {
  const client = await createBase(
    'consent',
    ...people('ann', 'ben'),
    'CREATE EVENT cart',
    `CREATE TRIGGER cart ON EVENT cart POST '${receiver.url}'`,
    mailChannel(),
    "UNSUBSCRIBE CONTACT 'ann' FROM mail",
  );
  await page.goto('/#/triggers?base=consent');
  await page.getByRole('link', { name: 'Choose a channel for cart' }).click();
  await choose(page, 'Channel', 'mail');
  await button(page, 'Review the change').click();
  await button(page, 'Save').click();
  await expect(figure(page, 'Held back')).toHaveText('0');
  for (const id of ['ann', 'ben']) await client.query(`TRACK cart FOR '${id}'`);
  await expect(region(page, 'Held back')).toContainText('Has unsubscribed');
  await expectSoon(receiver.contacts, ['ben']);
  await expect(page.getByText('On no channel')).toBeHidden();
});

test('an unsubscribe event counts without a place in the consent', async ({ page }) => {
  await createBase(
    'consent',
    ...people('ann', 'ben', 'cy'),
    "UPSERT CONTACT 'ann' SET opt_in = FALSE",
    'CREATE EVENT goodbye () WITH (role = unsubscribed)',
    "TRACK goodbye FOR 'ben'",
  );
  await page.goto('/#/home?base=consent');
  await button(page, 'Choose the column…').click();
  await choose(page, 'Column with the address', 'Email');
  await choose(page, 'Column with the consent', 'Opt in');
  await guard(page, 'yes').check();
  await button(page, 'Save the channel').click();
  await region(page, 'Who may be reached').getByRole('link', { name: '1', exact: true }).click();
  await expect(page.getByRole('table', { name: 'Members' }).locator('tbody tr')).toHaveText([/cy@/]);
  await screenshots(page, 'reachable');
});

test('labelling stored events as unsubscribes stops no mail, and offers the button that does', async ({ page }) => {
  const client = await createBase(
    'consent',
    "UPSERT CONTACT 'a' SET email = 'a@mail.example', opt_in = TRUE",
    mailChannel(),
    "TRACK farewell FOR 'a' AT '2024-01-01'",
  );
  const reachable = async () => (await client.query('COUNT REACHABLE BY mail')).rows[0]?.[0];
  await page.goto('/#/campaigns?base=consent');
  await assign(page, { Event: 'Farewell', 'It means': 'an unsubscribe' });
  const warnings = region(page, 'Warnings');
  await expect(warnings).toContainText('still reaches 1 contact');
  await expectAccessible(page);
  await screenshots(page, 'warnings');
  expect(await reachable()).toBe('1');
  await expect(warnings).not.toContainText('UNSUBSCRIBE');
  await button(warnings, 'Unsubscribe them').click();
  await expect(warnings).toContainText('Done.');
  expect(await reachable()).toBe('0');
  // It would otherwise head pages that it has nothing to do with.
  await expect(button(page, 'Dismiss')).toBeVisible();
  await page.getByRole('link', { name: 'Triggers' }).click();
  await expect(warnings).toHaveCount(0);
});

test('a welcome reaches those who confirm or get their address after they were stored', async ({ page, receiver }) => {
  const client = await createBase('consent', 'CREATE ATTRIBUTE email TEXT', 'CREATE ATTRIBUTE opt_in BOOL', mailChannel(receiver.url));
  await page.goto('/#/triggers/new?base=consent');
  await field(page, 'Name').fill('Welcome');
  await choose(page, 'When a contact', 'signs up or is new');
  await start(page);
  const signUp = (id: string) => client.query(`UPSERT CONTACT '${id}' SET email = '${id}@mail.example', opt_in = TRUE`);
  await client.query("UPSERT CONTACT 'late' SET email = 'late@mail.example'");
  await client.query("TRACK visit FOR 'visitor'");
  // Once this mail has come, the trigger has dealt with the two writes before it.
  await signUp('prompt');
  await expectSoon(receiver.contacts, ['prompt']);
  await signUp('late');
  await signUp('visitor');
  await expectSoon(() => receiver.contacts().toSorted(), ['late', 'prompt', 'visitor']);
});
