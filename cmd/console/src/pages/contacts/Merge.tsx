// Two contacts who are one person: finding them, and making one of them.
import { useState } from 'react';
import { RequestError, quoteName, quoteText, records, textOf, useQuery, useRemote, type Change, type Client, type Row } from '../../api';
import { AttributeValue } from '../../builder/panels/MemberTable';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { Button, Dialog, Empty, Loaded, Notice, Plain, Select, Table } from '../../ui';
import { TextField, contactName, href, navigate, useNames } from '../../ui';
import { showChannelsOf } from './Consent';
import { useEditableAttributes } from './Edit';
import { identifying, searchCondition, type Attribute } from './find';

const mostFound = 8;
const mostDuplicates = 100;

const columnsOf = (attributes: Attribute[]) => ['id', ...attributes.map(({ name }) => name)].map(quoteName).join(', ');

/** Reads the two contacts, and what a merge does to their consent. */
async function readPair(client: Client, attributes: Attribute[], ids: string[], signal?: AbortSignal) {
  const rows = records(await client.query(`SELECT ${columnsOf(attributes)} FROM contacts WHERE id IN $ids`, { params: { ids }, signal }));
  const [kept, gone] = ids.map((id) => rows.find((row) => row.id === id));
  if (!kept || !gone) return {};
  const [ofKept = [], ofGone = []] = await Promise.all(ids.map(async (id) => records(await client.query(showChannelsOf(id), { signal }))));
  const channels = ofKept.map((stays) => ({ stays, goes: ofGone.find(({ channel }) => channel === stays.channel) ?? {} }));
  const addressOf = ({ address }: Row) => textOf(address).trim().toLowerCase();
  return {
    kept,
    gone,
    hasChannels: channels.length > 0,
    borrowsConsent: channels.some(
      ({ stays, goes }) => goes.consent && !stays.consent && stays.address && addressOf(stays) !== addressOf(goes),
    ),
  };
}

function Finder({ id, onFound }: { id: string; onFound: (id: string) => void }) {
  const attributes = useEditableAttributes();
  const [text, setText] = useState('');
  const known = identifying(attributes);
  const condition = searchCondition(text, ['id', ...known]);
  const columns = columnsOf(attributes.filter(({ name }) => known.includes(name)));
  const found = useQuery(
    condition ? `SELECT ${columns} FROM contacts WHERE ${condition} AND id != ${quoteText(id)} ORDER BY id LIMIT ${mostFound}` : null,
  );
  return (
    <>
      <TextField label="Find the duplicate" type="search" description="By name, address or ID." autoFocus value={text} onChange={setText} />
      <Loaded remote={found}>
        {(answer) =>
          answer.rows.length === 0 ? (
            <p className="muted">Nobody else was found.</p>
          ) : (
            records(answer).map((row) => (
              <div key={textOf(row.id)}>
                <Button variant="link" onPress={() => onFound(textOf(row.id))}>
                  <Plain>{Object.values(row).filter(Boolean).map(textOf).join(' · ')}</Plain>
                </Button>
              </div>
            ))
          )
        }
      </Loaded>
    </>
  );
}

