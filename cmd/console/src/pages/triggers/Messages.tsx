// The messages of a trigger that have not arrived, and why.
import { useState, type ReactNode } from 'react';
import { quoteName, records, textOf, useQuery, useZone, type Row } from '../../api';
import { ContactLink, useReadableAttributes } from '../../builder/panels/MemberTable';
import { reasonWords } from '../../mail/guards';
import type { Definition, Stored, Tally } from '../../mail/triggers';
import {
  Card,
  Loaded,
  Plain,
  Table,
  TextField,
  Value,
  contactName,
  formatNumber,
  namesContacts,
  sentence,
  type TableColumn,
} from '../../ui';
import { byChannel } from './steps';

export const everyMs = 2000;
const rowsAtFirst = 10;

/** Gives the names and addresses of the messages' contacts, as far as the roles show them. */
function useContacts(messages: Row[]): (message: Row) => Row {
  const attributes = useReadableAttributes().filter(namesContacts);
  const ids = [...new Set(messages.flatMap(({ contact }) => (contact === null ? [] : textOf(contact))))].sort();
  const isAsked = attributes.length > 0 && ids.length > 0;
  const { data } = useQuery(isAsked ? `SELECT id, ${attributes.map(quoteName).join(', ')} FROM contacts WHERE id IN $ids` : null, {
    params: { ids },
  });
  const byId = new Map((data ? records(data) : []).map((row) => [textOf(row.id), row]));
  return ({ contact }) => byId.get(textOf(contact)) ?? { id: textOf(contact) };
}

export const time = (title: string, column: string): TableColumn<Row> => ({
  title,
  cell: (row) => <Value cell={row[column]} type="TIMESTAMP" />,
});

/** The step of a message, with its channel if the steps differ in that. There is no column for a trigger without steps. */
export function stepColumns(definition: Definition): TableColumn<Row>[] {
  const cell = ({ step }: Row) => (
    <span className="nowrap">
      <Plain>{textOf(step) + byChannel(definition, Number(step))}</Plain>
    </span>
  );
  return definition.steps.length > 0 ? [{ title: 'Step', cell }] : [];
}

export const failure: TableColumn<Row> = { title: 'Why', cell: (row) => sentence(textOf(row.error)) };

interface ListProps {
  title: string;
  total: number;
  tally?: Tally;
  rows: Row[];
  columns: TableColumn<Row>[];
  statement: string;
  /** What stands above the list. */
  lead?: ReactNode;
  children?: ReactNode;
}

export function List({ title, total, tally = [], rows, columns, statement, lead, children }: ListProps) {
  const [search, setSearch] = useState('');
  const contactOf = useContacts(rows);
  const called = (row: Row) => contactName(textOf(row.contact), contactOf(row));
  const contact: TableColumn<Row> = { title: 'Contact', cell: (row) => <ContactLink id={textOf(row.contact)} called={called(row)} /> };
  const found = rows.filter((row) =>
    [called(row), ...Object.values(contactOf(row))].some(
      (text) => typeof text === 'string' && text.toLowerCase().includes(search.trim().toLowerCase()),
    ),
  );
  const finder = rows.length > rowsAtFirst && (
    <TextField hideLabel label={`Find a contact in ${title}`} placeholder="Find a contact" value={search} onChange={setSearch} />
  );
  return (
    <Card title={title} aside={finder} statement={statement}>
      {lead}
      {tally.length > 0 && (
        <ul className="reasons" aria-label="Reasons">
          {tally.map(([why, count]) => (
            <li key={why}>
              {reasonWords(why)}: <strong>{formatNumber(count)}</strong>
            </li>
          ))}
        </ul>
      )}
      <div className="messages">
        <Table label={title} columns={[contact, ...columns]} rows={found} />
      </div>
      {rows.length < total && (
        <p className="muted small">
          The list has {formatNumber(rows.length)} of {formatNumber(total)}.
        </p>
      )}
      {children}
    </Card>
  );
}

/** Its children are what can be done about them. */
export function Failed({ trigger: { definition, failed }, children }: { trigger: Stored; children: ReactNode }) {
  const zone = useZone();
  const parked = useQuery(failed ? `SHOW PARKED OF TRIGGER ${quoteName(definition.name)}` : null, { everyMs });
  const columns = [failure, ...stepColumns(definition), time(`When (${zone})`, 'at')];
  return (
    <Loaded remote={parked}>
      {(answer) => (
        <List title="Failed" total={failed ?? 0} rows={records(answer)} columns={columns} statement={answer.statement}>
          {children}
        </List>
      )}
    </Loaded>
  );
}
