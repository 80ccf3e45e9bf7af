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
import { maxWatched, type Shown } from './read';
import type { Run } from './run';

interface AnswerFile {
  label: string;
  description?: string;
  format: string;
  excel: boolean;
  timezone?: string;
}

const files: AnswerFile[] = [
  { label: 'CSV for spreadsheets', description: 'No text is run as a formula', format: 'csv', excel: true },
  { label: 'CSV', description: 'Every value as it is, but a formula gets an apostrophe', format: 'csv', excel: false },
  { label: 'JSON', format: 'json', excel: false },
  { label: 'Parquet', format: 'parquet', excel: false },
];

/** Says that a file for programs has its times in UTC, and offers it in the base's zone too. */
function inBothZones(file: AnswerFile, timezone: string): AnswerFile[] {
  if (file.excel) return [file];
  return [
    { ...file, description: 'Times are in UTC' },
    { ...file, label: `${file.label} in local time`, description: `Times are in ${timezone}`, timezone },
  ];
}

const views = [
  { id: 'table', label: 'Table' },
  { id: 'chart', label: 'Chart' },
] as const;

function Rows({ answer }: { answer: Shown }) {
  const client = useClient();
  const [view, setView] = useState<'table' | 'chart'>('table');
  const zone = useZone();
  const hasLocalTimes = zone !== 'UTC' && answer.columns.some(({ type }) => type === 'TIMESTAMP');
  const offered = hasLocalTimes ? files.flatMap((file) => inBothZones(file, zone)) : files;
  const [ofFile, setOfFile] = useState<Warning[]>([]);
  const save = useAction(async ({ format, excel, timezone }: AnswerFile) => {
    setOfFile([]);
    download(await client.reportingTo(setOfFile).export(answer.statement, format, { excel, timezone }), `answer.${format}`);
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
      {answer.isCut && <Notice>The answer is longer than a page can show. A download has all of it.</Notice>}
      <Tabs label="Form of the answer" tabs={views} value={view} onChange={setView}>
        {view === 'table' ? <AnswerTable label="Answer" answer={answer} /> : <Chart answer={answer} />}
      </Tabs>
      <DurationNote columns={answer.columns} />
    </Card>
  );
}

export function Result({ run: { state, answer, error } }: { run: Run }) {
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
  if (state === 'done' && answer) return <Rows answer={answer} />;
  return (
    <>
      {error && <ErrorNote error={error} />}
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
