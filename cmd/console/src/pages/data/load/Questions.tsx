import type { RequestError } from '../../../api';
import { Button, Card, ErrorNote, Notice, Plain, sentence, useShowCode } from '../../../ui';
import { CopyError, choicesAbout, type Copied } from './copy';
import { optionInWords, optionText, type Option } from './options';
import { isWorthSaying, withoutAdvice } from './words';

interface Answering {
  onAnswer: (option: Option) => void;
}

/** Why a file cannot be loaded as planned: a question if the server proposes answers, and otherwise its error. */
export function Obstacle({ error, onAnswer, onRetry }: Answering & { error: RequestError; onRetry?: () => void }) {
  if (error.problem.reason === 'NO_TIME') {
    return <Notice tone="warning">Which column says when it happened? Choose it above.</Notice>;
  }
  if (!(error instanceof CopyError) || error.choices.length === 0) return <ErrorNote error={error} onRetry={onRetry} />;
  const [text = '', ...example] = error.message.split('\n');
  return <Question text={text} example={example} options={error.choices} onAnswer={onAnswer} />;
}

const mostDoubts = 3;

/** Rows in doubt are rejected one by one where their attribute exists already. Each question is asked once. */
export function Doubts({ result, onAnswer }: Answering & { result: Copied }) {
  const reasons = (result.reasons ?? []).flatMap(({ examples }) => examples?.[0]?.reason ?? []);
  const doubts = new Map(reasons.map((reason) => [choicesAbout(reason, result).map(optionText).join(), reason]));
  doubts.delete('');
  return [...doubts.values()]
    .slice(0, mostDoubts)
    .map((reason) => <Question key={reason} text={reason} options={choicesAbout(reason, result)} onAnswer={onAnswer} />);
}

function Question({ text, example = [], options, onAnswer }: Answering & { text: string; example?: string[]; options: Option[] }) {
  return (
    <Card title="How is this meant?" className="data-question">
      <p className="wrap">{withoutAdvice(text)}</p>
      {example.map((line) => (
        <p key={line} className="wrap muted">
          <Plain>{line}</Plain>
        </p>
      ))}
      <div className="row">
        {options.map((option) => (
          <Button key={optionText(option)} onPress={() => onAnswer(option)}>
            <Plain>{optionInWords(option)}</Plain>
          </Button>
        ))}
      </div>
    </Card>
  );
}

/** What else the server says of a file. With `onAnswer`, the other readings that it names can be chosen. */
export function Notes({ result, onAnswer }: Partial<Answering> & { result?: Copied }) {
  const notes = result?.notes ?? [];
  const showCode = useShowCode();
  const shown = showCode ? notes : notes.filter(isWorthSaying);
  if (shown.length === 0) return null;
  return (
    <ul className="data-notes muted">
      {shown.map((note, i) => (
        <li key={i} className="wrap">
          {showCode ? sentence(note) : withoutAdvice(note)}
          {onAnswer &&
            choicesAbout(note, result).map((option) => (
              <Button key={optionText(option)} variant="link" onPress={() => onAnswer(option)}>
                <Plain>{optionInWords(option)}</Plain>
              </Button>
            ))}
        </li>
      ))}
    </ul>
  );
}
