import { quoteName, type Client } from '../../api';
import { Button, Card, Empty } from '../../ui';
import { useLater, type Counted } from '../counting';
import { LoadedLater } from './Later';
import { MemberTable, useColumns } from './MemberTable';

export { ContactLink, useReadableAttributes } from './MemberTable';

const sampleSize = 6;
const columnsAtFirst = 3;

/** Some of the members. They are in no order, so the server need not read the whole base after each edit. */
export function Members({ counted, onShowAll }: { counted: Counted; onShowAll: () => void }) {
  const { shown, asked, chooser } = useColumns(columnsAtFirst);
  const ask = async (client: Client, where: string, signal: AbortSignal) => {
    const statement = `SELECT ${asked.map(quoteName).join(', ')} FROM contacts WHERE ${where} LIMIT ${sampleSize}`;
    return { where, shown, ...(await client.query(statement, { signal })) };
  };
  const sample = useLater(counted, [shown, asked], ask, { everyMs: counted.everyMs });
  const aside = (
    <>
      {chooser}
      <Button variant="link" onPress={onShowAll}>
        Show all
      </Button>
    </>
  );
  return (
    <Card title="Some members" className="members" aside={aside} statement={sample.data?.statement}>
      <LoadedLater remote={sample}>
        {(listed) =>
          listed.rows.length === 0 ? (
            <Empty title="Nobody matches">The counts beside the conditions show where the last ones drop out.</Empty>
          ) : (
            <MemberTable label="Members" listed={listed} />
          )
        }
      </LoadedLater>
    </Card>
  );
}
