// A person who came by address, and later by customer number, is two contacts. This finds such pairs and merges them.
import { useEffect, useRef, useState } from 'react';
import { numberOf, quoteName, quoteText, textOf, useAccess, useAction, useClient, useQuery, useRefresh, useRemote } from '../../../api';
import type { Schema } from '../../../api';
import { countOf } from '../../../builder/counting';
import { Button, Card, ErrorNote, FormDialog, Loaded, Notice, Plain, Table, formatCount } from '../../../ui';
import { emailAttribute, isEmail, lacksOwnId, loadAddressing } from './address';
import { useMayFindBy } from './usePreview';

const shownPairs = 10;
/** Few are read at once, so that a pair is merged soon after it was seen to be one. */
const pairsAtOnce = 100;

interface Found {
  /** The attribute for e-mail addresses. */
  address: string;
  /** The number of addresses at which contacts can be merged. */
  doubled: number;
}

/**
 * Selects, for each address that several contacts have, one to keep and one to merge into it. Two contacts with ids of their own may be
 * two people, so such addresses are left alone.
 */
function pairsStatement(address: string): string {
  const folded = `lower(trim(${quoteName(address)}))`;
  return [
    `SELECT ${folded} AS address, coalesce(max(id) FILTER (WHERE NOT ${lacksOwnId}), max(id)) AS kept, min(id) FILTER (WHERE ${lacksOwnId}) AS merged`,
    `FROM contacts WHERE ${isEmail(quoteName(address))}`,
    `GROUP BY 1 HAVING count(*) > 1 AND count(*) FILTER (WHERE NOT ${lacksOwnId}) <= 1`,
  ].join('\n');
}

export function Duplicates({ schema }: { schema: Schema }) {
  const [access, mayFindBy] = [useAccess(), useMayFindBy()];
  const [isOpen, setOpen] = useState(false);
  const found = useRemote(access.can('read') ? JSON.stringify(schema.attributes) : null, async (client, signal): Promise<Found> => {
    const address = emailAttribute(await loadAddressing(client, schema, mayFindBy, signal), schema);
    const stored = schema.attributes.find(({ name }) => name === address);
    if (!stored || !mayFindBy(stored) || !(await countOf(client, lacksOwnId, signal))) return { address, doubled: 0 };
    const pairs = await client.query(`SELECT count(*) FROM (${pairsStatement(address)}) AS pairs`, { signal });
    return { address, doubled: numberOf(pairs.rows[0]?.[0] ?? null) ?? 0 };
  });
  // The rest of the page says so if the server cannot be reached.
  if (!found.data) return found.error && found.error.code !== 'UNREACHABLE' && <ErrorNote error={found.error} onRetry={found.reload} />;
  if (found.data.doubled === 0) return null;
  const mayMerge = access.can('erase', 'ingest');
  return (
    <Card title="Duplicates" className="data-question">
      <div className="row data-spread">
        <span className="data-duplicates">
          At {formatCount(found.data.doubled, 'address', 'addresses')}, one person is several contacts. A file finds none of them by
          address.
          {!mayMerge && ' Merging them needs the roles erase and ingest.'}
        </span>
        <Button variant="primary" isDisabled={!mayMerge} onPress={() => setOpen(true)}>
          Merge them…
        </Button>
      </div>
      {isOpen && <MergePairs {...found.data} onClose={() => setOpen(false)} />}
    </Card>
  );
}

function MergePairs({ address, doubled, onClose }: Found & { onClose: () => void }) {
  const [client, refresh] = [useClient(), useRefresh()];
  const [merged, setMerged] = useState(0);
  const first = (count: number) => `${pairsStatement(address)} ORDER BY 1 LIMIT ${count}`;
  const examples = useQuery(first(shownPairs));
  const abort = useRef<AbortController>(null);
  useEffect(() => () => abort.current?.abort(), []);
  const action = useAction(async () => {
    const { signal } = (abort.current = new AbortController());
    try {
      for (;;) {
        const { rows } = await client.query(first(pairsAtOnce), { signal });
        if (rows.length === 0) break;
        for (const [, kept, gone] of rows) {
          signal.throwIfAborted();
          await client.query(`MERGE CONTACT ${quoteText(textOf(gone))} INTO ${quoteText(textOf(kept))}`);
          setMerged((count) => count + 1);
        }
      }
      onClose();
    } finally {
      refresh();
    }
  });
  return (
    <FormDialog wide title="Merge the duplicates?" submitLabel="Merge" danger isDisabled={!examples.data} action={action} onClose={onClose}>
      <p>
        At <strong>{formatCount(doubled, 'address', 'addresses')}</strong>, the contacts become one, with the values, events and lists of
        all. If one has said no to messages, that holds. It cannot be undone.
      </p>
      <Loaded remote={examples}>
        {({ rows }) => (
          <Table
            label="The first of them"
            rows={rows}
            columns={['Address', 'ID that stays', 'ID of the duplicate'].map((title, i) => ({
              title,
              cell: (row: (typeof rows)[number]) => <Plain>{textOf(row[i])}</Plain>,
            }))}
          />
        )}
      </Loaded>
      <Notice>If a merged contact enters or leaves a live segment, its triggers may send.</Notice>
      {merged > 0 && <p role="status">{formatCount(merged, 'duplicate')} merged so far. Cancel stops after the present one.</p>}
    </FormDialog>
  );
}
