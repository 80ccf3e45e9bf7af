import { useAccess, useRemote, type Column } from '../../../api';
import { Card, ContactsLink, Empty, Loaded, Notice, formatCount, formatNumber, formatShare } from '../../../ui';
import { Bars } from '../../../ui/charts';
import { distributionOf } from './distribution';

interface Props {
  table: string;
  /** What a row of the table is. */
  noun: string;
  column: Column;
  /** What people call the column. */
  words: string;
}

/** How the values of an attribute or property are distributed. */
export function DistributionCard({ table, noun, column, words }: Props) {
  const access = useAccess();
  const lacking = !access.can('count') ? 'count' : column.personal && !access.can('personal') ? 'personal' : undefined;
  const remote = useRemote(lacking ? null : JSON.stringify([table, column]), (client, signal) =>
    distributionOf(client, table, column, signal),
  );
  const title = `Values of ${words}`;
  return (
    <Card title={title} statement={remote.data?.statement}>
      {lacking && <Notice>To see these values you need the role {lacking}.</Notice>}
      <Loaded remote={remote}>
        {({ parts, total, cut }) => {
          const bars = parts.map(({ label, count, condition }) => {
            const number = formatNumber(count);
            const share = total ? <span className="data-share muted">{formatShare(count / total)}</span> : null;
            return {
              label,
              value: count,
              text: (
                <>
                  {noun === 'contact' && condition !== undefined ? (
                    <ContactsLink condition={condition} title={`${words}: ${label}`}>
                      {number}
                    </ContactsLink>
                  ) : (
                    number
                  )}{' '}
                  {share}
                </>
              ),
            };
          });
          return (
            <>
              {bars.length > 0 ? <Bars label={title} bars={bars} /> : <Empty title="There are no values to show" />}
              <p className="muted small">
                {total !== null && `Of ${formatCount(total, noun)}.`} {cut && 'There are more values than these.'}
              </p>
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
