import { memo, useState } from 'react';
import { isNumeric, quoteName, records, textOf, useAccess, useSchema, useZone, type Answer, type Client, type Row } from '../../api';
import { Button, Card, Dialog, Empty, Plain, Table, Value, contactName, href, namesContacts, type TableColumn } from '../../ui';
import { Why } from '../../ui/Why';
import { useLater, type Counted } from '../counting';
import { attributesOf, pathText } from '../model/vocabulary';
import { FixedOffers, Picker } from '../rows/Picker';
import { LoadedLater } from './Later';

const sampleSize = 6;
const columnsAtFirst = 3;

/** The attributes that the caller may read. */
export function useReadableAttributes(): string[] {
  const schema = useSchema().data;
  const mayReadPersonal = useAccess().can('personal');
  return (schema ? attributesOf(schema) : []).filter(({ personal }) => !personal || mayReadPersonal).map(({ path }) => pathText(path));
}

interface Sampled extends Answer {
  where: string;
  /** The attributes that have a column. The answer also has those that name a contact. */
  shown: string[];
}

interface Explained {
  contact: string;
  called: string;
  condition: string;
}

/** Some of the members, each with the reasons why it is one. */
export function Members({ counted }: { counted: Counted }) {
  const attributes = useReadableAttributes();
  const [chosen, setChosen] = useState<string[]>();
  const [explained, setExplained] = useState<Explained>();
  const names = chosen ?? attributes.filter((name) => !namesContacts(name)).slice(0, columnsAtFirst);
  const asked = [...new Set(['id', ...names, ...attributes.filter(namesContacts)])];
  const ask = async (client: Client, where: string, signal: AbortSignal) => {
    const statement = `SELECT ${asked.map(quoteName).join(', ')} FROM contacts WHERE ${where} LIMIT ${sampleSize}`;
    return { where, shown: names, ...(await client.query(statement, { signal })) };
  };
  const sample = useLater(counted, [names, asked], ask, { everyMs: explained ? undefined : counted.everyMs });
  const toggle = (name: string) => setChosen(names.includes(name) ? names.filter((other) => other !== name) : [...names, name]);
  const chooser = (
    <Picker label="Columns" placeholder="choose columns" tone="value" chosen={[]}>
      {(close) => <FixedOffers offers={attributes.map((id) => ({ id, label: id }))} selected={names} onPick={toggle} onDone={close} />}
    </Picker>
  );
  return (
    <Card title="Some members" className="members" aside={chooser} statement={sample.data?.statement}>
      <LoadedLater remote={sample}>{(answer) => <Sample answer={answer} onExplain={setExplained} />}</LoadedLater>
      {explained && (
        <Dialog
          wide
          title={
            <>
              Why <Plain>{explained.called}</Plain> is in this segment
            </>
          }
          onClose={() => setExplained(undefined)}
        >
          <Why contact={explained.contact} condition={explained.condition} />
          <div className="row end">
            <Button onPress={() => setExplained(undefined)}>Close</Button>
          </div>
        </Dialog>
      )}
    </Card>
  );
}

const Sample = memo(function Sample({ answer, onExplain }: { answer: Sampled; onExplain: (member: Explained) => void }) {
  const zone = useZone();
  if (answer.rows.length === 0)
    return <Empty title="Nobody matches">The counts beside the conditions show where the last ones drop out.</Empty>;
  const calledOf = (row: Row) => contactName(textOf(row.id), row);
  const explain = (row: Row) => onExplain({ contact: textOf(row.id), called: calledOf(row), condition: answer.where });
  const why = (row: Row) => (
    <Button variant="link" onPress={() => explain(row)}>
      why?
    </Button>
  );
  const columns: TableColumn<Row>[] = [
    { title: 'contact', cell: (row) => <ContactLink id={textOf(row.id)} called={calledOf(row)} /> },
    { title: 'Reasons', hideTitle: true, cell: why },
    ...answer.columns.slice(1, 1 + answer.shown.length).map(({ name, type }) => ({
      title: type === 'TIMESTAMP' ? `${name} (${zone})` : name,
      numeric: isNumeric(type),
      cell: (row: Row) => <Value cell={row[name]} type={type} />,
    })),
  ];
  return <Table label="Members" columns={columns} rows={records(answer)} />;
});

export function ContactLink({ id, called = id }: { id: string; called?: string }) {
  return (
    <a href={href(['contacts', id])}>
      <Plain>{called}</Plain>
    </a>
  );
}
