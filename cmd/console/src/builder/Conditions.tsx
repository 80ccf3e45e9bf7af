import { Undo2 } from 'lucide-react';
import { useMemo, useState } from 'react';
import { quoteTree, useSchema } from '../api';
import { Bar, Button, Card, Loaded, Loading, Notice, Plain, Words, sentenceOf, useNames, useNumbers, useText } from '../ui';
import { Editor } from '../ui/editor';
import { countEach, countEachStatement, useLater, type Count, type Counted } from './counting';
import { useAllowed } from './fitting';
import type * as draft from './model/draft';
import { read } from './model/read';
import type { Scope } from './model/vocabulary';
import { write } from './model/write';
import { RowRemark, useRemarks } from './Remarks';
import { FormContext, UnfinishedContext } from './rows/context';
import { Match, Rows } from './rows/Group';
import type { Condition } from './useCondition';

interface Props {
  condition: Condition;
  counted: Counted;
}

const ofContacts: Scope = {};

/** So long the browser may need to draw the count. A server on the same machine would take its processors meanwhile. */
const drawingMs = 40;

/** The rows that count, each with the condition up to it. */
function prefixes(group: draft.Group): { row: draft.Row; where: string }[] {
  return group.rows.flatMap((row, i) => {
    if (write(row).tree === undefined) return [];
    return { row, where: quoteTree(write({ ...group, rows: group.rows.slice(0, i + 1) }).tree) };
  });
}

/** The condition as rows, with the count after each. */
export function Conditions({ condition, counted }: Props) {
  const [t, allowed, schema] = [useText(), useAllowed(), useSchema()];
  const { draft: group, edit, unfinished, undo } = condition;
  const form = useMemo(() => (schema.data ? { schema: schema.data } : null), [schema.data]);
  const countsSteps = allowed.part('steps');
  const steps = useMemo(() => (countsSteps ? prefixes(group) : []), [group, countsSteps]);
  const remarkOn = useRemarks(group, condition.reading);
  const beforeLast = steps.slice(0, -1).map(({ where }) => where);
  const counts = useLater(counted, beforeLast, (client, _, signal) => countEach(client, beforeLast, signal), {
    afterMs: drawingMs,
    everyMs: counted.everyMs,
  });

  const aside = (row: draft.Row) => {
    const i = steps.findIndex((step) => step.row === row);
    if (i < 0 || counted.blocked) return null;
    const [count, busy] = i === steps.length - 1 ? [counted.count.data, !counted.current] : [counts.data?.[i], counts.pending];
    return <StepCount count={count} busy={busy} total={counted.total} />;
  };
  const below = (row: draft.Row, onChange: (row: draft.Row) => void) => {
    const remark = remarkOn(row);
    return remark && <RowRemark {...{ row, remark, onChange }} />;
  };
  const narrows = group.not === (group.join === 'or');
  const remark = steps.length > 0 && t(narrows ? 'left after each condition' : 'in all after each condition');
  return (
    <Card
      title={t('Conditions')}
      className="conditions"
      statement={steps.length > 1 ? countEachStatement(steps.map(({ where }) => where)) : null}
      aside={
        allowed.part('undo') && (
          <Button variant="quiet" isDisabled={!undo} onPress={undo}>
            <Undo2 /> {t('Undo')}
          </Button>
        )
      }
    >
      {!condition.opened && <Loading />}
      {condition.behind && condition.error && (
        <Notice tone="warning">{t('These rows are not the text below, which cannot be read. Editing them replaces it.')}</Notice>
      )}
      <Loaded remote={{ ...schema, pending: schema.pending && !schema.data }}>
        {() =>
          condition.opened && (
            <FormContext value={form}>
              <div className="root-group">
                <div className="sentence heading">
                  {group.rows.length === 0 ? (
                    t('Everybody is in this segment. Narrow it down by who they are, or by what they did or did not do.')
                  ) : (
                    <Words values={{ all: <Match value={group} onChange={edit} /> }}>{'Contacts who match {all} of these'}</Words>
                  )}
                  <span className="remark">{remark}</span>
                </div>
                <UnfinishedContext value={unfinished}>
                  <Rows scope={ofContacts} value={group} onChange={edit} aside={aside} below={below} />
                </UnfinishedContext>
              </div>
            </FormContext>
          )
        }
      </Loaded>
      {allowed.part('sentence') && <InWords condition={condition} />}
    </Card>
  );
}

/** The last sentence stays until the next has come, so that nothing below it jumps with each key. */
function InWords({ condition: { reading } }: Pick<Props, 'condition'>) {
  const names = useNames();
  const [phrases, setPhrases] = useState(reading?.sentence);
  if (reading && reading.sentence !== phrases) setPhrases(reading.sentence);
  if (!phrases?.length) return null;
  return (
    <p className="english loaded" aria-busy={!reading}>
      <Plain>{sentenceOf(phrases, names)}</Plain>
    </p>
  );
}

function StepCount({ count, total, busy }: { count: Count | undefined; total: Count | undefined; busy: boolean }) {
  const [t, numbers] = [useText(), useNumbers()];
  return (
    <div className="step-count loaded" role="group" aria-label={t('Count so far')} aria-busy={busy}>
      <span className="number">{count === undefined ? '–' : count === null ? t('few') : numbers.count(count)}</span>
      <Bar share={count && total ? count / total : 0} />
    </div>
  );
}

/**
 * The condition as text, while code is shown or the text cannot be read. The editor is the largest part of the console, so it is loaded
 * only once there is a text or a wish for one.
 */
export function ConditionText({ condition: { text, type, behind, error, unfinished, tree, edit } }: Pick<Props, 'condition'>) {
  const [t, allowed] = [useText(), useAllowed()];
  const [wasUnreadable, setWasUnreadable] = useState(false);
  if (behind && error && !wasUnreadable) setWasUnreadable(true);
  const [shownFor, setShownFor] = useState<'text' | 'typing'>();
  if (text !== '' && !shownFor) setShownFor('text');
  if (!allowed.part('text') && !wasUnreadable) return null;
  return (
    <Card title={t('As text')} aside={t('edit either side')}>
      {shownFor ? (
        <Editor
          kind="condition"
          label={t('Condition as text')}
          lines={2}
          autoFocus={shownFor === 'typing'}
          readOnly={unfinished.size > 0}
          value={text}
          onChange={type}
        />
      ) : (
        <Button className="text-invitation" onPress={() => setShownFor('typing')}>
          {t('Or type a condition')}
        </Button>
      )}
      {shownFor && unfinished.size > 0 && (
        <div className="row">
          <span className="muted small">{t('The text lacks what is unfinished, and can be edited once that is finished or removed.')}</span>
          <Button variant="link" onPress={() => edit(read(tree))}>
            {t('Remove what is unfinished')}
          </Button>
        </div>
      )}
    </Card>
  );
}
