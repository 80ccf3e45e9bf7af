import { useState } from 'react';
import { Exact, records, textOf, useAccess, useQuery, type Row } from '../../api';
import {
  Button,
  Card,
  Loaded,
  Notice,
  Plain,
  Table,
  Value,
  formatDuration,
  sentence,
  useShowCode,
  visibleLines,
  type TableColumn,
} from '../../ui';
import { Confirm } from '../../ui/Confirm';

const statement = 'SHOW QUERIES';

const textOfStatement = (row: Row) => <code className="wrap">{visibleLines(textOf(row.statement))}</code>;

export function Running() {
  const showsCode = useShowCode();
  const running = useQuery(statement, { everyMs: 2000 });
  const seesAll = useAccess().canEverywhere('admin');
  const [ending, setEnding] = useState<Row>();
  const [message, setMessage] = useState<string>();
  const columns: TableColumn<Row>[] = [
    ...(showsCode ? [{ title: 'Statement', cell: textOfStatement }] : []),
    { title: 'Base', cell: (row) => <Value cell={row.base} type="TEXT" /> },
    { title: 'From', cell: ({ who, client, node }) => <Plain>{[who, client, node].filter(Boolean).map(textOf).join(' · ')}</Plain> },
    { title: 'For', numeric: true, cell: (row) => formatDuration(`${textOf(row.seconds)}s`) },
    { title: 'Rows', numeric: true, cell: (row) => <Value cell={row.rows} type="INT" /> },
    {
      title: 'Cancel',
      hideTitle: true,
      numeric: true,
      cell: (row) => (
        <Button variant="link" onPress={() => setEnding(row)}>
          Cancel…
        </Button>
      ),
    },
  ];
  return (
    <Card title={seesAll ? 'Running statements' : 'Your running statements'} statement={statement}>
      {message && <Notice tone="good">{sentence(message)}</Notice>}
      <Loaded remote={running}>
        {(answer) =>
          answer.rows.length === 0 ? (
            <p className="muted">Nothing is running.</p>
          ) : (
            <Table label="Running statements" columns={columns} rows={records(answer)} rowKey={(row) => textOf(row.query)} />
          )
        }
      </Loaded>
      {!showsCode && !!running.data?.rows.length && <p className="muted small">Turn on “Show code” to see what they are.</p>}
      {ending && (
        <Confirm
          title="End this statement?"
          statement={`KILL ${new Exact(textOf(ending.query)).text}`}
          submitLabel="End it"
          danger
          onDone={setMessage}
          onClose={() => setEnding(undefined)}
        >
          {showsCode && textOfStatement(ending)}
          <p>Whoever sent it gets an error. What it has changed so far stays.</p>
        </Confirm>
      )}
    </Card>
  );
}
