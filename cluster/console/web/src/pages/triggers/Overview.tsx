// Triggers and flows as a table with their results. A row asks for its numbers only while it is in sight.
import type { ReactNode } from 'react';
import { records, useQuery, type Remote, type Row } from '../../api';
import { ErrorNote, Plain, formatNumber } from '../../ui';
import { useInSight } from '../../ui/useInSight';
import { useDays } from '../campaigns/days';
import { Contacts, money, percent, shareOf } from '../campaigns/numbers';
import { isReceiver } from '../campaigns/plan';
import { reactionsOf, triggerStatement, withAmounts, type Reaction } from '../campaigns/report';
import { roleTitles, type Assignment } from '../campaigns/roles';
import { mailingOf, resultsEveryMs } from './results';
import { StateBadge } from './StateBadge';
import { sumOf, type Stored } from './stored';
import { countText, useWaiting, waitingText } from './waiting';

export interface Line {
  /** Of the trigger or the flow. */
  name: string;
  /** One trigger, or all steps of a flow. */
  triggers: Stored[];
  title: ReactNode;
}

type Result = 'sent' | Reaction | 'revenue';

function resultsOf(assignment: Assignment): Result[] {
  const reactions = reactionsOf(assignment).filter((of) => of !== 'unsubscribed');
  return ['sent', ...reactions, ...(withAmounts(assignment.roles.bought).length > 0 ? (['revenue'] as const) : [])];
}

export function Overview({ label, lines, assignment: remote }: { label: string; lines: Line[]; assignment: Remote<Assignment> }) {
  const assignment = remote.data;
  const results = assignment ? resultsOf(assignment).map((of) => (of === 'revenue' ? 'Revenue' : roleTitles[of])) : [];
  return (
    <>
      <div className="table-scroll" tabIndex={0} role="group" aria-label={`${label}, scrollable`}>
        <table className="table trigger-overview" aria-label={label}>
          <thead>
            <tr>
              <th scope="col">Name</th>
              <th scope="col">State</th>
              {['Waiting', 'Delivered', ...results].map((title) => (
                <th key={title} scope="col" className="number">
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {lines.map((line) => (
              <OverviewRow key={`${line.triggers.length} ${line.name}`} {...{ line, assignment }} />
            ))}
          </tbody>
        </table>
      </div>
      {remote.error && <ErrorNote error={remote.error} onRetry={remote.reload} />}
    </>
  );
}

function OverviewRow({ line: { name, triggers, title }, assignment }: { line: Line; assignment: Assignment | undefined }) {
  const [ref, isInSight] = useInSight();
  const waiting = useWaiting(triggers, isInSight);
  const remark = (count: number | null, words: string) =>
    Boolean(count) && <p className="muted small nowrap">{`${formatNumber(count ?? 0)} ${words}`}</p>;
  return (
    <tr ref={ref}>
      <td>{title}</td>
      <td>
        <div className="row">
          {[...new Set(triggers.map(({ state }) => state))].map((state) => (
            <StateBadge key={state} state={state} />
          ))}
        </div>
      </td>
      <td className="number">{waitingText(waiting)}</td>
      <td className="number">
        {countText(sumOf(triggers, 'delivered'))}
        {remark(sumOf(triggers, 'heldBack'), 'held back')}
        {remark(sumOf(triggers, 'failed'), 'failed')}
      </td>
      {assignment && <ResultCells {...{ name, triggers, assignment, isInSight }} />}
    </tr>
  );
}

function ResultCells({ name, triggers, assignment, isInSight }: Omit<Line, 'title'> & { assignment: Assignment; isInSight: boolean }) {
  const steps = triggers.map(({ definition }) => definition);
  const [days, hasPlans] = [useDays(), steps.some(isReceiver)];
  const mailing = hasPlans ? undefined : mailingOf(name, steps, assignment, days);
  const report = useQuery(mailing && isInSight ? triggerStatement(mailing) : null, { everyMs: resultsEveryMs });
  const results = resultsOf(assignment);
  if (!mailing || report.error) {
    return (
      <td className="number muted small" colSpan={results.length}>
        <Plain>{report.error?.message ?? (hasPlans ? 'Its results are under Campaigns' : 'Its messages are not recorded')}</Plain>
      </td>
    );
  }
  const cell = (of: Result, numbers: Row) => {
    if (of === 'revenue') return money(numbers.revenue);
    return (
      <>
        <Contacts {...{ mailing, numbers, of }} />
        {of !== 'sent' && numbers.sent !== '0' && <p className="muted small nowrap">{percent(shareOf({ numbers }, of))}</p>}
      </>
    );
  };
  return results.map((of) => (
    <td key={of} className="number" aria-busy={report.pending}>
      {report.data ? cell(of, records(report.data)[0] ?? {}) : '…'}
    </td>
  ));
}
