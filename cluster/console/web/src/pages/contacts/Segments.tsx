import { useState } from 'react';
import { textOf, useZone, type Row } from '../../api';
import { Badge, Button, Card, Dialog, Plain, Select, Table, Value, segmentLink, visible, type Option, type TableColumn } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { Why } from '../../ui/Why';

/** The segments that a contact is in, from the rows of SHOW CONTACT, with the reasons for these and for all others. */
export function Segments({ contact, called, rows, statement }: { contact: string; called: string; rows: Row[]; statement: string }) {
  const zone = useZone();
  const all = useSegmentOptions().data ?? [];
  const [asked, setAsked] = useState<Option>();
  const others = all.filter(({ label }) => !rows.some((row) => row.name === label));

  const name = (row: Row) => {
    const text = <Plain>{textOf(row.name)}</Plain>;
    return row.value === 'waterfall' ? text : <a href={segmentLink(textOf(row.name))}>{text}</a>;
  };
  const why = (row: Row) => {
    const segment = all.find(({ label }) => label === row.name);
    return (
      <Button variant="link" aria-label={`Why? ${visible(textOf(row.name))}`} isDisabled={!segment} onPress={() => setAsked(segment)}>
        Why?
      </Button>
    );
  };
  const columns: TableColumn<Row>[] = [
    { title: 'Segment', cell: name },
    {
      title: 'Kind',
      cell: ({ value }) => <Badge tone={value === 'live' ? 'good' : 'neutral'}>{value === 'condition' ? 'plain' : textOf(value)}</Badge>,
    },
    { title: `Since (${zone})`, cell: (row) => <Value cell={row.time} type="TIMESTAMP" /> },
    { title: 'Reasons', hideTitle: true, numeric: true, cell: why },
  ];
  const askOther = (id: string) => setAsked(others.find((other) => other.id === id));
  const aside = others.length > 0 && (
    <Select label="Another segment" hideLabel placeholder="Why not in…" options={others} value={null} onChange={askOther} />
  );
  return (
    <Card title="Segments" aside={aside} statement={statement}>
      {rows.length === 0 ? (
        <p className="muted">This contact is in no segment.</p>
      ) : (
        <Table label="Segments" columns={columns} rows={rows} />
      )}
      {asked && (
        <Dialog wide title={<Plain>{`${called} and the segment ${asked.label}`}</Plain>} onClose={() => setAsked(undefined)}>
          <Why contact={contact} condition={`IN SEGMENT ${asked.id}`} />
          <div className="row end">
            <Button onPress={() => setAsked(undefined)}>Close</Button>
          </div>
        </Dialog>
      )}
    </Card>
  );
}
