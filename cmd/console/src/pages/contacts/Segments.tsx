import { useState } from 'react';
import { textOf, useAccess, useZone, type Row } from '../../api';
import { FixedOffers, Picker } from '../../builder/rows/Picker';
import { Badge, Button, Card, Dialog, Plain, Table, Value, segmentLink, visible, type Option, type TableColumn } from '../../ui';
import { kindWords, kindsOfAnswers, useSegmentOptions } from '../../ui/segments';
import { Why } from '../../ui/Why';
import { ChangeList } from './ChangeList';

function wordsOfKind(answered: string): string {
  const kind = kindsOfAnswers[answered];
  return kind ? kindWords[kind] : 'Part of a split';
}

/** The segments that a contact is in, from the rows of SHOW CONTACT, with the reasons for these and for all others. */
export function Segments({ contact, called, rows, statement }: { contact: string; called: string; rows: Row[]; statement: string }) {
  const zone = useZone();
  const mayChange = useAccess().can('define');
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
  const since = { title: `Since (${zone})`, cell: (row: Row) => <Value cell={row.time} type="TIMESTAMP" /> };
  const columns: TableColumn<Row>[] = [
    { title: 'Segment', cell: name },
    {
      title: 'Kind',
      cell: ({ value }) => <Badge tone={value === 'live' ? 'good' : 'neutral'}>{wordsOfKind(textOf(value))}</Badge>,
    },
    ...(rows.some(({ time }) => time) ? [since] : []),
    { title: 'Reasons', hideTitle: true, numeric: true, cell: why },
  ];
  const whyNot = others.length > 0 && (
    <Picker label="Another segment" placeholder="Why not in…" tone="segment">
      {(close) => (
        <FixedOffers
          offers={others}
          selected={[]}
          onPick={(id) => {
            close();
            setAsked(others.find((other) => other.id === id));
          }}
        />
      )}
    </Picker>
  );
  const lists = { member: { id: contact, called }, joined: rows.map((row) => textOf(row.name)) };
  const aside = (
    <>
      {mayChange && <ChangeList verb="ADD" {...lists} />}
      {mayChange && <ChangeList verb="REMOVE" {...lists} />}
      {whyNot}
    </>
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
