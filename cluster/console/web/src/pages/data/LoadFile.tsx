import { useEffect, useRef, useState } from 'react';
import { DropZone, FileTrigger, ProgressBar, Text, isFileDropItem } from 'react-aria-components';
import { asRequestError, useAccess, useClient, useRefresh, useRemote, type Schema } from '../../api';
import { Bar, Button, Card, ErrorNote, FirstSteps, LinkButton, Notice, formatBytes, formatCount, href } from '../../ui';
import { copyStatement, runCopy, withOption, type Manner, type Outcome, type Plan, type Progress } from './copy';
import { PlanForm } from './PlanForm';
import { Notes, Preview, Rejections } from './Preview';

export function LoadFile({ schema, isFirst }: { schema: Schema; isFirst: boolean }) {
  const [file, setFile] = useState<File>();
  const isFilled = schema.attributes.length > 0 || schema.event_types.length > 0;
  return (
    <>
      {isFirst && <FirstSteps current={isFilled ? 2 : 1} />}
      {file ? <ChosenFile file={file} schema={schema} onLeave={() => setFile(undefined)} /> : <FileChooser onChoose={setFile} />}
    </>
  );
}

function FileChooser({ onChoose }: { onChoose: (file?: File) => void }) {
  return (
    <DropZone className="data-drop" onDrop={({ items }) => void items.find(isFileDropItem)?.getFile().then(onChoose)}>
      <div className="empty">
        <Text slot="label" elementType="strong">
          Drop a file of contacts or events here
        </Text>
        <p>CSV, Excel, JSON, Parquet or Arrow, also compressed. You see how it is read before anything is written.</p>
        <FileTrigger onSelect={(files) => onChoose(files?.[0])}>
          <Button variant="primary">Choose a file</Button>
        </FileTrigger>
      </div>
    </DropZone>
  );
}

/** A load from its start on. It runs as long as it has neither an outcome nor was cancelled. */
interface Load {
  statement: string;
  manner: Manner;
  progress?: Progress;
  outcome?: Partial<Outcome>;
  cancelled?: boolean;
}

function useLoad(file: File, plan: Plan) {
  const client = useClient();
  const refresh = useRefresh();
  const [load, setLoad] = useState<Load>();
  const abort = useRef<AbortController>(null);
  const running = load !== undefined && !load.outcome && !load.cancelled;
  useEffect(() => () => abort.current?.abort(), []);
  useEffect(() => {
    if (!running) return;
    const warn = (event: Event) => event.preventDefault();
    window.addEventListener('beforeunload', warn);
    return () => window.removeEventListener('beforeunload', warn);
  }, [running]);

  const start = async (manner: Manner) => {
    const begun = { manner, statement: copyStatement(file.name, plan, manner) };
    const { signal } = (abort.current = new AbortController());
    setLoad(begun);
    try {
      setLoad({ ...begun, outcome: await runCopy(client, begun.statement, file, signal, (progress) => setLoad({ ...begun, progress })) });
    } catch (thrown) {
      setLoad(signal.aborted ? { ...begun, cancelled: true } : { ...begun, outcome: { error: asRequestError(thrown) } });
    }
    refresh();
  };
  return {
    load,
    running,
    start: (manner: Manner) => void start(manner),
    cancel: () => abort.current?.abort(),
    forget: () => setLoad(undefined),
  };
}

function ChosenFile({ file, schema, onLeave }: { file: File; schema: Schema; onLeave: () => void }) {
  const [plan, setPlan] = useState<Plan>({ event: null, options: [] });
  const { load, running, start, cancel, forget } = useLoad(file, plan);
  const [reading, setReading] = useState<Progress>();
  const [columns, setColumns] = useState<string[]>([]);
  const dryRun = load ? null : copyStatement(file.name, plan, { dryRun: true, skip: true });
  const preview = useRemote(dryRun, async (client, signal) => {
    setReading(undefined);
    const outcome = await runCopy(client, dryRun ?? '', file, signal, setReading);
    if (outcome.result.file_columns) setColumns(outcome.result.file_columns);
    return outcome;
  });

  const leave = <Button onPress={onLeave}>Choose another file</Button>;
  if (load && running) {
    return (
      <Card title={file.name} statement={load.statement}>
        <Working label="Loading" progress={load.progress} />
        <div className="row">
          <Button onPress={cancel}>Cancel</Button>
          <span className="muted small">Stay on this page: leaving it stops the load.</span>
        </div>
      </Card>
    );
  }
  if (load) return <Ended name={file.name} load={load} onStart={start} onBack={forget} onLeave={onLeave} />;
  return (
    <>
      <Card title={file.name} aside={formatBytes(file.size)}>
        <PlanForm plan={plan} onChange={setPlan} columns={columns} schema={schema} />
      </Card>
      {preview.pending && (
        <Card>
          <Working label="Reading" progress={reading} />
        </Card>
      )}
      {preview.error && <ErrorNote error={preview.error} onRetry={preview.reload} />}
      {preview.data && !preview.pending ? (
        <Preview
          outcome={preview.data}
          statement={dryRun}
          onLoad={start}
          onAnswer={(option) => setPlan({ ...plan, options: withOption(plan.options, option) })}
        >
          {leave}
        </Preview>
      ) : (
        <div className="row">{leave}</div>
      )}
    </>
  );
}

function Working({ label, progress }: { label: string; progress?: Progress }) {
  const share = progress?.total ? progress.done / progress.total : 0;
  return (
    <div aria-busy>
      <ProgressBar className="stack" aria-label={label} value={share * 100} isIndeterminate={!progress?.total}>
        <span>{progress ? `${label} the file: ${formatCount(progress.rows, 'row')} so far` : 'Sending the file to the server…'}</span>
        <Bar share={share} />
      </ProgressBar>
    </div>
  );
}

interface EndedProps {
  name: string;
  load: Load;
  onStart: (manner: Manner) => void;
  onBack: () => void;
  onLeave: () => void;
}

function Ended({ name, load, onStart, onBack, onLeave }: EndedProps) {
  const access = useAccess();
  const { result, error } = load.outcome ?? {};
  const succeeded = result && !error;
  return (
    <>
      <Card title={name} statement={load.statement}>
        {succeeded && (
          <Notice tone="good">
            {formatCount(result.stored, 'row')} loaded{result.created > 0 && `, with ${formatCount(result.created, 'new contact')}`}.
            {result.rejected > 0 && ` ${formatCount(result.rejected, 'row')} did not fit.`}
          </Notice>
        )}
        {load.cancelled && (
          <Notice tone="warning">The load was cancelled. The rows that are in stay. If you go on, no row counts twice.</Notice>
        )}
        {error && <ErrorNote error={error} />}
        <Notes notes={result?.notes ?? []} />
        <div className="row">
          {succeeded && access.can('count') && (
            <LinkButton variant="primary" href={href(['segments', 'new'])}>
              Build a segment
            </LinkButton>
          )}
          {!succeeded && (
            <Button variant="primary" onPress={() => onStart({ ...load.manner, again: false })}>
              Go on loading
            </Button>
          )}
          {!succeeded && <Button onPress={onBack}>Back to the preview</Button>}
          <Button onPress={onLeave}>Load another file</Button>
        </div>
      </Card>
      {result && <Rejections result={result} />}
    </>
  );
}
