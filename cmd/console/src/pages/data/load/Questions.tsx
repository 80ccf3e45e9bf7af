import { useRef } from 'react';
import { inSteps, useAccess, useAction, useClient, useRefresh, type RequestError } from '../../../api';
import { Button, Card, ErrorNote, Notice, Plain, sentence, useShowCode } from '../../../ui';
import { offerOf, offersOf, type Offer } from './answers';
import { CopyError, choicesAbout, type Copied } from './copy';
import { optionInWords, optionText, type Option } from './options';
import { isWorthSaying } from './words';

interface Answering {
  /** Adds options to the plan, and tries it again even without any. */
  onAnswer: (...options: Option[]) => void;
}

/** Why a file cannot be loaded as planned: a question if the server proposes answers, and otherwise its error. */
export function Obstacle({ error, onAnswer, onRetry }: Answering & { error: RequestError; onRetry?: () => void }) {
  const mayDefine = useAccess().can('define');
  const { reason, question } = error.problem;
  if (reason === 'NO_TIME') {
    return <Notice tone="warning">Which column says when it happened? Choose it above.</Notice>;
  }
  const offers = question ? offersOf(question, mayDefine) : error instanceof CopyError ? error.choices.map(offerOf) : [];
  if (offers.length === 0) return <ErrorNote error={error} onRetry={onRetry} />;
  return <Question text={(error.problem.plain ?? error.problem).message} offers={offers} onAnswer={onAnswer} />;
}

const mostDoubts = 3;

/** Rows in doubt are rejected one by one where their attribute exists already. Each question is asked once. */
export function Doubts({ result, onAnswer }: Answering & { result: Copied }) {
  const mayDefine = useAccess().can('define');
  const doubts = new Map<string, { text: string; offers: Offer[] }>();
  for (const { examples, question } of result.reasons ?? []) {
    const { reason = '', problem } = examples?.[0] ?? {};
    const offers = question ? offersOf(question, mayDefine) : choicesAbout(reason, result).map(offerOf);
    if (offers.length > 0) doubts.set(JSON.stringify(offers), { text: problem ?? reason, offers });
  }
  return [...doubts].slice(0, mostDoubts).map(([key, doubt]) => <Question key={key} {...doubt} onAnswer={onAnswer} />);
}

function Question({ text, offers, onAnswer }: Answering & { text: string; offers: Offer[] }) {
  const client = useClient();
  const refresh = useRefresh();
  const mayDefine = useAccess().can('define');
  // After a failure, the button goes on with the statements that are left.
  const stored = useRef(new Set<string>());
  const store = async (statement: string) => {
    if (!stored.current.has(statement)) await client.query(statement);
    stored.current.add(statement);
  };
  const answering = useAction(async ({ statements, options }: Offer) => {
    await inSteps(statements.map((statement) => ({ run: () => store(statement), done: 'a part of the answer is stored' })));
    if (statements.length > 0) refresh();
    onAnswer(...options);
  });
  const [first = '', ...example] = text.split('\n');
  return (
    <Card title="How is this meant?" className="data-question">
      <p className="wrap">{sentence(first)}</p>
      {example.map((line) => (
        <p key={line} className="wrap muted">
          <Plain>{line}</Plain>
        </p>
      ))}
      {offers.map((offer) => (
        <div key={offer.label} className="row">
          <Button
            className="data-answer"
            isDisabled={answering.pending || (offer.statements.length > 0 && !mayDefine)}
            onPress={() => answering.run(offer)}
          >
            <Plain>{offer.label}</Plain>
          </Button>
          {offer.statements.length > 0 && (
            <span className="muted small">{mayDefine ? 'Holds for all later loads too.' : 'Needs the right to change definitions.'}</span>
          )}
        </div>
      ))}
      {answering.error && <ErrorNote error={answering.error} />}
    </Card>
  );
}

/** What else the server says of a file. With `onAnswer`, the other readings that it names can be chosen. */
export function Notes({ result, onAnswer }: Partial<Answering> & { result?: Copied }) {
  const showCode = useShowCode();
  const shown = showCode
    ? (result?.notes ?? []).map((note) => ({ text: sentence(note), choices: choicesAbout(note, result) }))
    : (result?.remarks ?? []).filter(isWorthSaying).map(({ text, choices = [] }) => ({ text: sentence(text), choices }));
  if (shown.length === 0) return null;
  return (
    <ul className="data-notes muted">
      {shown.map(({ text, choices }, i) => (
        <li key={i} className="wrap">
          {text}
          {onAnswer &&
            choices.map((option) => (
              <Button key={optionText(option)} variant="link" onPress={() => onAnswer({ name: option.name, value: option.value })}>
                <Plain>{optionInWords(option)}</Plain>
              </Button>
            ))}
        </li>
      ))}
    </ul>
  );
}
