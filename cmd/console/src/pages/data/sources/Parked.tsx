import { quoteName, records, textOf, useRemote, useZone, type Row } from '../../../api';
import { Empty, Loaded, Notice, Table, Value, sentence, visibleLines, type TableColumn } from '../../../ui';
import { readAnswer } from '../../query/read';
import { withTypesInWords } from '../types';

/** The messages that a source has set aside, or only the newest of them. */
export function ParkedMessages({ name, newest }: { name: string; newest?: number }) {
  const zone = useZone();
  const statement = `SHOW PARKED OF SOURCE ${quoteName(name)}`;
  const parked = useRemote(statement, async (client, signal) =>
    readAnswer(statement, await client.stream(statement, 'json', { signal }), () => undefined),
  );
  const why = ({ reason, message }: Row) => (
    <>
      <div className="wrap">{sentence(withTypesInWords(textOf(reason)))}</div>
      <code className="wrap muted">{visibleLines(textOf(message))}</code>
    </>
  );
  const columns: TableColumn<Row>[] = [
    { title: `Time (${zone})`, cell: ({ at }) => <Value cell={at} type="TIMESTAMP" /> },
    { title: 'Contact', cell: ({ contact }) => <Value cell={contact} type="TEXT" /> },
    { title: 'Why, and the message', cell: why },
  ];
  return (
    <Loaded remote={parked}>
      {(answer) => (
        <>
          {answer.rows.length > 0 ? (
            <Table label="Messages that were set aside" columns={columns} rows={records(answer).slice(0, newest)} />
          ) : (
            <Empty title="Nothing is set aside" />
          )}
          {answer.isCut && newest === undefined && <Notice>There are more than a page can show. These are the newest.</Notice>}
        </>
      )}
    </Loaded>
  );
}
