import { memo } from 'react';
import { Card } from '../../ui';
import { Trend } from '../../ui/charts';
import { useLater, type Counted } from '../counting';
import { clockOf, historyStatement, recordedSizes, sizesAsOf, weeksOfTrend, type Sizes } from '../history';
import { LoadedLater } from './Later';

/** The trend. `live` names the live segment whose condition is on the screen, and whose true history is then shown. */
export function History({ counted, live }: { counted: Counted; live?: string }) {
  const sizes = useLater(counted, live, async (client, where, signal) => {
    const recorded = live === undefined ? undefined : await recordedSizes(client, live, signal);
    if (recorded && live !== undefined)
      return { ...recorded, statement: historyStatement(live), remark: 'Members at the end of each day, as recorded.' };
    const remark = `${weeksOfTrend} weeks, with today's contacts and attributes.`;
    return { ...(await sizesAsOf(client, where, signal)), statement: `COUNT (${where}) AS OF ${clockOf(weeksOfTrend)}`, remark };
  });
  return (
    <Card title="Trend" statement={sizes.data?.statement}>
      <LoadedLater remote={sizes}>{(data) => <Course {...data} />}</LoadedLater>
    </Card>
  );
}

const Course = memo(function Course({ when, members, remark }: Sizes & { remark: string }) {
  return (
    <div>
      <Trend label="Members over time" bare height={72} x={when} series={[{ name: 'members', values: members }]} />
      <p className="muted small">{remark}</p>
    </div>
  );
});
