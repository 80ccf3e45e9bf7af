import { memo, useState, type ReactNode } from 'react';
import { isNumeric, records, textOf, useAccess, useClient, useSchema, useZone, type Answer, type Cell, type Row } from '../../api';
import { Button, Dialog, Plain, Table, Value, contactName, href, namesContacts, useNames, type TableColumn } from '../../ui';
import { Why } from '../../ui/Why';
import { attributesOf, pathText } from '../model/vocabulary';
import { FixedOffers, Picker } from '../rows/Picker';

/** The attributes that the caller may read. */
export function useReadableAttributes(): string[] {
  const schema = useSchema().data;
  const mayReadPersonal = useAccess().can('personal');
  return (schema ? attributesOf(schema) : []).filter(({ personal }) => !personal || mayReadPersonal).map(({ path }) => pathText(path));
}

export interface Columns {
  shown: string[];
  /** Also the id, and the attributes that name a contact. */
  asked: string[];
  chooser: ReactNode;
}

function remembered(key: string): unknown[] | undefined {
  try {
    const names: unknown = JSON.parse(localStorage.getItem(key) ?? 'null');
    return Array.isArray(names) ? names : undefined;
  } catch {
    return undefined;
  }
}

/** The columns of a table of contacts. The browser remembers the choice for each base. Until there is one, the first few are shown. */
export function useColumns(atFirst: number): Columns {
  const attributes = useReadableAttributes();
  const names = useNames();
  const key = `muster.columns.${useClient().base}`;
  const [chosen, setChosen] = useState(() => remembered(key));
  // Where contacts have no names, the first column has their addresses already.
  const isAddress = (name: string) => /mail/i.test(name);
  const hasNames = attributes.some((name) => namesContacts(name) && !isAddress(name));
  const usual = attributes.filter((name) => !namesContacts(name) || (hasNames && isAddress(name))).slice(0, atFirst);
  const shown = chosen?.flatMap((name) => attributes.find((attribute) => attribute === name) ?? []) ?? usual;
  const toggle = (name: string) => {
    const next = shown.includes(name) ? shown.filter((other) => other !== name) : [...shown, name];
    localStorage.setItem(key, JSON.stringify(next));
    setChosen(next);
  };
  const offers = attributes.map((id) => ({ id, label: names.attribute(id) }));
  const chooser = (
    <Picker label="Columns" placeholder="Choose columns" tone="value">
      {(close) => <FixedOffers offers={offers} selected={shown} onPick={toggle} onDone={close} />}
    </Picker>
  );
  return { shown, asked: [...new Set(['id', ...shown, ...attributes.filter(namesContacts)])], chooser };
}

export interface Listed extends Answer {
  /** The attributes that have a column. */
  shown: string[];
  /** The condition that the contacts meet, if it is worth explaining. */
  where: string | undefined;
}

export interface Member {
  id: string;
  called: string;
}

interface Props {
  label: string;
  listed: Listed;
  onRemove?: (member: Member) => void;
}

/** Contacts by name, each with the reasons why it is among them. */
export const MemberTable = memo(function MemberTable({ label, listed, onRemove }: Props) {
  const zone = useZone();
  const names = useNames();
  const [explained, setExplained] = useState<Member & { where: string }>();
  const { where } = listed;
  const memberOf = (row: Row) => ({ id: textOf(row.id), called: contactName(textOf(row.id), row) });
  const actions = (row: Row) => (
    <>
      {where !== undefined && (
        <Button variant="link" onPress={() => setExplained({ ...memberOf(row), where })}>
          why?
        </Button>
      )}
      {onRemove && (
        <Button variant="link" onPress={() => onRemove(memberOf(row))}>
          Remove
        </Button>
      )}
    </>
  );
  const columns: TableColumn<Row>[] = [
    { title: 'Contact', cell: (row) => <ContactLink {...memberOf(row)} /> },
    ...listed.columns.slice(1, 1 + listed.shown.length).map(({ name, type }) => ({
      title: type === 'TIMESTAMP' ? `${names.attribute(name)} (${zone})` : names.attribute(name),
      numeric: isNumeric(type),
      cell: (row: Row) => <AttributeValue cell={row[name]} type={type} />,
    })),
    ...(where !== undefined || onRemove ? [{ title: 'Actions', hideTitle: true, numeric: true, cell: actions }] : []),
  ];
  const close = () => setExplained(undefined);
  return (
    <>
      <Table label={label} columns={columns} rows={records(listed)} />
      {explained && (
        <Dialog wide title={<Plain>{`Why ${explained.called} is in this segment`}</Plain>} onClose={close}>
          <Why contact={explained.id} condition={explained.where} />
          <div className="row end">
            <Button onPress={close}>Close</Button>
          </div>
        </Dialog>
      )}
    </>
  );
});

/** A value as people say it: yes and no for truth values. */
export function AttributeValue({ cell, type }: { cell: Cell | undefined; type: string }) {
  const isTruth = type === 'BOOL' && cell !== null && cell !== undefined;
  return <Value cell={isTruth ? (String(cell) === 'true' ? 'yes' : 'no') : cell} type={type} />;
}

export function ContactLink({ id, called = id }: { id: string; called?: string }) {
  return (
    <a href={href(['contacts', id])}>
      <Plain>{called}</Plain>
    </a>
  );
}