/** `other` is the duplicate, if that is known. */
export function Merge({ id, other, onClose }: { id: string; other: string | undefined; onClose: () => void }) {
  const [names, attributes] = [useNames(), useEditableAttributes()];
  const [[keptId, goneId], setPair] = useState<[string, string | undefined]>([id, other]);
  const ids = [keptId, goneId ?? ''];
  const pair = useRemote(goneId === undefined ? null : JSON.stringify([ids, attributes]), (client, signal) =>
    readPair(client, attributes, ids, signal),
  );
  const { kept, gone, borrowsConsent, hasChannels } = pair.data ?? {};
  const change: Change = {
    statement: `MERGE CONTACT ${quoteText(goneId ?? '')} INTO ${quoteText(keptId)}`,
    // A contact who was erased since would be made again.
    check: async (client) => {
      if (JSON.stringify(await readPair(client, attributes, ids)) === JSON.stringify(pair.data)) return;
      throw new RequestError({ code: 'CONFLICT', message: 'nothing was merged: one of the two has changed', hint: 'look at them again' });
    },
    settle: async (client) => (await client.query(`COUNT id = ${quoteText(goneId ?? '')}`)).rows[0]?.[0] === '0',
  };
  const showKept = () => {
    onClose();
    navigate(href(['contacts', keptId]), { replace: true });
  };
  const comparison = (stays: Row, goes: Row) => {
    const differing = attributes.filter(({ name }) => JSON.stringify(stays[name]) !== JSON.stringify(goes[name]));
    const rows = [{ name: 'id', type: 'TEXT' }, ...differing];
    const side = (title: string, row: Row) => ({
      title,
      cell: ({ name, type }: (typeof rows)[number]) => <AttributeValue cell={row[name]} type={type} />,
    });
    return (
      <>
        <p>
          <Plain>{contactName(keptId, stays)}</Plain> keeps their own values, and gets those that they lack, with the tags, events and lists
          of both. The duplicate is deleted. This cannot be undone.
        </p>
        <Table
          label="Differences"
          rows={rows}
          columns={[
            { title: 'Attribute', cell: ({ name }) => <Plain>{name === 'id' ? 'ID' : names.attribute(name)}</Plain> },
            side('Stays', stays),
            side('Duplicate', goes),
          ]}
        />
        <div>
          <Button variant="link" onPress={() => setPair([textOf(goes.id), keptId])}>
            Keep the other one instead
          </Button>
        </div>
        {hasChannels && <p>If the duplicate has said no to messages, that holds for the merged contact.</p>}
        {borrowsConsent && (
          <Notice tone="warning">
            Only the duplicate has agreed to messages, and their addresses differ. The address that stays may get that consent.
          </Notice>
        )}
        <Notice>If the merged contact enters or leaves a live segment, its triggers may send.</Notice>
      </>
    );
  };
  return (
    <ChangeDialog
      title="Merge with a duplicate"
      submitLabel="Merge"
      danger
      isDisabled={pair.pending || !kept || !gone}
      change={change}
      onDone={showKept}
      onClose={onClose}
    >
      {goneId === undefined && <Finder id={id} onFound={(found) => setPair([id, found])} />}
      <Loaded remote={pair}>
        {() => (kept && gone ? comparison(kept, gone) : <Notice>One of the two does not exist any more.</Notice>)}
      </Loaded>
    </ChangeDialog>
  );
}

/** Lists the addresses that several contacts have. */
export function Duplicates({ onClose }: { onClose: () => void }) {
  const names = useNames();
  const addresses = useEditableAttributes().flatMap(({ name, address }) => (address ? { id: name, label: names.attribute(name) } : []));
  const [by = addresses[0]?.id, setBy] = useState<string>();
  const address = by && `lower(trim(${quoteName(by)}))`;
  const groups = useQuery(
    address
      ? `SELECT ${address}, count(*), min(id), max(id) FROM contacts WHERE ${address} != '' GROUP BY 1 HAVING count(*) > 1 ORDER BY 2 DESC, 1 LIMIT ${mostDuplicates}`
      : null,
  );
  return (
    <Dialog title="Duplicates" onClose={onClose}>
      {addresses.length > 0 ? (
        <Select label="Contacts with the same" options={addresses} value={by ?? null} onChange={setBy} />
      ) : (
        <p>You can see no attribute with e-mail addresses or telephone numbers. Open a contact, and choose “Merge…”.</p>
      )}
      <Loaded remote={groups}>
        {({ rows }) =>
          rows.length === 0 ? (
            <Empty title="No two contacts share one" />
          ) : (
            <>
              <Table
                label="Duplicates"
                rows={rows}
                columns={[
                  { title: 'Address', cell: ([shared]) => <Plain>{textOf(shared)}</Plain> },
                  { title: 'Contacts', numeric: true, cell: ([, count]) => textOf(count) },
                  {
                    title: 'Merge',
                    hideTitle: true,
                    cell: ([, , one, other]) => <a href={href(['contacts', textOf(one)], { merge: textOf(other) })}>Merge…</a>,
                  },
                ]}
              />
              {rows.length === mostDuplicates && <p className="muted small">These are the first {mostDuplicates}.</p>}
            </>
          )
        }
      </Loaded>
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  );
}
