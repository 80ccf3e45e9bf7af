import type { ReactNode } from 'react';
import { useRefresh } from '../../api';
import { Card, ErrorNote, Notice, formatCount, formatNumber, formatShare } from '../../ui';
import type { Counted } from '../counting';
import type { Condition } from '../useCondition';

/** The count, and all that makes it less than the count of what is on the screen. */
export function Count({ condition, counted, children }: { condition: Condition; counted: Counted; children?: ReactNode }) {
  const refresh = useRefresh();
  const { count, total, current, blocked } = counted;
  const error = condition.behind ? condition.error : (count.error ?? condition.error);
  const missing = condition.unfinished.size;
  const shown = blocked ? undefined : count.data;
  return (
    <Card title="Count" statement={`COUNT ${condition.text}`.trim()}>
      <div className="loaded" aria-busy={!current && !blocked}>
        <output className={missing > 0 ? 'big-number muted' : 'big-number'} aria-label="Contacts in this segment">
          {shown === undefined ? '–' : shown === null ? 'Few' : formatNumber(shown)}
        </output>
        <p className="muted">
          {shown === null && 'Fewer than your login may be told.'}
          {typeof shown === 'number' &&
            typeof total === 'number' &&
            `${total > 0 ? `${formatShare(shown / total)} ` : ''}of ${formatCount(total, 'contact')} · exact`}
        </p>
      </div>
      {missing > 0 && !error && <Notice tone="warning">Counted without {formatCount(missing, 'unfinished condition')}.</Notice>}
      {error && <ErrorNote error={error} onRetry={refresh} />}
      {children}
    </Card>
  );
}
