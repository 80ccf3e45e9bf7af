import { LayoutTemplate, ListPlus, Plus } from 'lucide-react';
import { useState } from 'react';
import { useAccess, useQuery, useZone } from '../../api';
import { weeksOfTrend } from '../../builder/history';
import {
  Badge,
  Card,
  Empty,
  LinkButton,
  Loaded,
  Page,
  Select,
  Table,
  TextField,
  formatCount,
  formatNumber,
  formatTime,
  href,
  navigate,
  useRoute,
  type TableColumn,
} from '../../ui';
import { kindWords } from '../../ui/segments';
import { Course, Size, Title, newQueues } from './ListCells';
import { savedSegments, type Saved } from './saved';

const statement = 'SHOW SEGMENTS';

const byName = new Intl.Collator('en', { numeric: true });
const orders = [
  { id: 'name', label: 'By name', compare: (a: Saved, b: Saved) => byName.compare(a.name, b.name) },
  { id: 'saved', label: 'Last saved first', compare: (a: Saved, b: Saved) => Date.parse(b.created) - Date.parse(a.created) },
] as const;

const anyKind = { id: 'any', label: 'All kinds' };
const kinds = [anyKind, ...Object.entries(kindWords).map(([id, label]) => ({ id, label }))];

/** No label is empty. */
const anyLabel = { id: '', label: 'All labels' };

function hasWords({ name, description, labels }: Saved, search: string): boolean {
  const text = [name, name.replaceAll('_', ' '), description, ...labels].join('\n').toLowerCase();
  return (search.toLowerCase().match(/\S+/g) ?? []).every((word) => text.includes(word));
}

function Starts() {
  const mayUpload = useAccess().can('define', 'read');
  return (
    <>
      {mayUpload && (
        <LinkButton href={href(['segments', 'from-list'])}>
          <ListPlus /> From a file or list
        </LinkButton>
      )}
      <LinkButton href={href(['segments', 'templates'])}>
        <LayoutTemplate /> From a template
      </LinkButton>
      <LinkButton variant="primary" href={href(['segments', 'new'])}>
        <Plus /> New segment
      </LinkButton>
    </>
  );
}

export function List() {
  const listed = useQuery(statement);
  return (
    <Page title="Segments" actions={<Starts />}>
      <Card statement={statement}>
        <Loaded remote={listed}>
          {(answer) => {
            const all = savedSegments(answer);
            return all.length > 0 ? (
              <Filtered all={all} />
            ) : (
              <Empty title="There is no segment yet">
                A segment is the contacts who match your conditions.
                <a href={href(['segments', 'templates'])}>Start from a template</a>
              </Empty>
            );
          }}
        </Loaded>
      </Card>
    </Page>
  );
}

/** The choices are in the address, so that Back from a segment finds the list as it was. */
function Filtered({ all }: { all: Saved[] }) {
  const { params } = useRoute();
  const zone = useZone();
  const [queues] = useState(newQueues);
  const choose = (key: string) => (value: string) =>
    navigate(href(['segments'], { ...Object.fromEntries(params), [key]: value }), { replace: true });
  const labels = [anyLabel, ...[...new Set(all.flatMap((saved) => saved.labels))].sort(byName.compare).map((id) => ({ id, label: id }))];
  const search = params.get('q') ?? '';
  const label = labels.find(({ id }) => id === params.get('label')) ?? anyLabel;
  const kind = kinds.find(({ id }) => id === params.get('kind')) ?? anyKind;
  const order = orders.find(({ id }) => id === params.get('order')) ?? orders[0];
  const found = all
    .filter((saved) => hasWords(saved, search))
    .filter((saved) => label === anyLabel || saved.labels.includes(label.id))
    .filter((saved) => kind === anyKind || saved.kind === kind.id)
    .sort(order.compare);
  const columns: TableColumn<Saved>[] = [
    { title: 'Segment', cell: (saved) => <Title saved={saved} /> },
    {
      title: 'Kind',
      cell: ({ kind, error }) => (
        <Badge tone={error ? 'warning' : kind === 'live' ? 'good' : 'neutral'}>{error ? 'Stalled' : kindWords[kind]}</Badge>
      ),
    },
    {
      title: 'Members',
      numeric: true,
      cell: (saved) => (
        <>
          <Size saved={saved} queue={queues.sizes} />
          <Today saved={saved} />
        </>
      ),
    },
    { title: `${weeksOfTrend} weeks`, cell: (saved) => <Course saved={saved} queue={queues.trends} /> },
    { title: 'Saved', numeric: true, cell: ({ created }) => <span className="muted">{formatTime(created, zone).slice(0, 10)}</span> },
  ];
  return (
    <>
      <div className="row list-filters" role="search">
        <TextField label="Find a segment" hideLabel placeholder="Find a segment" type="search" value={search} onChange={choose('q')} />
        {labels.length > 1 && <Select label="Label" hideLabel options={labels} value={label.id} onChange={choose('label')} />}
        <Select label="Kind" hideLabel options={kinds} value={kind.id} onChange={choose('kind')} />
        <Select label="Order" hideLabel options={orders} value={order.id} onChange={choose('order')} />
        <span className="muted">{formatCount(found.length, 'segment')}</span>
      </div>
      {found.length === 0 ? (
        <Empty title="No segment fits">The search looks at names, descriptions and labels.</Empty>
      ) : (
        <Table label="Segments" columns={columns} rows={found} rowKey={({ name }) => name} />
      )}
      <p className="muted small">
        A live segment shows its recorded sizes from its second day on. Other trends use today's contacts and attributes, and are left out
        where these show no change.
      </p>
    </>
  );
}

function Today({ saved: { enteredToday, leftToday } }: { saved: Saved }) {
  if (enteredToday === null || leftToday === null || enteredToday + leftToday === 0) return null;
  return <div className="muted small">{`today ${formatNumber(enteredToday)} in, ${formatNumber(leftToday)} out`}</div>;
}
