import { Client, records, textOf, useRemote, type Row } from '../../api';
import { Card, Loaded, formatBytes } from '../../ui';
import { Bars } from '../../ui/charts';

const statement = 'SHOW STORAGE';
const maxBases = 20;

const bar = (label: string, { bytes }: Row) => ({ label, value: Number(bytes), text: formatBytes(Number(bytes)) });

export function Memory() {
  // Asked in a base, the statement is about that base alone.
  const storage = useRemote(statement, ({ send }, signal) => new Client(send, '').query(statement, { signal }), { everyMs: 30_000 });
  return (
    <Card title="Memory" statement={statement}>
      <Loaded remote={storage}>
        {(answer) => {
          const rows = records(answer);
          const bases = rows.filter(({ part }) => part === 'total').sort((a, b) => Number(b.bytes) - Number(a.bytes));
          return (
            <>
              <h3 className="label">{bases.length > maxBases ? `The ${maxBases} largest bases` : 'Bases'}</h3>
              <Bars label="Memory of bases" bars={bases.slice(0, maxBases).map((row) => bar(textOf(row.base), row))} />
              <h3 className="label">This node's process</h3>
              <Bars
                label="Memory of the process"
                bars={rows.filter(({ part }) => part === 'process').map((row) => bar(textOf(row.name), row))}
              />
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
