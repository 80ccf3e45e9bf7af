// Unsubscribes or deletes all who meet a condition. A deletion reaches exactly the contacts that were counted for its question.
import { useState } from 'react';
import { RequestError, stoppedAfter, textOf, useAccess, useAction, useClient, useQuery, useRefresh, useRemote } from '../../api';
import type { Client, Remote } from '../../api';
import { countOf } from '../../builder/counting';
import { useTriggers } from '../../mail/triggers';
import { Unsubscribe } from '../../mail/Unsubscribe';
import { FormDialog, Loaded, Notice, Plain, TextField, formatCount, formatNumber } from '../../ui';
import { mostContacts } from './EditAll';

const idsInStatement = 1000;

interface Props {
  where: string;
  onClose: () => void;
}

function useIds(where: string): Remote<string[]> {
  const most = mostContacts(useAccess().can('export'));
  return useRemote(where, async (client, signal) => {
    const count = (await countOf(client, where, signal)) ?? 0;
    if (count === 0) throw new RequestError({ code: 'INVALID', message: 'nobody meets these conditions' });
    if (count > most) {
      const message = `at most ${formatNumber(most)} contacts are changed at once`;
      throw new RequestError({ code: 'LIMIT', message, hint: 'narrow the conditions' });
    }
    return (await client.query(`SELECT id FROM contacts WHERE ${where}`, { signal })).rows.map(([id]) => textOf(id));
  });
}

export function UnsubscribeAll({ where, onClose }: Props) {
  return (
    <Unsubscribe title="Unsubscribe all members?" who={`CONTACTS WHERE (${where})`} onClose={onClose}>
      <Loaded remote={useQuery(`COUNT ${where}`)}>
        {({ rows }) => (
          <p>
            As of now that is <strong>{formatCount(textOf(rows[0]?.[0]), 'contact')}</strong>. Their data stay.
          </p>
        )}
      </Loaded>
    </Unsubscribe>
  );
}

async function deleteContacts(client: Client, ids: string[]): Promise<void> {
  for (let from = 0; from < ids.length; from += idsInStatement) {
    try {
      await client.query('DELETE FROM contacts WHERE id IN $ids', { params: { ids: ids.slice(from, from + idsInStatement) } });
    } catch (thrown) {
      throw from === 0 ? thrown : stoppedAfter(`${formatNumber(from)} of the ${formatCount(ids.length, 'contact')} are deleted`, thrown);
    }
  }
}

export function DeleteAll({ where, onClose }: Props) {
  const [client, refresh, ids, mayExport] = [useClient(), useRefresh(), useIds(where), useAccess().can('export')];
  const [typed, setTyped] = useState('');
  const triggers = useTriggers({ isAsked: mayExport });
  const onLeaving = (triggers.data ?? []).flatMap(({ definition: { name, on } }) =>
    on.kind === 'segment' && on.direction !== 'entered' ? name : [],
  );
  const all = ids.data ?? [];
  const action = useAction(async () => {
    try {
      await deleteContacts(client, all);
      onClose();
    } finally {
      refresh();
    }
  });
  const isConfirmed = all.length > 0 && typed.replace(/\D/g, '') === String(all.length) && !ids.pending && !triggers.pending;
  return (
    <FormDialog
      title="Delete all members?"
      submitLabel="Delete for good"
      danger
      isDisabled={!isConfirmed}
      action={action}
      onClose={onClose}
    >
      <Loaded remote={ids}>
        {({ length }) => (
          <>
            <p>
              This deletes <strong>{formatCount(length, 'contact')}</strong> with all their events, also from the results of campaigns, and
              cannot be undone.
            </p>
            <p className="muted">For a request to be forgotten, use “Erase…” on the contact’s page, which also clears the server’s logs.</p>
            {(onLeaving.length > 0 || !triggers.data) && (
              <Notice tone="warning">
                <Plain>{`They leave all segments, and triggers on leaving may send that${onLeaving.length > 0 ? `: ${onLeaving.join(', ')}` : ''}.`}</Plain>
              </Notice>
            )}
            <TextField label="Type their number to confirm" inputMode="numeric" value={typed} onChange={setTyped} />
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
