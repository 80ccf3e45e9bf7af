// The server's verdict on a hold-out, in words.
import { textOf, type Row } from '../api';
import { Bar, Card, Empty, Figures, Notice, Table, formatNumber, type TableColumn, type Tone } from '../ui';
import { chanceText, percent } from './numbers';

const verdicts: Record<string, { tone: Tone; title: string; reason: string }> = {
  too_early: {
    tone: 'neutral',
    title: 'Too early to tell',
    reason: 'The days that count are not over, and so far the difference could be chance',
  },
  no_clear_effect: { tone: 'neutral', title: 'No clear effect', reason: 'The difference could be chance' },
  not_comparable: {
    tone: 'neutral',
    title: 'No verdict',
    reason: 'The groups were not alike, so the difference need not be the mail’s doing',
  },
  working: { tone: 'good', title: 'It is working', reason: 'The numbers will still move, but this is unlikely to be chance' },
  harming: { tone: 'warning', title: 'It is doing harm', reason: 'The numbers will still move, but this is unlikely to be chance' },
  worked: { tone: 'good', title: 'It worked', reason: 'The difference is unlikely to be chance' },
  harmed: { tone: 'warning', title: 'It did harm', reason: 'The difference is unlikely to be chance' },
};

export const verdictOf = (row: Row) => verdicts[textOf(row.verdict)];

const signed = (value: number, decimals: number) => `${value < 0 ? '−' : '+'}${formatNumber(Math.abs(value).toFixed(decimals))}`;

export function Lift({ row }: { row: Row }) {
  const verdict = verdictOf(row);
  if (!verdict) {
    return (
      <Card title="Did it work?">
        <Empty title="Nothing to compare">Only the purchases of a hold-out tell how many would have bought anyway.</Empty>
      </Card>
    );
  }
  const groups = Object.entries({ Targeted: 'targeted', 'Held out': 'held_out' }).map(([label, column]) => {
    const [contacts, bought] = [Number(row[column]), Number(row[`${column}_bought`])];
    return { label, contacts, bought, rate: bought / contacts };
  });
  const columns: TableColumn<(typeof groups)[number]>[] = [
    { title: 'Group', cell: ({ label }) => <strong>{label}</strong> },
    { title: 'Contacts', numeric: true, cell: ({ contacts }) => formatNumber(contacts) },
    { title: 'Bought', numeric: true, cell: ({ bought }) => formatNumber(bought) },
    { title: 'Rate', numeric: true, cell: ({ rate }) => <strong>{percent(rate, 2)}</strong> },
    { title: 'Picture', hideTitle: true, cell: ({ rate }) => <Bar share={rate / Math.max(...groups.map((group) => group.rate))} /> },
  ];
  const figures = [
    { label: 'Lift', value: `${signed(Number(row.lift) * 100, 2)} points`, remark: 'against the hold-out' },
    ...(row.added_revenue ? [{ label: 'Revenue added', value: signed(Number(row.added_revenue), 0), remark: 'a rough estimate' }] : []),
  ];
  return (
    <Card title="Did it work?">
      <Notice tone={verdict.tone}>
        <div className="campaign-verdict">
          <h3>{verdict.title}</h3>
          {verdict.reason}
          {row.p_value && ` (${chanceText(row.p_value)})`}.
        </div>
      </Notice>
      {verdict.tone !== 'neutral' && <Figures figures={figures} />}
      <div className="campaign-groups">
        <Table label="Groups" columns={columns} rows={groups} />
      </div>
    </Card>
  );
}
