import { useState } from 'react';
import { useAccess, useQuery, useRemote } from '../../api';
import { countEach, countOf } from '../../builder/counting';
import { clockOf, recordedSizes, weeksAgo, weeksOfTrend } from '../../builder/history';
import {
  Badge,
  Card,
  Empty,
  LinkButton,
  Loaded,
  Page,
  Plain,
  Table,
  TextField,
  formatNumber,
  href,
  segmentLink,
  sentence,
  type TableColumn,
} from '../../ui';
import { Sparkline } from '../../ui/charts';
import { inSegment, savedSegments, type Saved } from './saved';

const statement = 'SHOW SEGMENTS';

/** Makes a function that runs jobs one after the other, so that a long list takes one connection and one statement of the server. */
function newQueue() {
  let last: Promise<unknown> = Promise.resolve();
  return <T,>(job: () => Promise<T>): Promise<T> => {
    const result = last.then(job);
    last = result.catch(() => undefined);
    return result;
  };
}

type Queue = ReturnType<typeof newQueue>;

export function List() {
  const listed = useQuery(statement);
  const [search, setSearch] = useState('');
  const [[sizes, trends]] = useState(() => [newQueue(), newQueue()] as const);
  const create = (
    <LinkButton variant="primary" href={href(['segments', 'new'])}>
      New segment
    </LinkButton>
  );
  const columns: TableColumn<Saved>[] = [
    { title: 'Segment', cell: (saved) => <Title saved={saved} /> },
    {
      title: 'Kind',
      cell: ({ kind, error }) => <Badge tone={error ? 'warning' : kind === 'live' ? 'good' : 'neutral'}>{error ? 'stalled' : kind}</Badge>,
    },
    { title: 'Members', numeric: true, cell: (saved) => <Size saved={saved} queue={sizes} /> },
    { title: 'Today', numeric: true, cell: (saved) => <Today saved={saved} /> },
    { title: `${weeksOfTrend} weeks`, cell: (saved) => <Course saved={saved} queue={trends} /> },
  ];
  return (
    <Page title="Segments" actions={create}>
      <Card
        statement={statement}
        aside={<TextField label="Find a segment" hideLabel placeholder="Find a segment" value={search} onChange={setSearch} />}
      >
        <Loaded remote={listed}>
          {(answer) => {
            const all = savedSegments(answer);
            const found = all.filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()));
            if (all.length === 0)
              return <Empty title="There is no segment yet">A segment is the contacts who match your conditions. {create}</Empty>;
            if (found.length === 0) return <Empty title="No segment has this in its name" />;
            return (
              <>
                <Table label="Segments" columns={columns} rows={found} rowKey={({ name }) => name} />
                <p className="muted small">
                  A live segment shows its recorded sizes from its second day on. Other trends use today's contacts and attributes.
                </p>
              </>
            );
          }}
        </Loaded>
      </Card>
    </Page>
  );
}

function Title({ saved: { name, condition } }: { saved: Saved }) {
  return (
    <>
      <a href={segmentLink(name)}>
        <Plain>{name}</Plain>
      </a>
      <code className="listed-condition muted">
        <Plain>{condition?.slice(0, 200) ?? ''}</Plain>
      </code>
    </>
  );
}

/** A segment whose condition is hidden cannot be counted either. */
function useCountable({ kind, condition }: Saved): boolean {
  return useAccess().can('count') && kind !== 'static' && condition !== null;
}

function Size({ saved, queue }: { saved: Saved; queue: Queue }) {
  const key = useCountable(saved) && saved.kind === 'plain' ? saved.name : null;
  const size = useRemote(key, (client, signal) => queue(() => countOf(client, inSegment(saved.name), signal)));
  const members = key === null ? saved.members : size.data;
  return (
    <strong className="loaded" aria-busy={size.pending} title={size.error && sentence(size.error.message)}>
      {typeof members === 'number' ? formatNumber(members) : size.error ? 'failed' : '–'}
    </strong>
  );
}

function Today({ saved: { enteredToday, leftToday } }: { saved: Saved }) {
  if (enteredToday === null || leftToday === null) return null;
  return <span className="muted">{`${formatNumber(enteredToday)} in, ${formatNumber(leftToday)} out`}</span>;
}

function Course({ saved, queue }: { saved: Saved; queue: Queue }) {
  const sizes = useRemote(useCountable(saved) ? saved.name : null, (client, signal) =>
    queue(async () => {
      const recorded = saved.kind === 'live' ? await recordedSizes(client, saved.name, signal) : undefined;
      return (
        recorded?.members ??
        countEach(
          client,
          weeksAgo.map((weeks) => `${inSegment(saved.name)} AS OF ${clockOf(weeks)}`),
          signal,
        )
      );
    }),
  );
  return (
    <div aria-busy={sizes.pending} title={sizes.error && sentence(sizes.error.message)}>
      {sizes.data ? <Sparkline label="Members" values={sizes.data} /> : <span className="muted">–</span>}
    </div>
  );
}
