// The numbers of campaigns and triggers. Each contact counts once, in a campaign from the first mail of it that they got.
import { quoteName, quoteText, records, textOf, useRemote, type Remote, type Row } from '../../api';
import { isPausedTerm } from './replan';
import { amountsOf, anyOf, campaignValue, didAny, eventsOf, filtersOf, firstTime, hasPlans, selector, typeOf } from './roles';
import type { Assignment, Role, RoleName } from './roles';

export const reactions = ['opened', 'clicked', 'bought', 'unsubscribed'] as const satisfies RoleName[];
export type Reaction = (typeof reactions)[number];

/** The reactions for which the base has events. */
export const reactionsOf = ({ roles }: Assignment): Reaction[] => reactions.filter((name) => roles[name].length > 0);

export const withAmounts = (roles: Role[]): Role[] => roles.filter(({ amount }) => amount !== '');

/** A campaign or a trigger whose mails are counted. */
export interface Mailing {
  assignment: Assignment;
  name: string;
  /** For how long after a mail an event counts that names no campaign. */
  days: number;
  /** A trigger may mail a contact again and again, and then the days begin anew. */
  isTrigger?: boolean;
  /** The triggers of a flow, which are counted as one. */
  steps?: string[];
  /** Of a trigger: the condition for the contacts who are counted, such as those of one version. */
  among?: string;
}

/** Writes the events that some roles have for a mailing. */
export const eventsIn = ({ assignment, name, steps = [name] }: Mailing, roles: Role[]): string[] =>
  steps.flatMap((step) => eventsOf(assignment.schema, roles, step));

export type Conditions = Partial<Record<'sent' | Reaction, string>>;

/** The condition for those of the mailed who reacted. An event that names its campaign counts whenever it comes. */
export function reactionTo(mailing: Mailing, of: Reaction): string {
  const { assignment, days, isTrigger } = mailing;
  const { schema, roles } = assignment;
  const mails = eventsIn(mailing, roles.sent);
  const reacted = (role: Role) => {
    if (role.campaign) return didAny(eventsIn(mailing, [role]));
    if (!isTrigger) return `DID ${selector(schema, role)} WITHIN ${days}d AFTER ${firstTime(mails)}`;
    const later = selector(schema, role, undefined, 'time > this_mail.time');
    return anyOf(mails.map((mail) => `DID SEQUENCE (${mail} AS this_mail THEN ${later} WITHIN ${days}d)`));
  };
  return anyOf(roles[of].map(reacted));
}

/** The conditions for the contacts behind the numbers. */
export function contactsOf(mailing: Mailing): Conditions {
  const { roles } = mailing.assignment;
  if (roles.sent.length === 0) return {};
  const sent = [didAny(eventsIn(mailing, roles.sent)), ...(mailing.among ? [mailing.among] : [])].join(' AND ');
  const conditions = reactionsOf(mailing.assignment).map((of) => [of, `${sent} AND ${reactionTo(mailing, of)}`] as const);
  return { sent, ...Object.fromEntries(conditions) };
}

export function spent({ schema }: Assignment, roles: Role[], start: string, days: number): string {
  const sums = withAmounts(roles).flatMap((role) =>
    amountsOf(schema, role).map((amount, i, all) => {
      const purchases = selector(schema, role, undefined, ...all.slice(0, i).map((preferred) => `${quoteName(preferred)} IS NULL`));
      return `coalesce(sum(${purchases}.${quoteName(amount)} WITHIN ${days}d AFTER ${start}), 0)`;
    }),
  );
  return sums.join(' + ');
}

