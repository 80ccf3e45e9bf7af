import { memo } from 'react';
import { Card } from '../../ui';
import { Trend } from '../../ui/charts';
import { useLater, type Counted } from '../counting';
import { clockOf, historyStatement, recordedSizes, showsChange, sizesAsOf, weeksOfTrend, type Sizes } from '../history';
import { LoadedLater } from './Later';

/** The trend. `live` names the live segment whose condition is on the screen, and whose true history is then shown. */
export function History({ counted, live }: { counted: Counted; live?: string }) {
  const sizes = useLater(counted, live, async (client, where, signal) => {
    const recorded = live === undefined ? undefined : await recordedSizes(client, live, signal);
    if (recorded && live !== undefined) return { ...recorded, statement: historyStatement(live), isRecorded: true };
    return { ...(await sizesAsOf(client, where, signal)), statement: `COUNT (${where}) AS OF ${clockOf(weeksOfTrend)}`, isRecorded: false };
  });
  return (
    <Card title="Trend" statement={sizes.data?.statement}>
      <LoadedLater remote={sizes}>
        {(data) =>
          data.isRecorded || showsChange(data.members) ? (
            <Course {...data} />
          ) : (
            <p className="muted small">
              No trend is known: attributes without a history have only today's values, and with them the count has not changed.{' '}
              {live === undefined ? 'A live segment records' : 'From tomorrow on this shows'} its true size day by day.
            </p>
          )
        }
      </LoadedLater>
    </Card>
  );
}

const Course = memo(function Course({ when, members, isRecorded }: Sizes & { isRecorded: boolean }) {
  return (
    <div>
      <Trend label="Members over time" height={140} x={when} series={[{ name: 'Members', values: members }]} />
      <p className="muted small">
        {isRecorded
          ? 'Members at the end of each day, as recorded.'
          : `${members.length - 1} weeks, with today's contacts, and today's values of attributes without a history.`}
      </p>
    </div>
  );
});
