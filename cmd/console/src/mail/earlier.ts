// Earlier consoles stored a campaign as events `planned`, which a trigger sends when they are due. A paused plan is a copy whose `via`
// has a prefix, so that it names no trigger.
import { quoteText, records, textOf, useAccess, useRemote, useSchema, type Client, type Remote } from '../api';
import { typeOf } from './roles';
import { loadTriggers, type Stored } from './triggers';

const pausedMark = 'paused: ';
const isPaused = `coalesce(via, '') LIKE '${pausedMark}%'`;

export interface EarlierCampaign {
  name: string;
  /** Empty for a list that is exported. */
  trigger: string;
  state: 'scheduled' | 'sending' | 'paused' | 'done' | 'lost';
  recipients: number;
  /** How many of them have only a paused plan. */
  paused: number;
  lastDue: string;
}

/** The plans tell what is meant to go out, and only the trigger's queue whether it still can. */
function stateOf(isAhead: boolean, trigger: Stored | undefined): EarlierCampaign['state'] {
  if (trigger?.state === 'paused' && (isAhead || trigger.waiting)) return 'paused';
  if (isAhead) return !trigger || trigger.waiting === 0 ? 'lost' : 'scheduled';
  return trigger?.failed || trigger?.waitingFor.some(([reason]) => reason !== 'after' || trigger.definition.options.after)
    ? 'sending'
    : 'done';
}

export async function loadEarlier(client: Client, seesTriggers: boolean, signal?: AbortSignal): Promise<EarlierCampaign[]> {
  const columns = [
    'max(via) AS through',
    'max(due) AS last_due',
    'count(DISTINCT contact) AS recipients',
    `count(DISTINCT contact) FILTER (WHERE NOT (${isPaused})) AS unpaused`,
  ];
  const plans = await client.query(`SELECT campaign, ${columns.join(', ')} FROM planned WHERE NOT held AND campaign != '' GROUP BY 1`, {
    signal,
  });
  const triggers = seesTriggers ? await loadTriggers(client, signal) : undefined;
  return records(plans).map((row) => {
    const trigger = textOf(row.through).replace(new RegExp(`^${pausedMark}`), '');
    const [recipients, lastDue] = [Number(row.recipients), textOf(row.last_due)];
    const paused = recipients - Number(row.unpaused);
    const isAhead = Date.parse(lastDue) > plans.clock;
    const byPlan = isAhead ? 'scheduled' : 'done';
    const state =
      trigger && triggers
        ? stateOf(
            isAhead,
            triggers.find(({ definition }) => definition.name === trigger),
          )
        : byPlan;
    return { name: textOf(row.campaign), trigger, state: paused > 0 ? 'paused' : state, recipients, paused, lastDue };
  });
}

export function useEarlier(everyMs?: number): Remote<EarlierCampaign[]> {
  const [schema, seesTriggers] = [useSchema().data, useAccess().can('export')];
  const hasPlans = ['campaign', 'held', 'due', 'via'].every((property) => typeOf(schema, 'planned', property));
  return useRemote(
    schema ? String(hasPlans) : null,
    async (client, signal) => (hasPlans ? loadEarlier(client, seesTriggers, signal) : []),
    { everyMs },
  );
}

/** Deletes each plan that could still send. `wasSent` is the condition for those who have had the mail, whose plans the report needs. */
export function cancelling({ name }: EarlierCampaign, wasSent: string): string {
  return `DELETE FROM planned WHERE campaign = ${quoteText(name)} AND (due > now() OR ${isPaused} OR (NOT held AND contact IN (NOT (${wasSent}))))`;
}

/** Gives a plan that sends to each contact who has only a paused one. Its ID keeps anybody from getting two. */
export function resuming({ name, trigger }: EarlierCampaign): string {
  const own = `campaign = ${quoteText(name)}`;
  const copy = `planned[${own} AND ${isPaused}]`;
  const values = `${own}, held = last(${copy}).held, due = greatest(last(${copy}).due, now()), via = ${quoteText(trigger)}`;
  return `TRACK planned FOR contacts WHERE DID ${copy} AND DID NOT planned[${own} AND NOT (${isPaused})]\nID ${quoteText(`${name} resumed`)} (${values})`;
}
