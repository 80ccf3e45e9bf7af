// What earlier loads may have left wrong: a channel that needs no consent, addresses that are not where a channel reads them, and two
// contacts for one address.
import { numberOf, quoteName, useAccess, useRemote, type Remote, type Schema } from '../../../../api';
import { countEach } from '../../../../builder/counting';
import type { Channel } from '../../../../mail/channels';
import { unexplained } from '../../../../mail/consent';
import { emailAttribute, isEmail, lacksOwnId, loadAddressing, storedTexts } from '../address';
import { isOwnEmailName } from '../guess';
import { isByAddress, type Plan } from '../plan';
import { useMayFindBy } from '../usePreview';

export interface Faults {
  channels: Channel[];
  /** The channels that need no consent, and are not known to be for service mail. */
  unguarded: Channel[];
  /** The attribute for e-mail addresses, which the base may lack. */
  address: string;
  /** The contacts who lack that address, and have one elsewhere. */
  misplaced: { count: number; where: string; value: string };
  /** The addresses at which contacts can be merged. */
  doubled: number;
}

/**
 * Selects, for each address that several contacts have, one to keep and one to merge into it. Two contacts with ids of their own may be
 * two people, so such addresses are left alone.
 */
export function pairsStatement(address: string): string {
  const folded = `lower(trim(${quoteName(address)}))`;
  return [
    `SELECT ${folded} AS address, coalesce(max(id) FILTER (WHERE NOT ${lacksOwnId}), max(id)) AS kept, min(id) FILTER (WHERE ${lacksOwnId}) AS merged`,
    `FROM contacts WHERE ${isEmail(quoteName(address))}`,
    `GROUP BY 1 HAVING count(*) > 1 AND count(*) FILTER (WHERE NOT ${lacksOwnId}) <= 1`,
  ].join('\n');
}

export function useFaults(schema: Schema): Remote<Faults> {
  const [mayFindBy, mayRead] = [useMayFindBy(), useAccess().can('read')];
  return useRemote(mayRead ? JSON.stringify(schema.attributes) : null, async (client, signal) => {
    const addressing = await loadAddressing(client, schema, mayFindBy, signal);
    const { channels } = addressing;
    const address = emailAttribute(addressing, schema);
    const stored = schema.attributes.find(({ name }) => name === address);
    const isElsewhere = (name: string) => name !== address && isOwnEmailName(name) && channels.every((one) => one.address !== name);
    const others = storedTexts(schema).filter((attribute) => isElsewhere(attribute.name) && mayFindBy(attribute));
    const places = [...others.map(({ name }) => quoteName(name)), 'id'];
    const value = `CASE ${places.map((place) => `WHEN ${isEmail(place)} THEN trim(${place})`).join(' ')} END`;
    const where = `${stored ? `${quoteName(address)} IS NULL AND ` : ''}(${places.map(isEmail).join(' OR ')})`;
    const maySee = !stored || mayFindBy(stored);
    const [count, withoutId] = maySee ? await countEach(client, [where, lacksOwnId], signal) : [];
    const pairs =
      stored && withoutId ? await client.query(`SELECT count(*) FROM (${pairsStatement(address)}) AS pairs`, { signal }) : undefined;
    return {
      channels,
      unguarded: unexplained(client.base, channels),
      address,
      misplaced: { count: addressing.areIdsMailed ? 0 : (count ?? 0), where, value },
      doubled: numberOf(pairs?.rows[0]?.[0] ?? null) ?? 0,
    };
  });
}

/** Says whether a load would add to a fault: its people would be mailed unasked, or be made a second time. */
export function harms({ unguarded, misplaced }: Faults, plan: Plan): boolean {
  const isMailed = plan.event === null && unguarded.some(({ address }) => address === plan.address?.attribute);
  return isMailed || (isByAddress(plan) && plan.address?.kind === 'email' && misplaced.count > 0);
}

/** What the dialog of a repair is given. */
export interface Repairing {
  faults: Faults;
  schema: Schema;
  onClose: () => void;
}
