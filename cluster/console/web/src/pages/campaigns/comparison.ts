// The mailed and the held-out contacts of a campaign, each counted from their own start.
import { numberOf, quoteText, records, type Client } from '../../api';
import { isPausedTerm } from './replan';
import { eventsIn, spent, type Mailing } from './report';
import { didAny, eventsOf, firstTime, hasPlans, selector, typeOf, type Role } from './roles';
import type { Counts } from './verdict';

/** So many days before the start show whether the groups were alike. */
const daysBefore = 30;

interface Group {
  condition: string;
  /** The instant at which a contact got the mail, or would have got it. */
  start: string;
}

interface Design {
  mailed: Group;
  held: Group;
  /** By how many seconds the waits between plan and mail differ, without the fastest and the slowest tenth. */
  spread: number;
  /** Held-out contacts who got the mail all the same. */
  leaked: number;
  /** The groups have all members of a segment, and not only those who have entered. */
  hasAllMembers?: boolean;
}

export interface Arm extends Counts {
  /** The conditions for those who are counted, and for those of them who reached the goal. */
  who: string;
  whoReached: string;
  revenue: number | null;
}

export interface Comparison extends Pick<Design, 'spread' | 'leaked' | 'hasAllMembers'> {
  mailed: Arm;
  held: Arm;
  statement: string;
}

/** The hold-out of a trigger, which the contact's id decides. */
export interface Draw {
  /** The instant at which a contact was first due to get a mail, or null. */
  start: string;
  isHeld: string;
  /** The instant since which it is drawn. */
  since: string;
  /** If all contacts start at `since`, and count until now: the start that includes those who were members then. */
  startOfMembers?: string;
  /** The triggers of other flows that have sent with the same hold-out. */
  rivals?: string[];
}

export interface Question extends Mailing {
  goal: Role[];
  draw?: Draw;
}

const mailsOf = (mailing: Mailing): string[] => eventsIn(mailing, mailing.assignment.roles.sent);

/** The groups stay as they were drawn, whoever then got no mail: the hold-out has such contacts too, and nobody knows which. */
async function designOfPlan(client: Client, mailing: Mailing, signal: AbortSignal): Promise<Design | undefined> {
  const { assignment, name } = mailing;
  if (mailing.isTrigger || !hasPlans(assignment.schema)) return undefined;
  const sends = typeOf(assignment.schema, 'planned', 'via') === 'TEXT' ? ` AND NOT (${isPausedTerm})` : '';
  const plan = `planned[campaign = ${quoteText(name)}${sends}]`;
  const mails = mailsOf(mailing);
  const hasDue = typeOf(assignment.schema, 'planned', 'due') === 'TIMESTAMP';
  const due = hasDue ? `coalesce(first(${plan}).due, first(${plan}).time)` : `first(${plan}).time`;
  const isHeld = `first(${plan}).held`;
  const wait = (aggregate: string) => `${aggregate}(epoch(${firstTime(mails)}) - epoch(${due})) FILTER (WHERE NOT ${isHeld})`;
  const columns = [
    `count(*) FILTER (WHERE ${isHeld}) AS held_out`,
    ...(mails.length > 0
      ? [
          `count(*) FILTER (WHERE ${isHeld} AND ${didAny(mails)}) AS leaked`,
          `${wait('median')} AS usual, ${wait('p10')} AS fast, ${wait('p90')} AS slow`,
        ]
      : []),
  ];
  const row = records(await client.query(`SELECT ${columns.join(', ')} FROM contacts WHERE DID ${plan}`, { signal }))[0] ?? {};
  const number = (column: string) => numberOf(row[column]) ?? 0;
  if (number('held_out') === 0) return undefined;
  const usualMs = Math.round(number('usual') * 1000);
  const wouldHave = usualMs === 0 ? due : `(${due} ${usualMs < 0 ? '-' : '+'} ${Math.abs(usualMs)}ms)`;
  return {
    mailed: { condition: `DID ${plan} AND NOT ${isHeld}`, start: mails.length > 0 ? `coalesce(${firstTime(mails)}, ${wouldHave})` : due },
    held: { condition: `DID ${plan} AND ${isHeld}`, start: wouldHave },
    spread: number('slow') - number('fast'),
    leaked: number('leaked'),
  };
}

