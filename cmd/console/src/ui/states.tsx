import type { LucideIcon } from 'lucide-react';
import { useState, type ReactNode } from 'react';
import { useChange, type Problem, type Remote, type RequestError, type Schemas, type Warning } from '../api';
import { Button } from './Button';
import { CodeOnly, useShowCode } from './code';
import { sentence, visible } from './format';
import { Words, useText } from './texts';

export type Tone = 'neutral' | 'good' | 'warning' | 'bad';

export function Notice({ tone = 'neutral', children }: { tone?: Tone; children: ReactNode }) {
  return (
    <div className={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  );
}

/** An error or a warning. */
export type Said = Pick<Problem, 'message' | 'hint' | 'plain' | 'advice'>;

/** Returns a function that words an error or a warning as sentences. While code is hidden, they have no statement and no option. */
export function useWording(): (said: Said) => { message: string; hint: string } {
  const [t, showCode] = [useText(), useShowCode()];
  return (said) => {
    const { message, hint } = showCode ? said : (said.plain ?? said);
    return { message: t(sentence(message)), hint: hint && !said.advice ? t(sentence(hint)) : '' };
  };
}

/** The button that follows the server's advice. */
function Advice({ advice: { action, statement }, onDone }: { advice: Schemas['DiagAdvice']; onDone?: () => void }) {
  const [isDone, setDone] = useState(false);
  const change = useChange({ statement, settle: 'repeat' }, () => {
    setDone(true);
    onDone?.();
  });
  if (isDone) return <strong className="stack advice">Done.</strong>;
  return (
    <div className="stack advice">
      <CodeOnly>
        <code className="wrap">{visible(statement)}</code>
      </CodeOnly>
      <Button isPending={change.pending} onPress={() => change.run()}>
        {visible(action)}
      </Button>
      {change.error && <ErrorNote error={change.error} />}
    </div>
  );
}

/** What the server remarks on answers, such as that small groups are left out. Each is said once. */
export function Warnings({ warnings }: { warnings: Warning[] }) {
  const word = useWording();
  const distinct = new Map(warnings.map((warning) => [Object.values(word(warning)).join(' ').trim(), warning.advice]));
  return [...distinct].map(([text, advice]) => (
    <Notice key={text} tone="warning">
      <div>
        {text}
        {advice && <Advice advice={advice} />}
      </div>
    </Notice>
  ));
}

/** Says why a request failed and what to do. A missing role is no fault, and looks calmer. */
export function ErrorNote({ error, onRetry }: { error: RequestError; onRetry?: () => void }) {
  const t = useText();
  const { message, hint } = useWording()(error.problem);
  const { advice } = error.problem;
  const refused = error.code === 'FORBIDDEN';
  const mayPass = ['UNREACHABLE', 'UNAVAILABLE', 'RATE_LIMITED', 'CANCELED'].includes(error.code);
  return (
    <Notice tone={refused ? 'neutral' : 'bad'}>
      <div>
        {refused && <strong>{t('Your roles do not allow this.')} </strong>}
        {message}
        {hint && <div className="hint">{hint}</div>}
        {advice && <Advice key={advice.statement} advice={advice} onDone={onRetry} />}
      </div>
      {mayPass && onRetry && <Button onPress={onRetry}>{t('Try again')}</Button>}
    </Notice>
  );
}

export function Loading() {
  return (
    <div className="loading" role="status" aria-busy>
      <Words>Loading…</Words>
    </div>
  );
}

/** Stands where there is nothing yet. Its children say how to get something. */
export function Empty({ title, icon: Icon, children }: { title: string; icon?: LucideIcon; children?: ReactNode }) {
  return (
    <div className="empty">
      {Icon && (
        <span className="icon-tile">
          <Icon />
        </span>
      )}
      <strong>{title}</strong>
      {children}
    </div>
  );
}

/** Shows what was asked for with the server's warnings, or that it loads, or why it failed. An answer that is being renewed is dimmed. */
export function Loaded<T>({ remote, children }: { remote: Remote<T>; children: (data: T) => ReactNode }) {
  if (remote.error) return <ErrorNote error={remote.error} onRetry={remote.reload} />;
  if (remote.data === undefined) return remote.pending ? <Loading /> : null;
  return (
    <div className="loaded stack" aria-busy={remote.pending}>
      <Warnings warnings={remote.warnings} />
      {children(remote.data)}
    </div>
  );
}
