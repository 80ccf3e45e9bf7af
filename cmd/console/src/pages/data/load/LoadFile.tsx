import { Upload } from 'lucide-react';
import { useState } from 'react';
import { DropZone, FileTrigger, ProgressBar, Text, isFileDropItem } from 'react-aria-components';
import type { Schema } from '../../../api';
import { Bar, Button, Card, FirstSteps, Notice, Plain, formatBytes, formatCount, useRoute } from '../../../ui';
import { Agreed } from './Agreed';
import { Columns, type Marks } from './Columns';
import { copiedColumn, type Progress } from './copy';
import { Duplicates } from './Duplicates';
import { Ended } from './Ended';
import type { Sample } from './guess';
import { LeftOutOptOuts } from './LeftOutOptOuts';
import { withOption, type Option } from './options';
import { PastLists } from './PastLists';
import { hasAddresses } from './personal';
import { fieldsOf, type Field, type Plan } from './plan';
import { PlanForm } from './PlanForm';
import { Preview } from './Preview';
import { Obstacle } from './Questions';
import { ReadingOptions } from './ReadingOptions';
import { copyStatement, type Manner } from './statement';
import { Suppression } from './Suppression';
import { useLoad } from './useLoad';
import { useMayMark, usePreview } from './usePreview';

/** A file, with its plan if that is known. */
interface Chosen {
  file: File;
  plan?: Plan;
  isOfUnsubscribed?: boolean;
}

export function LoadFile({ schema, isFirst }: { schema: Schema; isFirst: boolean }) {
  const [chosen, setChosen] = useState<Chosen>();
  const isOfUnsubscribed = useRoute().params.get('rows') === 'unsubscribed';
  if (chosen?.isOfUnsubscribed) return <Suppression file={chosen.file} onLeave={() => setChosen(undefined)} />;
  const isFilled = schema.attributes.length > 0 || schema.event_types.length > 0;
  return (
    <>
      {isFirst && <FirstSteps current={isFilled ? 2 : 1} />}
      {chosen ? (
        <ChosenFile key={chosen.plan ? 'orders' : 'file'} {...chosen} schema={schema} onChoose={setChosen} />
      ) : (
        <>
          <Duplicates schema={schema} />
          <FileChooser isOfUnsubscribed={isOfUnsubscribed} onChoose={(file) => setChosen(file && { file, isOfUnsubscribed })} />
          {isFilled && <PastLists isOpen={isOfUnsubscribed} />}
        </>
      )}
    </>
  );
}

function FileChooser({ isOfUnsubscribed, onChoose }: { isOfUnsubscribed: boolean; onChoose: (file?: File) => void }) {
  return (
    <DropZone className="data-drop" onDrop={({ items }) => void items.find(isFileDropItem)?.getFile().then(onChoose)}>
      <div className="empty">
        <Upload size={28} aria-hidden />
        <Text slot="label" elementType="strong">
          Drop a file of {isOfUnsubscribed ? 'people who want no mail' : 'contacts, orders or other events'} here
        </Text>
        <p>
          {isOfUnsubscribed ? 'CSV or plain text' : 'CSV, Excel, JSON, Parquet or Arrow, also compressed'}. You see how it is read before
          anything is written.
        </p>
        <FileTrigger onSelect={(files) => onChoose(files?.[0])}>
          <Button variant="primary">Choose a file</Button>
        </FileTrigger>
      </div>
    </DropZone>
  );
}

/** Keeps which of the new attributes are to be personal. Addresses and telephone numbers are at first. */
function useMarks(plan: Plan | undefined, sample: Sample | undefined): Marks {
  const [chosen, setChosen] = useState(new Map<string, boolean>());
  const mayMark = useMayMark();
  const canMark = ({ known, isLeftOut }: Field) => mayMark && plan?.event === null && !known && !isLeftOut;
  const seemsPersonal = ({ name, column }: Field) =>
    sample !== undefined && [name, column ?? name].some((called) => hasAddresses(sample, called));
  return {
    canMark,
    isMarked: (field) => canMark(field) && (chosen.get(field.key) ?? seemsPersonal(field)),
    mark: ({ key }, isMarked) => setChosen(new Map(chosen).set(key, isMarked)),
  };
}

