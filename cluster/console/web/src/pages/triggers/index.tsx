import { useState } from 'react';
import { records, textOf, useQuery } from '../../api';
import { Card, Empty, Loaded, Notice, Page, href, sentence } from '../../ui';
import { Trigger } from './Trigger';

export default function TriggersPage() {
  const triggers = useQuery('SHOW TRIGGERS', { everyMs: 2000 });
  const [message, setMessage] = useState<string>();
  return (
    <Page title="Triggers">
      {message && <Notice tone="good">{sentence(message)}</Notice>}
      <Loaded remote={triggers}>
        {(answer) =>
          answer.rows.length > 0 ? (
            records(answer).map((row) => <Trigger key={textOf(row.trigger)} row={row} onDone={setMessage} />)
          ) : (
            <Card statement={answer.statement}>
              <Empty title="There are no triggers yet">
                A trigger tells another system, such as your mail tool, who enters or leaves a live segment.
                <a href={href(['segments'])}>Open a live segment to add one</a>
              </Empty>
            </Card>
          )
        }
      </Loaded>
    </Page>
  );
}
