// A shop has to write the column that a channel reads as consent. The server says whether it does, and what its list lacks.
import { records, useAccess, useRemote, type Client } from '../../../api';
import { LinkButton, Notice, Plain } from '../../../ui';
import { assignedBy, definitionOf, mappingIn, sourceStatement, type Definition } from './definition';
import { listLink, showSources } from './sources';

export interface Joining {
  /** The source's list with the entries that it lacks. */
  mapping: string[];
  /** The attributes that those write. */
  columns: string[];
  /** The statements that add the subscribers who came before. */
  updates: string[];
}

/** Returns null if there is nothing to join. */
export async function joiningOf(client: Client, definition: Definition, signal?: AbortSignal): Promise<Joining | null> {
  if (definition.provider.family !== 'shop') return null;
  // A statement with a parameter is not bound.
  const unsigned = { ...definition, options: { ...definition.options, signature: undefined } };
  const { warnings } = await client.check(sourceStatement(unsigned, false), signal);
  const hints = (wanted: string) => [...new Set(warnings.flatMap(({ reason, hint }) => (reason === wanted && hint ? hint : [])))];
  const mapping = [...new Set(hints('CONSENT_APART').flatMap(mappingIn))];
  const columns = mapping.filter((entry) => !definition.mapping.includes(entry)).flatMap((entry) => assignedBy(entry) ?? []);
  return mapping.length > 0 ? { mapping, columns, updates: hints('CONSENT_TO_COPY') } : null;
}

/** Names the shops whose subscribers a channel misses. */
export function ConsentApart({ hasLink = false }: { hasLink?: boolean }) {
  const mayChange = useAccess().can('read', 'define', 'ingest');
  const { data: apart = [] } = useRemote(mayChange ? 'consent apart' : null, async (client, signal) => {
    const all = records(await client.query(showSources, { signal })).flatMap((row) => definitionOf(row) ?? []);
    const joinings = await Promise.all(all.map((definition) => joiningOf(client, definition, signal)));
    return all.filter((_, i) => joinings[i]);
  });
  return apart.map(({ name }) => (
    <Notice key={name} tone="warning">
      <div>
        <Plain>{`Those who subscribe in “${name}” are not reached, because a channel reads another column. Edit that source, and tick “Write the shop’s consent”.`}</Plain>
      </div>
      {hasLink && <LinkButton href={listLink()}>Go to the sources</LinkButton>}
    </Notice>
  ));
}