function ChosenFile({ file, plan: given, schema, onChoose }: Chosen & { schema: Schema; onChoose: (chosen?: Chosen) => void }) {
  const { load, running, start, cancel, forget } = useLoad(file);
  const planning = usePreview(file, schema, given, load !== undefined);
  const { sample, plan, previewed, last, pending, error } = planning;
  const marks = useMarks(plan, sample);
  const [applied, setApplied] = useState<string[]>([]);
  const optOuts = { file, applied, onApplied: (statement: string) => setApplied([...applied, statement]) };

  if (load && running) {
    return (
      <Card title={file.name} statement={load.statement}>
        {load.state === 'grouping' ? <Working label="Making orders of the lines" /> : <Reading label="Loading" progress={load.progress} />}
        <div className="row">
          <Button onPress={cancel}>Cancel</Button>
          <span className="muted small">Stay on this page: leaving it stops the load.</span>
        </div>
      </Card>
    );
  }
  if (load) {
    const goOn = () => start({ ...load.job, manner: { ...load.job.manner, again: false } });
    const answer = (...options: Option[]) => {
      planning.setPlan({ ...load.job.plan, options: options.reduce(withOption, load.job.plan.options) });
      forget();
    };
    return (
      <>
        <Duplicates schema={schema} />
        {!!load.result?.rejected && <LeftOutOptOuts {...optOuts} plan={load.job.plan} schema={load.job.schema} />}
        <Ended file={file} load={load} onGoOn={goOn} onBack={forget} onAnswer={answer} onChoose={onChoose} />
      </>
    );
  }

  const begin = (agreed: Plan, manner: Manner) => {
    const marked = fieldsOf(agreed, schema).filter(marks.isMarked);
    // A column without values has no type, and makes no attribute.
    const personal = marked.flatMap(({ name }) => {
      const type = copiedColumn(previewed?.result, name)?.type;
      return type ? { name, type } : [];
    });
    start({ plan: agreed, schema, manner, personal, overlap: previewed?.overlap, isRemembered: given === undefined });
  };
  const aside = (
    <>
      {formatBytes(file.size)}
      <Button variant="link" onPress={() => onChoose(undefined)}>
        Choose another file
      </Button>
    </>
  );
  return (
    <>
      <Card title={given ? 'The orders of these lines' : file.name} aside={aside}>
        {planning.earlierFile !== undefined && (
          <Notice>
            <div>
              These are your answers for “<Plain>{planning.earlierFile}</Plain>”, which had{' '}
              {planning.isEarlierAlike ? 'similar' : 'the same'} columns.
            </div>
            <Button onPress={planning.startAfresh}>Start afresh</Button>
          </Notice>
        )}
        {plan && sample && (
          <PlanForm
            onSuppress={() => onChoose({ file, isOfUnsubscribed: true })}
            plan={plan}
            onChange={planning.setPlan}
            sample={sample}
            schema={schema}
          />
        )}
        <ReadingOptions options={planning.options} onChange={planning.setOptions} ofEvents={plan !== undefined && plan.event !== null} />
      </Card>
      {plan && <Agreed plan={plan} onChange={planning.setPlan} asking={planning.asking} />}
      {pending && (
        <Card>
          <Reading label="Reading" progress={planning.progress} />
        </Card>
      )}
      {error && <Obstacle error={error} onAnswer={planning.answer} onRetry={planning.retry} />}
      {previewed === null && (
        <Notice tone="warning">
          {sample?.rows.length === 0
            ? 'The file has no rows that can be read.'
            : 'Which column names the contact? Choose it above: a customer number, or else the email address. If the file begins with a heading, give the line with the names of the columns under “Dates, time zone and other settings”.'}
        </Notice>
      )}
      {previewed && !previewed.error && previewed.result.rejected > 0 && (
        <LeftOutOptOuts {...optOuts} plan={previewed.plan} schema={schema} />
      )}
      {previewed && sample && (
        <Preview
          previewed={previewed}
          file={file}
          sample={sample}
          schema={schema}
          channels={planning.channels}
          lacksAnswer={planning.asking.isOpen}
          statementOf={(manner) => copyStatement(file.name, previewed.plan, schema, manner)}
          onLoad={(manner) => begin(previewed.plan, manner)}
          onChange={planning.setPlan}
          onAnswer={planning.answer}
        />
      )}
      {plan && sample && (
        <Columns
          plan={plan}
          onChange={planning.setPlan}
          sample={sample}
          schema={schema}
          result={last?.result}
          pending={pending}
          marks={marks}
        />
      )}
    </>
  );
}

function Reading({ label, progress }: { label: string; progress?: Progress }) {
  const text = progress ? `${label} the file: ${formatCount(progress.rows, 'row')} so far` : 'Sending the file to the server…';
  return <Working label={label} text={text} share={progress?.total ? progress.done / progress.total : undefined} />;
}

function Working({ label, text = `${label}…`, share }: { label: string; text?: string; share?: number }) {
  return (
    <div aria-busy>
      <ProgressBar className="stack" aria-label={label} value={(share ?? 0) * 100} isIndeterminate={share === undefined}>
        <span>{text}</span>
        <Bar share={share ?? 0} />
      </ProgressBar>
    </div>
  );
}
