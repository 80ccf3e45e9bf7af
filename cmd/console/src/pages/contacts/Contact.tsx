import { useState } from 'react';
import { quoteText, records, textOf, useAccess, useAction, useClient, useQuery, useSchema, type Row } from '../../api';
import { AttributeValue } from '../../builder/panels/MemberTable';
import { Button, Card, ErrorNote, Loaded, Page, Plain, contactName, download, href, useNames, useRoute } from '../../ui';
import { Consent } from './Consent';
import { EditContact } from './Edit';
import { Erase } from './Erase';
import { Merge } from './Merge';
import { Segments } from './Segments';
import { Properties, Timeline } from './Timeline';
import { setOf } from './values';

const firstEvents = 50;
const maxEvents = 10_000;
/** The most that the server gives. A download that is cut off has a row that says so. */
const eventsInDownload = 100_000;

function Attributes({ rows }: { rows: Row[] }) {
  const attributes = useSchema().data?.attributes ?? [];
  const names = useNames();
  return (
    <dl className="facts">
      {rows.map((row) => {
        const name = textOf(row.name);
        const type = attributes.find((attribute) => attribute.name === name)?.type ?? (name === 'created_at' ? 'TIMESTAMP' : 'TEXT');
        return (
          <div key={name}>
            <dt className="muted">
              <Plain>{names.attribute(name)}</Plain>
            </dt>
            <dd>
              <AttributeValue cell={type === 'SET' ? setOf(textOf(row.value)) : row.value} type={type} />
            </dd>
          </div>
        );
      })}
    </dl>
  );
}

function Objects({ rows }: { rows: Row[] }) {
  const names = useNames();
  return rows.map((row, i) => (
    <div key={i}>
      <h3>
        <Plain>{names.event(textOf(row.name))}</Plain>
      </h3>
      <Properties row={row} />
    </div>
  ));
}

export function Contact({ id, onErased }: { id: string; onErased: (message: string) => void }) {
  const [access, client] = [useAccess(), useClient()];
  const duplicate = useRoute().params.get('merge') ?? undefined;
  const mayMerge = access.can('ingest', 'erase');
  const [limit, setLimit] = useState(firstEvents);
  const [opened, setOpened] = useState<'edit' | 'erase' | 'merge' | undefined>(duplicate !== undefined && mayMerge ? 'merge' : undefined);
  const close = () => setOpened(undefined);
  const contact = useQuery(`SHOW CONTACT ${quoteText(id)} LIMIT ${limit}`);
  const rows = contact.data ? records(contact.data) : [];
  const those = (...kinds: string[]) => rows.filter(({ what }) => kinds.includes(textOf(what)));
  const values = Object.fromEntries(those('attribute').map(({ name, value }) => [textOf(name), value] as const));
  const called = contactName(id, values);
  const hidesSome = useSchema().data?.attributes.some(({ personal }) => personal) && !access.can('personal');
  const onMore = limit < maxEvents ? () => setLimit(Math.min(maxEvents, limit * 4)) : undefined;
  const save = useAction(async () => {
    const statement = `SHOW CONTACT ${quoteText(id)} LIMIT ${eventsInDownload}`;
    download(await client.export(statement, 'csv', { excel: true }), `${called}.csv`);
  });
  const actions = contact.data && (
    <>
      <Button onPress={contact.reload}>Refresh</Button>
      <Button isPending={save.pending} onPress={() => save.run()}>
        Download their data
      </Button>
      {mayMerge && <Button onPress={() => setOpened('merge')}>Merge…</Button>}
      {access.can('erase') && <Button onPress={() => setOpened('erase')}>Erase…</Button>}
      {access.can('ingest') && (
        <Button variant="primary" onPress={() => setOpened('edit')}>
          Edit
        </Button>
      )}
    </>
  );
  return (
    <Page title={called} parent={{ label: 'Contacts', href: href(['contacts']) }} actions={actions}>
      {save.error && <ErrorNote error={save.error} />}
      <Loaded remote={contact}>
        {({ statement }) => (
          <div className="profile">
            <div className="stack">
              <Card title="Attributes" statement={statement}>
                <Attributes rows={those('attribute')} />
                {hidesSome && <p className="muted small">Personal attributes are hidden from your roles.</p>}
              </Card>
              <Consent contact={id} />
              {those('object').length > 0 && (
                <Card title="Records" statement={statement}>
                  <Objects rows={those('object')} />
                </Card>
              )}
            </div>
            <div className="stack">
              <Segments contact={id} called={called} rows={those('segment')} statement={statement} />
              <Timeline
                contact={id}
                rows={those('event', 'entered', 'left')}
                statement={statement}
                hasOlder={those('more').length > 0}
                onMore={onMore}
              />
            </div>
          </div>
        )}
      </Loaded>
      {contact.error?.problem.reason === 'NO_CONTACT' && (
        <p className="muted">
          It may have been merged into another contact, or erased. <a href={href(['contacts'])}>Look for the person by name or address</a>.
        </p>
      )}
      {opened === 'edit' && <EditContact id={id} onClose={close} onSaved={close} />}
      {opened === 'merge' && <Merge id={id} other={duplicate} onClose={close} />}
      {opened === 'erase' && <Erase id={id} called={called} onClose={close} onErased={onErased} />}
    </Page>
  );
}
