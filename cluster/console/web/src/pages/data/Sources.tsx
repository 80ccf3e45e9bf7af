import { useState } from 'react';
import { numberOf, quoteName, records, textOf, useAccess, useQuery, useZone, type Row } from '../../api';
import { AnswerTable, Badge, Button, Card, Empty, Loaded, Notice, Plain, Statement, Table, Value } from '../../ui';
import { formatCount, formatDuration, formatTime, href, sentence, type TableColumn, type Tone } from '../../ui';
import { Confirm } from '../../ui/Confirm';
import { Warnings } from '../../ui/Warnings';

const showSources = 'SHOW SOURCES';
const tones: Record<string, Tone> = { running: 'good', failing: 'bad', stopped: 'bad' };

const isHalted = (source: Row) => source.state === 'paused' || source.state === 'stopped';

function figure(title: string, column: string): TableColumn<Row> {
  return { title, numeric: true, cell: (row) => <Value cell={row[column]} type="INT" /> };
}

/** The sources of the base, renewed every few seconds, and the parked messages of one of them. */
export function Sources({ chosen }: { chosen?: string }) {
  const canControl = useAccess().can('define', 'ingest');
  const zone = useZone();
  const sources = useQuery(showSources, { everyMs: 3000 });
  const [switching, setSwitching] = useState<Row>();
  const control = (row: Row) => (
    <Button variant="link" onPress={() => setSwitching(row)}>
      {isHalted(row) ? 'Resume' : 'Pause'}
    </Button>
  );
  const columns: TableColumn<Row>[] = [
    { title: 'Source', cell: (row) => <SourceName source={row} /> },
    { title: 'State', cell: ({ state }) => <Badge tone={tones[textOf(state)]}>{textOf(state)}</Badge> },
    figure('Per second', 'per_second'),
    figure('Received', 'received'),
    figure('Stored', 'stored'),
    figure('Refused', 'refused'),
    { title: 'Parked', numeric: true, cell: (row) => <ParkedCount source={row} /> },
    { title: 'Lag', numeric: true, cell: lagOf },
    {
      title: `Last message (${zone})`,
      cell: (row) => (
        <span className="small">
          <Value cell={row.last_at} type="TIMESTAMP" />
        </span>
      ),
    },
    ...(canControl ? [{ title: 'Action', hideTitle: true, cell: control }] : []),
  ];
  return (
    <>
      <Card title="Sources" statement={showSources}>
        <Loaded remote={sources}>
          {(answer) => {
            const rows = records(answer);
            if (rows.length === 0) return <NoSources />;
            return (
              <>
                <Table label="Sources" rows={rows} rowKey={({ name }) => textOf(name)} columns={columns} />
                {rows
                  .filter(({ error }) => error)
                  .map(({ name, error, error_at }) => (
                    <Notice key={textOf(name)} tone="warning">
                      <span>
                        Last error of <Plain>{textOf(name)}</Plain>
                        {error_at && ` at ${formatTime(textOf(error_at), zone)}`}: {sentence(textOf(error))}
                      </span>
                    </Notice>
                  ))}
                <Warnings warnings={answer.warnings} />
              </>
            );
          }}
        </Loaded>
      </Card>
      {chosen && <Parked key={chosen} source={chosen} />}
      {switching && <PauseOrResume source={switching} onClose={() => setSwitching(undefined)} />}
    </>
  );
}

function lagOf({ lag, lag_seconds }: Row): string {
  const parts = [lag && formatCount(textOf(lag), 'message'), lag_seconds && formatDuration(`${textOf(lag_seconds)}s`)];
  return parts.filter(Boolean).join(', ') || '–';
}

function SourceName({ source: { name, kind, into } }: { source: Row }) {
  return (
    <>
      <strong>
        <Plain>{textOf(name)}</Plain>
      </strong>
      <div className="muted small">
        <Plain>{textOf(kind).toLowerCase() + (into ? ` into ${textOf(into)}` : '')}</Plain>
      </div>
    </>
  );
}

function ParkedCount({ source: { name, parked } }: { source: Row }) {
  const count = <Value cell={parked} type="INT" />;
  if (!numberOf(parked)) return count;
  return (
    <a href={href(['data', 'sources', textOf(name)])} aria-label={`${formatCount(textOf(parked), 'parked message')} of ${textOf(name)}`}>
      {count}
    </a>
  );
}

function NoSources() {
  return (
    <Empty title="This base has no source yet">
      <p>A source takes data as it arrives, such as the events of your site. This statement makes one on the page Query:</p>
      <Statement text="CREATE SOURCE site TRACKING" />
    </Empty>
  );
}

function Parked({ source }: { source: string }) {
  const statement = `SHOW PARKED OF SOURCE ${quoteName(source)}`;
  const parked = useQuery(statement);
  return (
    <Card title={`Parked messages of ${source}`} aside="they arrived, but did not fit" statement={statement}>
      <Loaded remote={parked}>
        {(answer) =>
          answer.rows.length > 0 ? <AnswerTable label="Parked messages" answer={answer} /> : <Empty title="Nothing is parked" />
        }
      </Loaded>
    </Card>
  );
}

function PauseOrResume({ source, onClose }: { source: Row; onClose: () => void }) {
  const [verb, name] = [isHalted(source) ? 'Resume' : 'Pause', textOf(source.name)];
  const statement = `${verb.toUpperCase()} SOURCE ${quoteName(name)}`;
  return (
    <Confirm
      title={<Plain>{`${verb} ${name}?`}</Plain>}
      statement={statement}
      submitLabel={verb}
      onClose={onClose}
      onDone={() => undefined}
    >
      <p>{isHalted(source) ? 'It takes data again.' : 'It takes no data until it is resumed.'}</p>
    </Confirm>
  );
}
