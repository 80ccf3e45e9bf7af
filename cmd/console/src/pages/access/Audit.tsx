import { useState } from 'react';
import { quoteName, records, textOf, useQuery, useZone, type Row } from '../../api';
import {
  Badge,
  Button,
  Card,
  Empty,
  Loaded,
  Plain,
  Table,
  Value,
  formatCount,
  useShowCode,
  visibleLines,
  type TableColumn,
} from '../../ui';

const firstEntries = 100;
const maxEntries = 10_000;

const actionInWords = (action: string) => action.charAt(0).toUpperCase() + action.slice(1).toLowerCase();

function What({ row }: { row: Row }) {
  const action = textOf(row.action);
  const amounts = [
    Number(row.requests) > 1 && formatCount(textOf(row.requests), 'request'),
    Number(row.rows) > 0 && `${formatCount(textOf(row.rows), 'row')} read`,
    Number(row.written) > 0 && `${formatCount(textOf(row.written), 'row')} written`,
  ];
  return (
    <>
      {useShowCode() ? (
        <code className="wrap">{visibleLines(textOf(row.statement) || action)}</code>
      ) : (
        <Plain>{actionInWords(action)}</Plain>
      )}
      <div className="muted small">{amounts.filter(Boolean).join(' · ')}</div>
    </>
  );
}

export function Audit() {
  const [zone, showsCode] = [useZone(), useShowCode()];
  const [who, setWho] = useState<string>();
  const [limit, setLimit] = useState(firstEntries);
  const statement = `SHOW AUDIT${who === undefined ? '' : ` OF ${quoteName(who)}`} LIMIT ${limit}`;
  const entries = useQuery(statement);

  const caller = (row: Row) => (
    <>
      {row.who ? (
        <Button variant="link" className="flush" onPress={() => setWho(textOf(row.who))}>
          <Plain>{textOf(row.who)}</Plain>
        </Button>
      ) : (
        'no login'
      )}
      <div className="muted small">
        <Plain>{[row.client, row.base].filter(Boolean).map(textOf).join(' · ')}</Plain>
      </div>
    </>
  );
  const columns: TableColumn<Row>[] = [
    { title: `Time (${zone})`, cell: (row) => <Value cell={row.time} type="TIMESTAMP" /> },
    { title: 'Who and where', cell: caller },
    { title: 'What', cell: (row) => <What row={row} /> },
    {
      title: 'Outcome',
      cell: ({ outcome }) => <Badge tone={outcome === 'ok' || outcome === 'started' ? 'neutral' : 'bad'}>{textOf(outcome)}</Badge>,
    },
  ];
  const aside = (
    <>
      {who !== undefined && (
        <Button variant="link" onPress={() => setWho(undefined)}>
          Show everybody
        </Button>
      )}
      <Button variant="quiet" onPress={entries.reload}>
        Refresh
      </Button>
    </>
  );
  return (
    <Card title={who === undefined ? 'Audit log' : `Audit log of ${who}`} aside={aside} statement={statement}>
      <Loaded remote={entries}>
        {(answer) => (
          <>
            {answer.rows.length === 0 ? (
              <Empty title="Nothing is recorded yet">The log has the requests of tokens and users, and failed logins.</Empty>
            ) : (
              <Table label="Audit log" columns={columns} rows={records(answer)} />
            )}
            {!showsCode && <p className="muted small">Turn on “Show code” to see each request in full.</p>}
            {answer.rows.length === limit && limit < maxEntries && (
              <div className="row">
                <Button onPress={() => setLimit(limit * 10)}>Load older entries</Button>
              </div>
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}
