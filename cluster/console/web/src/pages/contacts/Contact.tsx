import { useState } from 'react';
import { quoteText, records, textOf, useAccess, useQuery, useSchema, useZone, type Cell, type Row } from '../../api';
import { Badge, Button, Card, Empty, Loaded, Page, Plain, Table, Value, contactName, href, type TableColumn } from '../../ui';
import { Confirm } from '../../ui/Confirm';
import { propertiesOf } from './properties';
import { Segments } from './Segments';

const firstEvents = 50;
const maxEvents = 10_000;

function Facts({ rows }: { rows: Row[] }) {
  const attributes = useSchema().data?.attributes ?? [];
  return (
    <dl className="facts">
      {rows.map((row, i) => {
        const name = textOf(row.name);
        const declared = row.what === 'attribute' ? attributes.find((attribute) => attribute.name === name)?.type : undefined;
        const type = declared ?? (name === 'created_at' ? 'TIMESTAMP' : 'TEXT');
        return (
          <div key={i} className={textOf(row.value).length > 22 ? 'long' : undefined}>
            <dt className="label">
              <Plain>{name}</Plain>
            </dt>
            <dd>
              <Value cell={type === 'SET' ? setOf(textOf(row.value)) : row.value} type={type} />
            </dd>
          </div>
        );
      })}
    </dl>
  );
}

/** SHOW CONTACT writes a SET as JSON. It may be no SET if the type has changed since the schema was read. */
function setOf(text: string): Cell {
  try {
    const values: unknown = JSON.parse(text);
    return Array.isArray(values) ? values.map(String) : text;
  } catch {
    return text;
  }
}

function What({ row }: { row: Row }) {
  const name = <Plain>{textOf(row.name)}</Plain>;
  if (row.what === 'event') return <strong>{name}</strong>;
  return (
    <>
      <Badge tone={row.what === 'entered' ? 'good' : 'neutral'}>{textOf(row.what)}</Badge> {name}
    </>
  );
}

function Details({ row }: { row: Row }) {
  const text = textOf(row.value);
  const properties = row.what === 'event' ? propertiesOf(text) : text ? [{ name: 'cause', value: text }] : [];
  if (!properties) return <Plain>{text}</Plain>;
  return (
    <div className="properties">
      {properties.map(({ name, value }) => (
        <span key={name}>
          <span className="muted">
            <Plain>{name}</Plain>
          </span>{' '}
          <Plain>{value}</Plain>
        </span>
      ))}
    </div>
  );
}

function Timeline({ rows }: { rows: Row[] }) {
  const zone = useZone();
  const columns: TableColumn<Row>[] = [
    { title: `Time (${zone})`, cell: (row) => <Value cell={row.time} type="TIMESTAMP" /> },
    { title: 'What', cell: (row) => <What row={row} /> },
    { title: 'Details', cell: (row) => <Details row={row} /> },
  ];
  return rows.length === 0 ? <Empty title="This contact has no events" /> : <Table label="Timeline" columns={columns} rows={rows} />;
}

interface ProfileProps {
  id: string;
  called: string;
  rows: Row[];
  statement: string;
  onMore?: () => void;
}

function Profile({ id, called, rows, statement, onMore }: ProfileProps) {
  const access = useAccess();
  const hidesSome = useSchema().data?.attributes.some(({ personal }) => personal) && !access.can('personal');
  const those = (...kinds: string[]) => rows.filter(({ what }) => kinds.includes(textOf(what)));
  return (
    <>
      <Card title="Attributes" statement={statement}>
        <Facts rows={those('attribute')} />
        {hidesSome && <p className="muted small">Personal attributes are hidden from your roles.</p>}
      </Card>
      <Segments contact={id} called={called} rows={those('segment')} statement={statement} />
      {those('object').length > 0 && (
        <Card title="Objects" statement={statement}>
          <Facts rows={those('object')} />
        </Card>
      )}
      <Card title="Timeline" statement={statement}>
        <Timeline rows={those('event', 'entered', 'left')} />
        {those('more').length > 0 && (
          <div className="row">{onMore ? <Button onPress={onMore}>Show more</Button> : 'Older entries are not shown.'}</div>
        )}
      </Card>
    </>
  );
}

export function Contact({ id, onErased }: { id: string; onErased: (message: string) => void }) {
  const [limit, setLimit] = useState(firstEvents);
  const [erasing, setErasing] = useState(false);
  const contact = useQuery(`SHOW CONTACT ${quoteText(id)} LIMIT ${limit}`);
  const rows = contact.data ? records(contact.data) : [];
  const attributes = rows.filter(({ what }) => what === 'attribute').map(({ name, value }) => [textOf(name), value] as const);
  const called = contactName(id, Object.fromEntries(attributes));
  const mayErase = useAccess().can('erase');
  const onMore = limit < maxEvents ? () => setLimit(Math.min(maxEvents, limit * 4)) : undefined;
  const actions = contact.data && (
    <>
      <Button onPress={contact.reload}>Refresh</Button>
      {mayErase && <Button onPress={() => setErasing(true)}>Erase…</Button>}
    </>
  );
  return (
    <Page title={called} parent={{ label: 'Contacts', href: href(['contacts']) }} actions={actions}>
      <Loaded remote={contact}>
        {(answer) => <Profile id={id} called={called} rows={rows} statement={answer.statement} onMore={onMore} />}
      </Loaded>
      {erasing && (
        <Confirm
          title="Erase this contact?"
          statement={`DELETE CONTACT ${quoteText(id)} NOW`}
          submitLabel="Erase for good"
          danger
          onDone={onErased}
          onClose={() => setErasing(false)}
        >
          <p>
            All attributes, events and objects of <Plain>{called}</Plain> are deleted, also from the server's logs and snapshots. The
            contact leaves all segments. This cannot be undone.
          </p>
        </Confirm>
      )}
    </Page>
  );
}
