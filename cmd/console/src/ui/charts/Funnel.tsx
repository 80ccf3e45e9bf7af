import type { ReactNode } from 'react';
import { formatShare } from '../format';
import { Plain } from '../layout';
import { Table, type TableColumn } from '../Table';
import './charts.css';

/** One step. What the server leaves out is null. */
export interface FunnelStep {
  name: string;
  contacts: ReactNode;
  /** Those of the step before who did not come to this one. */
  dropped: ReactNode;
  shareOfFirst: number | null;
  shareOfPrevious: number | null;
  /** The median time since the step before, as people read it. */
  medianTime: string | null;
}

const share = (value: number | null) => (value === null ? '–' : formatShare(value));
const percent = (value: number | null | undefined) => `${(value ?? 0) * 100}%`;

const numbered = (step: FunnelStep, i: number) => (
  <>
    <span className="muted">{i + 1}.</span> <Plain>{step.name}</Plain>
  </>
);

const columns: TableColumn<FunnelStep>[] = [
  { title: 'Step', cell: numbered },
  { title: 'Reached it', numeric: true, cell: ({ contacts }) => <strong>{contacts}</strong> },
  { title: 'Dropped off before it', numeric: true, cell: ({ dropped }) => dropped },
  { title: 'Of first step', numeric: true, cell: (step) => share(step.shareOfFirst) },
  { title: 'Of step before', numeric: true, cell: (step) => share(step.shareOfPrevious) },
  { title: 'Median time', numeric: true, cell: (step) => step.medianTime ?? '–' },
];

/** A column for each step, whose pale part is those who dropped off, and the numbers as a table. */
export function Funnel({ label, steps }: { label: string; steps: FunnelStep[] }) {
  return (
    <div className="funnel">
      <div className="funnel-axis" aria-hidden>
        {[100, 75, 50, 25, 0].map((mark) => (
          <div key={mark}>{mark} %</div>
        ))}
      </div>
      <div className="funnel-steps" aria-hidden>
        {steps.map((step, i) => (
          <div key={i}>
            <div className="funnel-column">
              <span className="before" style={{ height: percent(steps[i - 1]?.shareOfFirst) }} />
              <span className="reached" style={{ height: percent(step.shareOfFirst) }} />
              <strong style={{ bottom: percent(step.shareOfFirst) }}>{share(step.shareOfFirst)}</strong>
            </div>
            {numbered(step, i)}
          </div>
        ))}
      </div>
      <Table label={label} columns={columns} rows={steps} />
    </div>
  );
}
