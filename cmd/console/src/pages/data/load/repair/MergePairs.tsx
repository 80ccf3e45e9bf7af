import { useEffect, useRef, useState } from 'react';
import { quoteText, textOf, useAction, useClient, useQuery, useRefresh } from '../../../../api';
import { FormDialog, Loaded, Notice, Plain, Table, formatCount } from '../../../../ui';
import { pairsStatement, type Repairing } from './faults';

const shownPairs = 10;
/** Few are read at once, so that a pair is merged soon after it was seen to be one. */
const pairsAtOnce = 100;

/** Merges the contacts that share an address, where at most one has an id of its own. */
export function MergePairs({ faults: { address, doubled }, onClose }: Repairing) {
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