/** A contact with both events is in neither group. */
async function designOfEvents(client: Client, mailing: Mailing, signal: AbortSignal): Promise<Design | undefined> {
  const { schema, roles } = mailing.assignment;
  const [mails, held] = [mailsOf(mailing), eventsOf(schema, roles.held, mailing.name)];
  if (held.length === 0 || mails.length === 0) return undefined;
  const statement = `SELECT count(*), count(*) FILTER (WHERE ${didAny(mails)}) FROM contacts WHERE ${didAny(held)}`;
  const [all = 0, leaked = 0] = ((await client.query(statement, { signal })).rows[0] ?? []).map((cell) => numberOf(cell) ?? 0);
  if (all === leaked) return undefined;
  return {
    mailed: { condition: `${didAny(mails)} AND NOT (${didAny(held)})`, start: firstTime(mails) },
    held: { condition: `${didAny(held)} AND NOT (${didAny(mails)})`, start: firstTime(held) },
    spread: 0,
    leaked,
  };
}

/** Both groups count from the same kind of moment, whether or not a mail then went out. */
async function designOfDraw(client: Client, mailing: Mailing, draw: Draw, signal: AbortSignal): Promise<Design> {
  const { isHeld, since, startOfMembers } = draw;
  const counts = `count(*) FILTER (WHERE ${isHeld}), count(*) FILTER (WHERE ${draw.start} IS NULL)`;
  const wasMailed = didAny(mailsOf(mailing), `SINCE ${quoteText(since)}`);
  const { rows } = await client.query(`SELECT ${counts} FROM contacts WHERE ${wasMailed}`, { signal });
  const [leaked = 0, withoutStart = 0] = (rows[0] ?? []).map((cell) => numberOf(cell) ?? 0);
  // A mail to those who were members already can make them leave and enter again, which would put them into one group alone.
  const hasAllMembers = startOfMembers !== undefined && withoutStart > 0;
  const start = hasAllMembers ? startOfMembers : draw.start;
  const group = (condition: string): Group => ({ condition: `${condition} AND ${start} >= ${quoteText(since)}`, start });
  return { mailed: group(`NOT (${isHeld})`), held: group(isHeld), spread: 0, leaked, hasAllMembers };
}

async function countArm(client: Client, question: Question, { condition, start }: Group, signal: AbortSignal) {
  const { assignment, goal, days } = question;
  const goals = goal.map((role) => selector(assignment.schema, role));
  const [who, reached] = [`${condition} AND ${start} <= now()`, didAny(goals, `WITHIN ${days}d AFTER ${start}`)];
  const revenue = spent(assignment, goal, start, days);
  const columns = [
    'count(*) AS contacts',
    `count(*) FILTER (WHERE ${didAny(mailsOf(question))}) AS sent`,
    `count(*) FILTER (WHERE ${reached}) AS reached`,
    `count(*) FILTER (WHERE ${didAny(goals, `WITHIN ${daysBefore}d BEFORE ${start}`)}) AS reached_before`,
    `count(*) FILTER (WHERE ${start} > now() - ${days}d) AS running`,
    `avg(epoch(${start})) AS mean_start`,
    `stderr(epoch(${start})) AS start_error`,
    `avg(least(epoch(now()) - epoch(${start}), epoch(${days}d))) AS mean_seconds`,
    ...(revenue ? [`coalesce(sum(${revenue}), 0) AS revenue`] : []),
  ];
  const statement = `SELECT ${columns.join(',\n  ')}\nFROM contacts WHERE ${who}`;
  const row = records(await client.query(statement, { signal }))[0] ?? {};
  const number = (column: string) => numberOf(row[column]) ?? 0;
  const arm: Arm = {
    who,
    whoReached: `${who} AND ${reached}`,
    contacts: number('contacts'),
    sent: number('sent'),
    reached: number('reached'),
    reachedBefore: number('reached_before'),
    running: number('running'),
    meanStart: number('mean_start'),
    startError: number('start_error'),
    meanSeconds: number('mean_seconds'),
    revenue: numberOf(row.revenue),
  };
  return { arm, statement };
}

/** Null if there is no hold-out. */
export async function compare(client: Client, question: Question, signal: AbortSignal): Promise<Comparison | null> {
  const design = question.draw
    ? await designOfDraw(client, question, question.draw, signal)
    : ((await designOfPlan(client, question, signal)) ?? (await designOfEvents(client, question, signal)));
  if (!design) return null;
  const [mailed, held] = await Promise.all([
    countArm(client, question, design.mailed, signal),
    countArm(client, question, design.held, signal),
  ]);
  return { ...design, mailed: mailed.arm, held: held.arm, statement: `${mailed.statement};\n\n${held.statement}` };
}
