import { useMemo, useState } from 'react';
import { quoteTree, useSchema } from '../api';
import { Bar, Button, Card, Loaded, Loading, Notice, formatNumber, sentence } from '../ui';
import { Editor } from '../ui/editor';
import { countEach, countEachStatement, useLater, type Count, type Counted } from './counting';
import type * as draft from './model/draft';
import { read } from './model/read';
import type { Scope } from './model/vocabulary';
import { write } from './model/write';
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
  const schema = useSchema();
  const { draft: group, edit, unfinished, undo } = condition;
  const form = useMemo(() => (schema.data ? { schema: schema.data } : null), [schema.data]);
  const steps = useMemo(() => prefixes(group), [group]);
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
  const narrows = group.not === (group.join === 'or');
  const remark = steps.length > 0 && (narrows ? 'left after each condition' : 'in all after each condition');
  return (
    <Card
      title="Conditions"
      className="conditions"
      statement={steps.length > 1 ? countEachStatement(steps.map(({ where }) => where)) : null}
      aside={
        <Button variant="quiet" isDisabled={!undo} onPress={undo}>
          Undo
        </Button>
      }
    >
      {!condition.opened && <Loading />}
      {condition.behind && condition.error && (
        <Notice tone="warning">These rows are not the text below, which cannot be read. Editing them replaces it.</Notice>
      )}
      <Loaded remote={{ ...schema, pending: schema.pending && !schema.data }}>
        {() =>
          condition.opened && (
            <FormContext value={form}>
              <div className="root-group">
                <div className="sentence heading">
                  {group.rows.length === 0 ? (
                    <>
                      Everybody is in this segment. Narrow it down by who they are (attribute), what they did or did not do (behaviour), or
                      how much (aggregate).
                    </>
                  ) : (
                    <>
                      Contacts who match <Match value={group} onChange={edit} /> of these
                    </>
                  )}
                  <span className="remark">{remark}</span>
                </div>
                <UnfinishedContext value={unfinished}>
                  <Rows scope={ofContacts} value={group} onChange={edit} aside={aside} />
                </UnfinishedContext>
              </div>
            </FormContext>
          )
        }
      </Loaded>
    </Card>
  );
}

function StepCount({ count, total, busy }: { count: Count | undefined; total: Count | undefined; busy: boolean }) {
  return (
    <div className="step-count loaded" role="group" aria-label="Count so far" aria-busy={busy}>
      <span className="number">{count === undefined ? '–' : count === null ? 'few' : formatNumber(count)}</span>
      <Bar share={count && total ? count / total : 0} />
    </div>
  );
}

/** The condition as text. The editor is the largest part of the console, so it is loaded only once there is a text or a wish for one. */
export function ConditionText({ condition: { text, type, reading, unfinished, tree, edit } }: Pick<Props, 'condition'>) {
  const [shownFor, setShownFor] = useState<'text' | 'typing'>();
  if (text !== '' && !shownFor) setShownFor('text');
  return (
    <Card title="As text" aside="edit either side">
      {shownFor ? (
        <Editor
          kind="condition"
          label="Condition as text"
          lines={2}
          autoFocus={shownFor === 'typing'}
          readOnly={unfinished.size > 0}
          value={text}
          onChange={type}
        />
      ) : (
        <Button className="text-invitation" onPress={() => setShownFor('typing')}>
          Or type a condition
        </Button>
      )}
      {shownFor && unfinished.size > 0 && (
        <div className="row">
          <span className="muted small">The text lacks what is unfinished, and can be edited once that is finished or removed.</span>
          <Button variant="link" onPress={() => edit(read(tree))}>
            Remove what is unfinished
          </Button>
        </div>
      )}
      <p className="muted small english">{reading?.sentence && sentence(`contacts for whom ${reading.sentence}`)}</p>
    </Card>
  );
}
