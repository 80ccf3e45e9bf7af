import { useState } from 'react';
import { useAction, useClient, useZone, type Warning } from '../../api';
import {
  AnswerTable,
  Card,
  DurationNote,
  ErrorNote,
  Loading,
  MenuButton,
  Notice,
  Tabs,
  Warnings,
  download,
  formatCount,
  formatNumber,
  visibleLines,
} from '../../ui';
import { Chart } from './Chart';
import { filesOfRows, filesOfStatement, type AnswerFile } from './files';
import { maxWatched, type Shown } from './read';
import type { Run } from './run';

const views = [
  { id: 'table', label: 'Table' },
  { id: 'chart', label: 'Chart' },
] as const;

function Rows({ answer, onlyReads }: { answer: Shown; onlyReads: boolean }) {
  const client = useClient();
  const [view, setView] = useState<'table' | 'chart'>('table');
  const zone = useZone();
  const offered = (onlyReads ? filesOfStatement : filesOfRows)(answer, zone);
  const [ofFile, setOfFile] = useState<Warning[]>([]);
  const save = useAction(async ({ ending, content }: AnswerFile) => {
    setOfFile([]);
    download(
      await content(client.reportingTo(setOfFile)),
      `answer${answer.isCut && !onlyReads ? `-first-${answer.rows.length}` : ''}.${ending}`,
    );
  });
  const rows = formatCount(answer.rows.length, 'row');
  const aside = (
    <>
      {answer.isCut ? `the first ${rows}` : `${rows} in ${formatNumber(Math.ceil(answer.elapsedMs))} ms`}
      <MenuButton
        label={save.pending ? 'Downloading…' : 'Download'}
        variant="quiet"
        isDisabled={save.pending}
        items={offered.map((file) => ({ ...file, onAction: () => save.run(file) }))}
      />
    </>
  );
  return (
    <Card title="Answer" aside={aside} statement={answer.statement}>
      {save.error && <ErrorNote error={save.error} />}
      <Warnings warnings={[...answer.warnings, ...ofFile]} />
      {answer.isCut && (
        <Notice>
          The answer is longer than a page can show.{' '}
          {onlyReads ? 'A download has all of it.' : 'A download has only these rows, since the statement is not run again.'}
        </Notice>
      )}
      <Tabs label="Form of the answer" tabs={views} value={view} onChange={setView}>
        {view === 'table' ? <AnswerTable label="Answer" answer={answer} /> : <Chart answer={answer} />}
      </Tabs>
      <DurationNote columns={answer.columns} />
    </Card>
  );
}

export function Result({ run: { state, answer, error, onlyReads = false } }: { run: Run }) {
  if (state === 'done' && answer?.message !== undefined) {
    return (
      <>
        <Notice tone="good">
          <pre className="message">{visibleLines(answer.message)}</pre>
        </Notice>
        <Warnings warnings={answer.warnings} />
      </>
    );
  }
  if (state === 'done' && answer) return <Rows answer={answer} onlyReads={onlyReads} />;
  return (
    <>
      {error && <ErrorNote error={error} />}
      {error?.code === 'UNREACHABLE' && !onlyReads && !answer && (
        <Notice tone="warning">If the statement changes something, it may have done so. Look before you run it again.</Notice>
      )}
      {state === 'canceled' && <Notice>Cancelled.{!answer && ' If the statement had changed something by then, that stays.'}</Notice>}
      {state === 'running' && !answer && <Loading />}
      {answer && (
        <Card title="Who enters and leaves" aside={`the newest ${formatNumber(maxWatched)}`} statement={answer.statement}>
          <AnswerTable label="Transitions" answer={answer} />
        </Card>
      )}
    </>
  );
}
