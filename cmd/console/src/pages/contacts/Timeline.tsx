import { useState } from 'react';
import { quoteText, records, textOf, useAccess, useQuery, useZone, type Row } from '../../api';
import { campaignLink } from '../../mail/days';
import { reasonWords } from '../../mail/guards';
import { triggerLink } from '../../mail/triggers';
import {
  Badge,
  Button,
  Card,
  Empty,
  ErrorNote,
  Plain,
  Select,
  Table,
  Value,
  sentence,
  useNames,
  type TableColumn,
  type Tone,
} from '../../ui';
import { causeWords } from '../../ui/segments';
import { propertiesOf } from './properties';

const unsentStates: Record<string, [Tone, string]> = {
  waiting: ['neutral', 'waits'],
  'held back': ['warning', 'not sent'],
  parked: ['bad', 'failed'],
};

/** A row of SHOW HELD as an entry. One that waits stands at the time when it is next looked at. */
const entryOfUnsent = (row: Row): Row => ({
  ...row,
  what: 'unsent',
  time: row.held_at ?? (row.state === 'waiting' ? row.until : null) ?? row.due,
});

function Unsent({ row: { state, trigger, campaign, step, channel } }: { row: Row }) {
  const [tone, words] = unsentStates[textOf(state)] ?? ['neutral', textOf(state)];
  return (
    <>
      <Badge tone={tone}>{words}</Badge>{' '}
      <a className="contacts-link" href={campaign ? campaignLink(textOf(campaign)) : triggerLink(textOf(trigger))}>
        <Plain>{textOf(campaign ?? trigger)}</Plain>
      </a>
      <Plain>{`${step === '1' ? '' : `, step ${textOf(step)}`}${channel ? ` by ${textOf(channel)}` : ''}`}</Plain>
    </>
  );
}

function What({ row }: { row: Row }) {
  const names = useNames();
  if (row.what === 'unsent') return <Unsent row={row} />;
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
  if (row.what === 'unsent')
    return <span className="muted">{row.reason ? reasonWords(textOf(row.reason)) : 'The receiver has not accepted it'}</span>;
  const cause = textOf(row.value);
  return cause && <span className="muted">{sentence(causeWords[cause] ?? cause)}</span>;
}

const heldEveryMs = 10_000;
const everything = 'all';
const otherSorts: Record<string, string> = { segments: 'Entering and leaving segments', unsent: 'Messages that were not sent' };
const sortOf = ({ what, name }: Row) => (what === 'event' ? `event ${textOf(name)}` : what === 'unsent' ? what : 'segments');

interface Props {
  contact: string;
  rows: Row[];
  statement: string;
  hasOlder: boolean;
  onMore?: () => void;
}

/** The events of a contact, the live segments that it entered and left, and the messages that it has not got. */
export function Timeline({ contact, rows: stored, statement, hasOlder, onMore }: Props) {
  const held = useQuery(useAccess().can('export') ? `SHOW HELD OF CONTACT ${quoteText(contact)}` : null, { everyMs: heldEveryMs });
  const instantOf = ({ time }: Row) => Date.parse(textOf(time));
  const rows = [...(held.data ? records(held.data) : []).map(entryOfUnsent), ...stored].sort((a, b) => instantOf(b) - instantOf(a));
  const zone = useZone();
  const names = useNames();
  const [sort, setSort] = useState(everything);
  const sorts = new Map(
    rows.map((row) => [sortOf(row), row.what === 'event' ? names.event(textOf(row.name)) : (otherSorts[sortOf(row)] ?? '')]),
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
      {held.error && <ErrorNote error={held.error} />}
      {hasOlder && <div className="row">{onMore ? <Button onPress={onMore}>Show more</Button> : 'Older entries are not shown.'}</div>}
    </Card>
  );
}
