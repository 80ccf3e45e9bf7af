// What the base has declared about its event types.
import { records, storedOf, textOf, useRemote, type Remote, type Schema } from '../api';

/** A row of SHOW EVENT ROLES. Texts are empty where it has null. */
export interface EventRole {
  event: string;
  role: string;
  isPassive: boolean;
  /** What stands behind DID, and the inside of its brackets. */
  selector: string;
  filter: string;
  campaignBy: string;
  amountBy: string;
}

export function useRoles(): Remote<EventRole[]> {
  return useRemote('event roles', async (client, signal) =>
    records(await client.query('SHOW EVENT ROLES', { signal })).map((row) => ({
      event: textOf(row.event),
      role: textOf(row.role),
      isPassive: row.passive === true,
      selector: textOf(row.selector),
      filter: textOf(row.filter),
      campaignBy: textOf(row.campaign_by),
      amountBy: textOf(row.amount_by),
    })),
  );
}

export const withRole = (all: EventRole[] = [], ...wanted: string[]): EventRole[] => all.filter(({ role }) => wanted.includes(role));

export const ownDoings = (all: EventRole[]): EventRole[] => all.filter(({ isPassive }) => !isPassive);

/** The event types of which neither a user nor a preset has said what they are. The role none says it too, and shows as no role. */
export function unexplained(all: EventRole[], schema: Schema): string[] {
  const isDeclared = (event: string) => storedOf(schema).Events?.some(({ Name, Meaning }) => Name === event && Meaning?.Role);
  return all.flatMap(({ event, role, isPassive }) => (role || isPassive || isDeclared(event) ? [] : event));
}

export function propertiesOf(schema: Schema | undefined, event: string): { name: string; type: string }[] {
  return schema?.event_types.find(({ name }) => name === event)?.properties ?? [];
}

export const typeOf = (schema: Schema | undefined, event: string, property: string): string | undefined =>
  propertiesOf(schema, event).find(({ name }) => name === property)?.type;
