import { quoteName, records, textOf, useQuery, useZone, type Row } from '../../api';
import { Badge, Button, Card, Loaded, Plain, Table, Value, type TableColumn } from '../../ui';
import { kindWords, kindsOfAnswers } from '../../ui/segments';
import { Definition } from './Stale';

function Content({ row }: { row: Row }) {
  if (row.kind === 'static') return <span className="muted">A fixed list. Only the members of the current version are kept.</span>;
  if (!row.condition) return <span className="muted">Your roles do not show it, or it used an attribute that is gone.</span>;
  return <Definition condition={textOf(row.condition)} />;
}

/** Who has saved the segment, when and as what. `onRestore` gets the condition of an earlier version. */
export function Versions({ name, onRestore }: { name: string; onRestore: (where: string) => void }) {
  const statement = `SHOW VERSIONS OF SEGMENT ${quoteName(name)}`;
  const versions = useQuery(statement);
  const zone = useZone();
  const action = (row: Row, i: number) => {
    if (i === 0) return <Badge tone="good">Current</Badge>;
    return row.kind !== 'static' && row.condition && <Button onPress={() => onRestore(textOf(row.condition))}>Restore…</Button>;
  };
  const columns: TableColumn<Row>[] = [
    { title: `Saved (${zone})`, cell: (row) => <Value cell={row.created} type="TIMESTAMP" /> },
    { title: 'By', cell: ({ author }) => (author ? <Plain>{textOf(author)}</Plain> : <span className="muted nowrap">no login</span>) },
    { title: 'Kind', cell: ({ kind }) => kindWords[kindsOfAnswers[textOf(kind)] ?? 'plain'] },
    { title: 'Conditions', cell: (row) => <Content row={row} /> },
    { title: 'Action', hideTitle: true, numeric: true, cell: action },
  ];
  return (
    <Card statement={statement}>
      <Loaded remote={versions}>{(answer) => <Table label="Versions" columns={columns} rows={records(answer)} />}</Loaded>
      <p className="muted small">Up to 20 earlier versions are kept. Restoring first shows who would enter and leave.</p>
    </Card>
  );
}
