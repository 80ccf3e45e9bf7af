import { useState } from 'react';
import { isNumeric, quoteName, textOf, useAccess, useSchema, useZone, type Cell, type Client } from '../../api';
import { Button, Card, Dialog, Empty, Plain, Table, Value, href, type TableColumn } from '../../ui';
import { Why } from '../../ui/Why';
import { useLater, type Counted } from '../counting';
import { attributesOf, pathText } from '../model/vocabulary';
import { FixedOffers, Picker } from '../rows/Picker';
import { LoadedLater } from './Later';

const sampleSize = 6;
const columnsAtFirst = 4;

/** The attributes that the caller may read. */
export function useReadableAttributes(): string[] {
  const schema = useSchema().data;
  const mayReadPersonal = useAccess().can('personal');
  return (schema ? attributesOf(schema) : []).filter(({ personal }) => !personal || mayReadPersonal).map(({ path }) => pathText(path));
}

/** Some of the members, each with the reasons why it is one. */
export function Members({ counted }: { counted: Counted }) {
  const attributes = useReadableAttributes();
  const zone = useZone();
  const [chosen, setChosen] = useState<string[]>();
  const [explained, setExplained] = useState<{ contact: string; condition: string }>();
  const names = chosen ?? attributes.slice(0, columnsAtFirst);
  const ask = async (client: Client, where: string, signal: AbortSignal) => {
    const statement = `SELECT ${['id', ...names].map(quoteName).join(', ')} FROM contacts WHERE ${where} LIMIT ${sampleSize}`;
    return { where, ...(await client.query(statement, { signal })) };
  };
  const sample = useLater(counted, names, ask, { everyMs: explained ? undefined : counted.everyMs });
  const toggle = (name: string) => setChosen(names.includes(name) ? names.filter((other) => other !== name) : [...names, name]);
  const chooser = (
    <Picker label="Columns" placeholder="choose columns" tone="value" chosen={[]}>
      {(close) => <FixedOffers offers={attributes.map((id) => ({ id, label: id }))} selected={names} onPick={toggle} onDone={close} />}
    </Picker>
  );
  return (
    <Card title="Some members" className="members" aside={chooser} statement={sample.data?.statement}>
      <LoadedLater remote={sample}>
        {({ columns, rows, where }) => {
          if (rows.length === 0)
            return <Empty title="Nobody matches">The counts beside the conditions show where the last ones drop out.</Empty>;
          const values = columns.slice(1).map(({ name, type }, i) => ({
            title: type === 'TIMESTAMP' ? `${name} (${zone})` : name,
            numeric: isNumeric(type),
            cell: (row: Cell[]) => <Value cell={row[i + 1]} type={type} />,
          }));
          const why = ([id]: Cell[]) => (
            <Button variant="link" onPress={() => setExplained({ contact: textOf(id), condition: where })}>
              why?
            </Button>
          );
          const all: TableColumn<Cell[]>[] = [
            { title: 'contact', cell: ([id]) => <ContactLink id={textOf(id)} /> },
            { title: 'Reasons', hideTitle: true, cell: why },
            ...values,
          ];
          return <Table label="Members" columns={all} rows={rows} />;
        }}
      </LoadedLater>
      {explained && (
        <Dialog
          wide
          title={
            <>
              Why <Plain>{explained.contact}</Plain> is in this segment
            </>
          }
          onClose={() => setExplained(undefined)}
        >
          <Why {...explained} />
          <div className="row end">
            <Button onPress={() => setExplained(undefined)}>Close</Button>
          </div>
        </Dialog>
      )}
    </Card>
  );
}

export function ContactLink({ id }: { id: string }) {
  return (
    <a href={href(['contacts', id])}>
      <Plain>{id}</Plain>
    </a>
  );
}
