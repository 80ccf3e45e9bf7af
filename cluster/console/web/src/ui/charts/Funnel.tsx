import { formatNumber, formatShare } from '../format';
import { Bar, Plain } from '../layout';
import { Table, type TableColumn } from '../Table';
import './charts.css';

/** One step. What the server leaves out is null. */
export interface FunnelStep {
  name: string;
  contacts: number | null;
  shareOfFirst: number | null;
  shareOfPrevious: number | null;
  /** The median time since the step before, as people read it. */
  medianTime: string | null;
}

const share = (value: number | null) => (value === null ? '–' : formatShare(value));

const columns: TableColumn<FunnelStep>[] = [
  {
    title: 'Step',
    cell: (step, i) => (
      <>
        <span className="muted">{i + 1}.</span> <Plain>{step.name}</Plain>
      </>
    ),
  },
  { title: 'Picture', hideTitle: true, cell: (step) => <Bar share={step.shareOfFirst ?? 0} /> },
  { title: 'Contacts', numeric: true, cell: ({ contacts }) => <strong>{contacts === null ? '–' : formatNumber(contacts)}</strong> },
  { title: 'Of first', numeric: true, cell: (step) => share(step.shareOfFirst) },
  { title: 'Of previous', numeric: true, cell: (step) => share(step.shareOfPrevious) },
  { title: 'Median time', numeric: true, cell: (step) => step.medianTime ?? '–' },
];

export function Funnel({ label, steps }: { label: string; steps: FunnelStep[] }) {
  return (
    <div className="funnel">
      <Table label={label} columns={columns} rows={steps} />
    </div>
  );
}
