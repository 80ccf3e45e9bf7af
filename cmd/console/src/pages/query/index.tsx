import { useEffect, useRef, useState } from 'react';
import { InDialect, leadingSetting, quoteName, useAccess, useClient, useSchema, type Dialect, type Schema } from '../../api';
import { Button, Card, CopyButton, Notice, Page, Select, href, navigate, useRoute, visibleLines } from '../../ui';
import { Editor } from '../../ui/editor';
import { Result } from './Result';
import { mayHoldSecret, useDraft, useHistory } from './history';
import { useRun } from './run';
import './query.css';

const dialects = [
  { id: 'muster', label: 'Muster’s dialect' },
  { id: 'postgresql', label: 'PostgreSQL’s dialect' },
] as const;

function examples(schema: Schema | undefined): string[] {
  if (!schema) return ['SHOW BASES'];
  const attribute = schema.attributes.find(({ type, personal }) => type === 'TEXT' && !personal)?.name;
  const event = schema.event_types[0]?.name;
  return [
    event && `COUNT DID ${quoteName(event)} WITHIN 30d`,
    attribute && `SELECT ${quoteName(attribute)}, count(*) AS contacts FROM contacts GROUP BY 1 ORDER BY 2 DESC LIMIT 20`,
    event && `SELECT date_trunc('month', time) AS month, count(*) AS events FROM ${quoteName(event)} GROUP BY 1 ORDER BY 1`,
    'SHOW SEGMENTS',
  ].filter((statement) => statement !== undefined);
}

function Statements({ statements, onPick }: { statements: string[]; onPick: (statement: string) => void }) {
  return (
    <ul className="statements">
      {statements.map((statement) => (
        <li key={statement}>
          <Button variant="quiet" onPress={() => onPick(statement)}>
            <code>{visibleLines(statement)}</code>
          </Button>
        </li>
      ))}
    </ul>
  );
}

/** Opens the statement of a link, and runs it if the server says that it changes nothing. Returns whether it waits for the user. */
function useLinked(linked: string | null, dialect: Dialect, open: (statement: string) => void, run: (statement: string) => void): boolean {
  const client = useClient();
  const [waiting, setWaiting] = useState<string>();
  const newest = useRef({ open, run });
  useEffect(() => {
    newest.current = { open, run };
  });
  useEffect(() => {
    if (linked === null) return;
    newest.current.open(linked);
    const abort = new AbortController();
    const decide = (onlyReads: boolean) => {
      if (abort.signal.aborted) return;
      if (onlyReads) newest.current.run(linked);
      else setWaiting(linked);
    };
    client
      .inDialect(dialect)
      .check(linked, abort.signal)
      .then(
        (checked) => decide(checked.ok && checked.read_only),
        () => decide(false),
      );
    return () => abort.abort();
  }, [client, linked, dialect]);
  return waiting === linked;
}

function Workbench({ user }: { user: string }) {
  const { base } = useClient();
  const { params } = useRoute();
  const linked = params.get('q');
  const linkedDialect = params.get('dialect') === 'postgresql' ? 'postgresql' : 'muster';
  const history = useHistory(user, base);
  const schema = useSchema().data;
  const { text, setText, dialect, setDialect } = useDraft(user, base);
  const { run, dialectOfRun, start, cancel } = useRun();
  const openLinked = (statement: string) => {
    setText(statement);
    setDialect(linkedDialect);
  };
  const linkWaits = useLinked(linked, linkedDialect, openLinked, (statement) => void start(statement, linkedDialect));
  const isRunning = run?.state === 'running';
  const isEmpty = text.trim() === '';

  const runText = (statement: string) => {
    if (statement.trim() === '' || isRunning) return;
    history.add(statement);
    if (linked !== null) navigate(href(['query']), { replace: true });
    const chosen = leadingSetting(statement) ?? { dialect, rest: statement };
    setDialect(chosen.dialect);
    if (chosen.rest !== '') void start(chosen.rest, chosen.dialect);
  };
  const link = new URL(href(['query'], dialect === 'muster' ? { q: text } : { q: text, dialect }), location.href).href;

  return (
    <Page
      title="Query"
      description="Ask in Muster’s own language, or in PostgreSQL’s dialect."
      actions={!isEmpty && !mayHoldSecret(text) && <CopyButton text={link} label="Copy link" />}
    >
      <div className="query">
        <Card>
          <InDialect dialect={dialect}>
            <Editor
              kind="statement"
              label="Statement"
              lines={7}
              placeholder="Write one statement. Ctrl+Space shows what can follow."
              value={text}
              onChange={setText}
              onRun={runText}
            />
          </InDialect>
          {linkWaits && <Notice tone="warning">This statement came with a link and has not run. It may change data: read it first.</Notice>}
          <div className="row">
            <Button variant="primary" onPress={() => runText(text)} isPending={isRunning} isDisabled={isEmpty}>
              Run
            </Button>
            {isRunning ? <Button onPress={cancel}>Cancel</Button> : <span className="muted small">Ctrl+Enter</span>}
            <Select label="Dialect" hideLabel options={dialects} value={dialect} onChange={setDialect} />
          </div>
        </Card>
        {history.entries.length === 0 ? (
          <Card title="Examples">
            <Statements statements={examples(schema)} onPick={setText} />
          </Card>
        ) : (
          <Card
            title="History"
            aside={
              <Button variant="quiet" onPress={history.clear}>
                Clear
              </Button>
            }
          >
            <Statements statements={history.entries} onPick={setText} />
          </Card>
        )}
      </div>
      <InDialect dialect={dialectOfRun}>{run && <Result run={run} />}</InDialect>
    </Page>
  );
}

export default function QueryPage() {
  const { name } = useAccess();
  const { base } = useClient();
  return <Workbench key={JSON.stringify([name, base])} user={name} />;
}
