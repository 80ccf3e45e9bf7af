import { LoaderCircle } from 'lucide-react';
import { useEffect, useState } from 'react';
import { numberOf, quoteName, records, textOf, useAccess, useQuery, useRefresh, useZone, type Row, type Schema } from '../../../api';
import { Card, Notice, Plain, formatCell, formatCount, formatTime, href, sentence, useNames } from '../../../ui';
import { ParkedMessages } from './Parked';
import { showSources } from './sources';

/** What else may have become of a message, by the columns of SHOW SOURCES. */
const fates: [column: string, one: string, many: string, why: string][] = [
  ['unmatched', 'message was', 'messages were', 'not stored, because no contact has the address yet'],
  ['skipped', 'message was', 'messages were', 'of a kind that this source does not store'],
  ['duplicates', 'message was', 'messages were', 'stored before, and not counted again'],
  ['outdated', 'message was', 'messages were', 'older than the stored values'],
  ['erased', 'message was', 'messages were', 'dropped, because the contact has been deleted since'],
  ['suppressed', 'message was', 'messages were', 'dropped, because the person was erased and may not come back'],
  ['lost', 'message', 'messages', 'did not fit, and there was no room to set more aside'],
];

/** Waits for messages, and says what became of those that have come since it was opened. */
export function Arrival({ row, schema }: { row: Row; schema: Schema }) {
  const [before] = useState(row);
  const refresh = useRefresh();
  const mayReadParked = useAccess().can('personal');
  const since = (column: string) => Math.max(0, (numberOf(row[column]) ?? 0) - (numberOf(before[column]) ?? 0));
  const [received, stored, parked] = [since('received'), since('stored'), since('parked')];
  const hasNewError = row.error !== null && row.error_at !== before.error_at;
  const isErrorCurrent = hasNewError && !(Date.parse(textOf(row.last_at)) > Date.parse(textOf(row.error_at)));
  const hasStored = stored > 0;
  // The first message may have made a type of events.
  useEffect(() => void (hasStored && refresh()), [hasStored, refresh]);
  const isFirst = before.last_at === null;
  return (
    <Card title={isFirst ? '2. Send a first message' : '2. Send a message'} statement={showSources}>
      {row.state === 'paused' && <Notice tone="warning">This source is paused, and takes no messages.</Notice>}
      {received === 0 && (
        <p className="data-named" role="status">
          <LoaderCircle size={16} className="data-waiting" aria-hidden /> Waiting for {isFirst ? 'the first' : 'the next'} message…
        </p>
      )}
      {isErrorCurrent && <Notice tone="bad">A request came, but was not taken. {sentence(textOf(row.error))}</Notice>}
      {hasStored && <Notice tone="good">It works: {formatCount(received, 'message has', 'messages have')} arrived.</Notice>}
      {fates.map(
        ([column, one, many, why]) =>
          since(column) > 0 && (
            <Notice key={column} tone="warning">
              {formatCount(since(column), one, many)} {why}.
            </Notice>
          ),
      )}
      {parked > 0 && (
        <Notice tone="warning">{formatCount(parked, 'message')} arrived, but did not fit, and can be tried again for 7 days.</Notice>
      )}
      {parked > 0 && mayReadParked && <ParkedMessages key={parked} name={textOf(row.name)} newest={Math.min(parked, 3)} />}
      <NewData schema={schema} into={textOf(row.into)} changes={stored} />
      {received === 0 && !hasNewError && (
        <p className="muted small">If nothing comes, the sender has another key or does not reach this server. Its own log says which.</p>
      )}
    </Card>
  );
}

const mostTypes = 4;

/** The newest events of the source's types that have grown since it was opened. Without `into` it may write any. `changes` renews it. */
function NewData({ schema, into, changes }: { schema: Schema; into: string; changes: number }) {
  const counted = useQuery('SHOW EVENTS');
  const [before, setBefore] = useState(counted.data);
  if (!before && counted.data) setBefore(counted.data);
  const { reload } = counted;
  useEffect(() => void (changes > 0 && reload()), [changes, reload]);
  if (!before || !counted.data || changes === 0) return null;

  const totals = (rows: Row[]) =>
    new Map(rows.filter(({ property }) => property === null).map((row) => [textOf(row.event), Number(row.events)]));
  const earlier = totals(records(before));
  const isOwn = (type: string) => into === '' || type === into || type.startsWith(`${into}_`);
  const grown = [...totals(records(counted.data))].filter(([type, events]) => isOwn(type) && events > (earlier.get(type) ?? 0));
  const opened = new Date(before.clock).toISOString();
  return grown.slice(0, mostTypes).map(([type, events]) => (
    // A provider's test message may have an old time. It can be told from the stored events only if there were none.
    <NewestEvent key={`${type} ${events}`} type={type} since={earlier.get(type) ? opened : undefined} schema={schema} />
  ));
}

function NewestEvent({ type, since, schema }: { type: string; since?: string; schema: Schema }) {
  const names = useNames();
  const zone = useZone();
  const statement = `SELECT * FROM ${quoteName(type)}${since ? ' WHERE time >= $since' : ''} ORDER BY time DESC LIMIT 1`;
  const { data } = useQuery(statement, { params: since ? { since } : undefined });
  const [event] = data ? records(data) : [];
  if (!event) return null;
  const properties = schema.event_types.find(({ name }) => name === type)?.properties ?? [];
  return (
    <section className="data-offer stack" aria-label={`The newest ${names.event(type)}`}>
      <p>
        <strong>
          <Plain>{names.event(type)}</Plain>
        </strong>{' '}
        of{' '}
        <a href={href(['contacts', textOf(event.contact)])}>
          <Plain>{textOf(event.contact)}</Plain>
        </a>{' '}
        <span className="muted">at {formatTime(textOf(event.time), zone)}</span>
      </p>
      {since && <p className="muted small">This is the newest event of its kind. It may have come another way than through this source.</p>}
      <dl className="data-facts">
        {properties
          .filter(({ name }) => (event[name] ?? null) !== null)
          .map(({ name, type: ofProperty }) => (
            <div key={name}>
              <dt className="label">
                <Plain>{names.property(type, name)}</Plain>
              </dt>
              <dd className="wrap">{formatCell(event[name], ofProperty, zone)}</dd>
            </div>
          ))}
      </dl>
    </section>
  );
}
