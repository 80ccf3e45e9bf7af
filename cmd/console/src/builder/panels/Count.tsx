import type { ReactNode } from 'react';
import { useRefresh } from '../../api';
import { Card, ErrorNote, Notice, useNumbers, useText } from '../../ui';
import type { Counted } from '../counting';
import type { Condition } from '../useCondition';

/** The count, and all that makes it less than the count of what is on the screen. */
export function Count({ condition, counted, children }: { condition: Condition; counted: Counted; children?: ReactNode }) {
  const [t, numbers, refresh] = [useText(), useNumbers(), useRefresh()];
  const { count, total, current, blocked } = counted;
  const error = condition.behind ? condition.error : (count.error ?? condition.error);
  const missing = condition.unfinished.size;
  const shown = blocked ? undefined : count.data;
  return (
    <Card title={t('Count')} statement={`COUNT ${condition.text}`.trim()}>
      <div className="loaded" aria-busy={!current && !blocked}>
        <output className={missing > 0 ? 'big-number muted' : 'big-number'} aria-label={t('Contacts in this segment')}>
          {shown === undefined ? '–' : shown === null ? t('Few') : numbers.count(shown)}
        </output>
        <p className="muted">
          {shown === null && t('Fewer than your login may be told.')}
          {typeof shown === 'number' &&
            typeof total === 'number' &&
            t(total === 1 ? '{share} of 1 contact · exact' : '{share} of {total} contacts · exact', {
              share: total > 0 ? numbers.share(shown / total) : '',
              total: numbers.count(total),
            })}
        </p>
      </div>
      {missing > 0 && !error && (
        <Notice tone="warning">
          {t(missing === 1 ? 'Counted without 1 unfinished condition.' : 'Counted without {number} unfinished conditions.', {
            number: String(missing),
          })}
        </Notice>
      )}
      {error && <ErrorNote error={error} onRetry={refresh} />}
      {children}
    </Card>
  );
}