/** The first mails that one event type has. A contact who has the campaign in one of the `earlier` types counts there. */
function firstMails(assignment: Assignment, sent: Role, earlier: Role[], days: number, only: string[] | undefined): string {
  const { schema, roles } = assignment;
  const campaign = `this_mail.${quoteName(sent.campaign)}`;
  const isNumbered = (role: Role) => typeOf(schema, role.event, role.campaign) === 'INT';
  const name = isNumbered(sent) ? `concat(${campaign})` : campaign;
  const ofCampaign = (role: Role, ...more: string[]) =>
    selector(
      schema,
      role,
      isNumbered(role) === isNumbered(sent) ? campaign : isNumbered(role) ? `TRY_CAST(${campaign} AS INT)` : name,
      ...more,
    );
  const reacted = (role: Role) => `DID ${ofCampaign(role)}${role.campaign ? '' : ` WITHIN ${days}d AFTER this_mail.time`}`;
  const revenue = spent(assignment, roles.bought, 'this_mail.time', days);
  const columns = [
    `${name} AS campaign`,
    // A provider may report one mail twice at one instant, as sent and as delivered. Its revenue is then divided by that number.
    `count(${ofCampaign(sent, 'time = this_mail.time')}) AS reports`,
    'min(time) AS began',
    'count(DISTINCT contact) AS mailed',
    ...reactionsOf(assignment).map((of) => `count(DISTINCT contact) FILTER (WHERE ${anyOf(roles[of].map(reacted))}) AS ${of}`),
    ...(revenue ? [`coalesce(sum(${revenue}), 0) AS spent`] : []),
  ];
  const where = [
    ...filtersOf(schema, sent),
    only === undefined ? `${campaign} IS NOT NULL` : `${campaign} IN (${only.map((one) => campaignValue(schema, sent, one)).join(', ')})`,
    `DID NOT ${ofCampaign(sent)} BEFORE this_mail.time`,
    ...earlier.map((role) => `DID NOT ${ofCampaign(role)}`),
  ];
  return `SELECT ${columns.join(',\n    ')}\n  FROM ${quoteName(sent.event)} AS this_mail\n  WHERE ${where.join(' AND ')}\n  GROUP BY 1, 2`;
}

/** With `only` it has the rows of those campaigns alone. */
export function reportStatement(assignment: Assignment, days: number, only?: string[]): string | undefined {
  const { sent, bought } = assignment.roles;
  if (sent.length === 0) return undefined;
  const columns = [
    'campaign',
    'min(began) AS began',
    'sum(mailed) AS sent',
    ...reactionsOf(assignment).map((of) => `sum(${of}) AS ${of}`),
    ...(withAmounts(bought).length > 0
      ? ['round(sum(spent / reports), 2) AS revenue', 'round(sum(spent / reports) / sum(mailed), 2) AS revenue_per_mail']
      : []),
  ];
  const parts = sent.map((role, i) => firstMails(assignment, role, sent.slice(0, i), days, only));
  return `SELECT ${columns.join(', ')}\nFROM (\n  ${parts.join('\n  UNION ALL\n  ')}\n) AS first_mails\nGROUP BY 1 ORDER BY 2 DESC`;
}

/** One row with a campaign's columns, and `mails`. A purchase counts once, however many mails came before it. */
export function triggerStatement(mailing: Mailing): string {
  const { assignment, days } = mailing;
  const { schema, roles } = assignment;
  const mails = eventsIn(mailing, roles.sent);
  const among = mailing.among ? [mailing.among] : [];
  const sums = withAmounts(roles.bought).map((role) => {
    const amounts = amountsOf(schema, role).map((amount) => `this_sale.${quoteName(amount)}`);
    const isAfterMail = didAny(mails, `WITHIN ${days}d BEFORE this_sale.time`);
    const where = [...filtersOf(schema, role), isAfterMail, ...among.map((condition) => `contact IN (${condition})`)].join(' AND ');
    return `(SELECT coalesce(sum(coalesce(${amounts.join(', ')}, 0)), 0) FROM ${quoteName(role.event)} AS this_sale WHERE ${where})`;
  });
  const count = `coalesce(sum(${mails.map((mail) => `count(${mail})`).join(' + ')}), 0)`;
  const revenue = `(${sums.join(' + ')})`;
  const columns = [
    `${count} AS mails`,
    ...Object.entries(contactsOf(mailing)).map(([of, condition]) => `count(*) FILTER (WHERE ${condition}) AS ${of}`),
    ...(sums.length > 0 ? [`round(${revenue}, 2) AS revenue`, `round(${revenue} / ${count}, 2) AS revenue_per_mail`] : []),
  ];
  return `SELECT ${columns.join(',\n  ')}\nFROM contacts WHERE ${[didAny(mails), ...among].join(' AND ')}`;
}

