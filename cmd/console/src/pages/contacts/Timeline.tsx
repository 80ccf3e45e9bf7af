import { useState } from 'react';
import { textOf, useZone, type Row } from '../../api';
import { Badge, Button, Card, Empty, Plain, Select, Table, Value, sentence, useNames, type TableColumn } from '../../ui';
import { causeWords } from '../../ui/segments';
import { propertiesOf } from './properties';

function What({ row }: { row: Row }) {
  const names = useNames();
  if (row.what === 'event')
    return (
      <strong className="nowrap">
        <Plain>{names.event(textOf(row.name))}</Plain>
      </strong>
    );
  return (
    <>
      <Badge tone={row.what === 'entered' ? 'good' : 'neutral'}>{textOf(row.what)}</Badge> <Plain>{textOf(row.name)}</Plain>
    </>
  );
}

/** The properties of an event or an object. */
export function Properties({ row }: { row: Row }) {
  const names = useNames();
  const properties = propertiesOf(textOf(row.value));
  if (!properties) return <Plain>{textOf(row.value)}</Plain>;
  return (
    <div className="properties">
      {properties.map(({ name, value }) => (
        <span key={name}>
          <span className="muted">
            <Plain>{names.property(textOf(row.name), name)}</Plain>
          </span>{' '}
          <Plain>{value}</Plain>
        </span>
      ))}
    </div>
  );
}

function Cause({ row }: { row: Row }) {
  const cause = textOf(row.value);
  return cause && <span className="muted">{sentence(causeWords[cause] ?? cause)}</span>;
}

const everything = 'all';
const movements = 'segments';
const sortOf = ({ what, name }: Row) => (what === 'event' ? `event ${textOf(name)}` : movements);

interface Props {
  rows: Row[];
  statement: string;
  hasOlder: boolean;
  onMore?: () => void;
}

/** The events of a contact, and the live segments that it entered and left. */
export function Timeline({ rows, statement, hasOlder, onMore }: Props) {
  const zone = useZone();
  const names = useNames();
  const [sort, setSort] = useState(everything);
  const sorts = new Map(
    rows.map((row) => [sortOf(row), row.what === 'event' ? names.event(textOf(row.name)) : 'Entering and leaving segments']),
  );
  const options = [{ id: everything, label: 'Everything' }, ...[...sorts].map(([id, label]) => ({ id, label }))];
  const columns: TableColumn<Row>[] = [
    { title: `Time (${zone})`, cell: (row) => <Value cell={row.time} type="TIMESTAMP" /> },
    { title: 'What', cell: (row) => <What row={row} /> },
    { title: 'Details', cell: (row) => (row.what === 'event' ? <Properties row={row} /> : <Cause row={row} />) },
  ];
  const filter = sorts.size > 1 && <Select label="Show" hideLabel options={options} value={sort} onChange={setSort} />;
  return (
    <Card title="Timeline" aside={filter} statement={statement}>
      {rows.length === 0 ? (
        <Empty title="This contact has no events" />
      ) : (
        <Table label="Timeline" columns={columns} rows={rows.filter((row) => sort === everything || sort === sortOf(row))} />
      )}
      {hasOlder && <div className="row">{onMore ? <Button onPress={onMore}>Show more</Button> : 'Older entries are not shown.'}</div>}
    </Card>
  );
}
