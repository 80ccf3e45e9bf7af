// Changes of one campaign that meet each other, or are cut off.
import { Client } from '../src/api/client';
import { barChanges, readStanding, replan, type Change } from '../src/pages/campaigns/replan';
import { createBase, dropIfThere, expect, test } from './harness';

test.afterEach(() => dropIfThere('BASE replan'));

const people = ['a', 'b', 'c'];
const moveTo = (day: number): Change => ({ kind: 'move', due: `'2090-01-0${day}'` });
const resumeOn = (day: number): Change => ({ kind: 'resume', due: `'2090-01-0${day}'` });

const createPlans = () =>
  createBase(
    'replan',
    ...people.map((id) => `UPSERT CONTACT '${id}' SET n = 1`),
    'CREATE EVENT planned (campaign TEXT, held BOOL, due TIMESTAMP, via TEXT) ID event_id',
  );

async function plan(client: Client, name: string) {
  await client.query(
    `TRACK planned FOR contacts WHERE TRUE ID '${name}' (campaign = '${name}', held = FALSE, due = now() + 1d, via = 'mails')`,
  );
  return { target: { names: [name], trigger: 'mails' }, seen: await readStanding(client, [name]) };
}

/** A client that does something else before its nth request. */
function interrupted(client: Client, nth: number, meanwhile: () => Promise<unknown>): Client {
  let requests = 0;
  return new Client(async (path, init) => {
    if (++requests === nth) await meanwhile();
    return client.send(path, init);
  }, client.base);
}

const succeeds = (work: Promise<unknown>) =>
  work.then(
    () => true,
    () => false,
  );

/** The contact, the day and the trigger of each event of a campaign, whatever its name has become. */
async function plansOf(client: Client, name: string): Promise<string[]> {
  const { rows } = await client.query(`SELECT contact, day(due), via FROM planned WHERE campaign STARTS WITH '${name}' ORDER BY 1, 3`);
  return rows.map((row) => row.join(' '));
}

const onDay = (day: number) => people.map((id) => `${id} ${day} mails`);

/** A move reads, copies, deletes, and does all three again. */
const requestsOfMove = [1, 2, 3, 4, 5, 6];

test('of two who change a campaign at once one succeeds, and everybody keeps one plan', async () => {
  const client = await createPlans();
  for (const nth of requestsOfMove) {
    const { target, seen } = await plan(client, `n${nth}`);
    let second = false;
    const slow = interrupted(client, nth, async () => (second = await succeeds(replan(client, target, seen, moveTo(2), false))));
    const first = await succeeds(replan(slow, target, seen, moveTo(1), false));
    expect(first).toBe(!second);
    expect(await plansOf(client, `n${nth}`)).toEqual(onDay(first ? 1 : 2));
  }
  const { target, seen } = await plan(client, 'race');
  const days = [1, 2, 3, 4];
  const outcomes = await Promise.all(days.map((day) => succeeds(replan(client, target, seen, moveTo(day), false))));
  const winners = days.filter((_, i) => outcomes[i]);
  expect(winners).toHaveLength(1);
  expect(await plansOf(client, 'race')).toEqual(onDay(winners[0] ?? 0));
});

test('a change that is cut off, overtaken or cancelled anywhere plans nobody twice', { tag: '@slow' }, async () => {
  const client = await createPlans();
  const changeAsItStands = async (name: string, day: number, insists = false) => {
    const standing = await readStanding(client, [name]);
    const change = standing.pauses.length > 0 ? resumeOn(day) : moveTo(day);
    await replan(client, { names: [name], trigger: 'mails' }, standing, change, insists);
  };
  const sending = async (name: string) => (await plansOf(client, name)).filter((row) => !row.includes('paused')).map((row) => row[0]);
  for (const nth of requestsOfMove) {
    const cut = await plan(client, `cut${nth}`);
    const failing = interrupted(client, nth, () => Promise.reject(new Error('cut off')));
    expect(await succeeds(replan(failing, cut.target, cut.seen, moveTo(1), false))).toBe(false);
    expect([[], people]).toContainEqual(await sending(`cut${nth}`));
    await changeAsItStands(`cut${nth}`, 2);
    expect(await plansOf(client, `cut${nth}`)).toEqual(onDay(2));

    const over = await plan(client, `over${nth}`);
    const slow = interrupted(client, nth, () => changeAsItStands(`over${nth}`, 2, true));
    await succeeds(replan(slow, over.target, over.seen, moveTo(1), true));
    expect(await sending(`over${nth}`)).toEqual(people);

    const gone = await plan(client, `gone${nth}`);
    // The move goes on between the two steps of the cancellation.
    const barred = interrupted(client, nth, () => barChanges(client, [`gone${nth}`]));
    expect(await succeeds(replan(barred, gone.target, gone.seen, moveTo(1), false))).toBe(nth === 6);
  }
});
