// Two contacts who are one person: finding them, and making one of them.
import { useState } from 'react';
import { RequestError, quoteName, quoteText, records, textOf, useAction, useClient, useQuery, useRefresh, type Row } from '../../api';
import { AttributeValue } from '../../builder/panels/MemberTable';
import { Button, Checkbox, CodeOnly, Dialog, Empty, FormDialog, Loaded, Notice, Plain, Select, Statement, Table } from '../../ui';
import { TextField, contactName, href, navigate, useNames } from '../../ui';
import { agreeingValue } from './agreement';
import { useEditableAttributes } from './Edit';
import { identifying, isAddress, searchCondition, type Attribute } from './find';

const mostFound = 8;
const mostDuplicates = 100;

const columnsOf = (attributes: Attribute[]) => ['id', ...attributes.map(({ name }) => name)].map(quoteName).join(', ');

/** The assignments that carry a no of the duplicate over, where the contact who stays would keep their yes. */
function refusalsLost(attributes: Attribute[], kept: Row, gone: Row): string[] {
  return attributes.flatMap((attribute) => {
    const { name } = attribute;
    const yes = agreeingValue(attribute);
    const no = typeof yes === 'boolean' ? !yes : 'unsubscribed';
    if (yes === undefined || gone[name] !== no || kept[name] === no || kept[name] === null) return [];
    return `${quoteName(name)} = ${typeof no === 'boolean' ? String(no).toUpperCase() : quoteText(no)}`;
  });
}

/** Says whether the merged contact would have a yes that was given for another address. */
function borrowsConsent(attributes: Attribute[], kept: Row, gone: Row): boolean {
  const address = (row: Row, name: string) =>
    textOf(row[name] ?? '')
      .trim()
      .toLowerCase();
  const isOther = ({ name }: Attribute) => isAddress(name) && kept[name] !== null && address(kept, name) !== address(gone, name);
  const isGained = (attribute: Attribute) => kept[attribute.name] === null && gone[attribute.name] === agreeingValue(attribute);
  return attributes.some(isOther) && attributes.some(isGained);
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
  const [client, refresh, names, attributes] = [useClient(), useRefresh(), useNames(), useEditableAttributes()];
  const [[keptId, goneId], setPair] = useState<[string, string | undefined]>([id, other]);
  const [keepsRefusal, setKeepsRefusal] = useState(true);
  const reading = `SELECT ${columnsOf(attributes)} FROM contacts WHERE id IN $ids ORDER BY id`;
  const params = { ids: [keptId, goneId ?? ''].sort() };
  const pair = useQuery(goneId === undefined ? null : reading, { params });
  const [kept, gone] = [keptId, goneId].map((wanted) => pair.data && records(pair.data).find((row) => row.id === wanted));
  const refusals = kept && gone ? refusalsLost(attributes, kept, gone) : [];
  const statements = [
    ...(keepsRefusal && refusals.length > 0 ? [`UPDATE contacts SET ${refusals.join(', ')} WHERE id = ${quoteText(keptId)}`] : []),
    `MERGE CONTACT ${quoteText(goneId ?? '')} INTO ${quoteText(keptId)}`,
  ];
  const action = useAction(async () => {
    // A no that has come since would be lost, and a contact who was erased since would be made again.
    if (JSON.stringify((await client.query(reading, { params })).rows) !== JSON.stringify(pair.data?.rows)) {
      pair.reload();
      throw new RequestError({ code: 'CONFLICT', message: 'nothing was merged: one of the two has changed', hint: 'look at them again' });
    }
    for (const statement of statements) await client.query(statement);
    onClose();
    navigate(href(['contacts', keptId]), { replace: true });
    refresh();
  });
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
        {refusals.length > 0 && (
          <Checkbox isSelected={keepsRefusal} onChange={setKeepsRefusal}>
            The duplicate has said no to messages. Let that hold for the merged contact
          </Checkbox>
        )}
        {borrowsConsent(attributes, stays, goes) && (
          <Notice tone="warning">
            Only the duplicate has agreed to messages, and their addresses differ. The address that stays would get that consent.
          </Notice>
        )}
        <Notice>If the merged contact enters or leaves a live segment, its triggers may send.</Notice>
        <CodeOnly>
          <Statement text={statements.join(';\n')} />
        </CodeOnly>
      </>
    );
  };
  return (
    <FormDialog title="Merge with a duplicate" submitLabel="Merge" danger isDisabled={!kept || !gone} action={action} onClose={onClose}>
      {goneId === undefined && <Finder id={id} onFound={(found) => setPair([id, found])} />}
      <Loaded remote={pair}>
        {() => (kept && gone ? comparison(kept, gone) : <Notice>One of the two does not exist any more.</Notice>)}
      </Loaded>
    </FormDialog>
  );
}

/** Lists the addresses that several contacts have. */
export function Duplicates({ onClose }: { onClose: () => void }) {
  const names = useNames();
  const addresses = useEditableAttributes().flatMap(({ name, type }) =>
    type === 'TEXT' && isAddress(name) ? { id: name, label: names.attribute(name) } : [],
  );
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