function plansStatement({ schema }: Assignment, only?: string[]): string | undefined {
  if (!hasPlans(schema)) return undefined;
  const due = typeOf(schema, 'planned', 'due') === 'TIMESTAMP' ? 'coalesce(due, time)' : 'time';
  const where = only === undefined ? 'campaign IS NOT NULL' : `campaign IN (${only.map(quoteText).join(', ')})`;
  const sends = typeOf(schema, 'planned', 'via') === 'TEXT' ? `NOT (${isPausedTerm})` : 'TRUE';
  const recipients = (...more: string[]) => `count(DISTINCT contact) FILTER (WHERE ${['NOT held', ...more].join(' AND ')})`;
  const edge = (of: string) => `coalesce(${of}(${due}) FILTER (WHERE ${sends}), ${of}(${due}))`;
  const columns = [
    `${edge('min')} AS first_due`,
    `${edge('max')} AS last_due`,
    `${recipients()} AS planned`,
    `${recipients(sends)} AS unpaused`,
    `${recipients(sends, `${due} > now()`)} AS waiting`,
  ];
  return `SELECT campaign, ${columns.join(', ')} FROM planned WHERE ${where} GROUP BY 1`;
}

export interface Campaign {
  name: string;
  /** The first mail, or else when it is due. */
  began: string;
  lastDue: string;
  /** All of it is still to go out: at its time, or when it is resumed. */
  isScheduled: boolean;
  /** How many recipients are not due yet, and how many others are paused. */
  waiting: number;
  paused: number;
  /** How many are to get it, if it has a plan. */
  planned: string | undefined;
  /** Its row of the report, which is empty until a mail is recorded. */
  numbers: Row;
}

/** The campaigns that were sent or planned, the newest first. */
export function useCampaigns(assignment: Assignment, days: number, only?: string[], everyMs?: number): Remote<Campaign[]> {
  const statements = [reportStatement(assignment, days, only), plansStatement(assignment, only)];
  return useRemote(
    only?.length === 0 ? null : JSON.stringify(statements),
    async (client, signal) => {
      const [report, plans] = await Promise.all(
        statements.map(async (statement) => (statement ? client.query(statement, { signal }) : undefined)),
      );
      const [sent, planned] = [report, plans].map(
        (answer) => new Map((answer ? records(answer) : []).map((row) => [textOf(row.campaign), row])),
      );
      const names = new Set([...(sent?.keys() ?? []), ...(planned?.keys() ?? [])]);
      const campaigns = [...names].map((name) => {
        const [numbers = {}, plan] = [sent?.get(name), planned?.get(name)];
        const [all = 0, unpaused = 0, waiting = 0] = [plan?.planned, plan?.unpaused, plan?.waiting].map((cell) => Number(cell ?? 0));
        return {
          name,
          began: textOf(numbers.began ?? plan?.first_due),
          lastDue: textOf(plan?.last_due ?? numbers.began),
          isScheduled: !numbers.began && all > 0 && waiting === unpaused,
          waiting,
          paused: all - unpaused,
          planned: plan && textOf(plan.planned),
          numbers,
        };
      });
      return campaigns.sort((a, b) => Date.parse(b.began) - Date.parse(a.began));
    },
    { everyMs },
  );
}
