import type { LucideIcon } from 'lucide-react';
import type { ReactNode } from 'react';
import type { Remote, RequestError, Warning } from '../api';
import { Button } from './Button';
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

/** What the server remarks on answers, such as that small groups are left out. Each is said once. */
export function Warnings({ warnings }: { warnings: Warning[] }) {
  const distinct = new Map(warnings.map((warning) => [`${warning.message} ${warning.hint}`, warning]));
  return [...distinct].map(([key, { message, hint = '' }]) => {
    // A statement is there to be copied, so it gets no full stop.
    const [, advice, statement] = /^(.*? run:) (.*)$/s.exec(hint) ?? [];
    return (
      <Notice key={key} tone="warning">
        {advice && statement ? (
          <span>
            {sentence(message)} {sentence(advice).slice(0, -1)} <code>{visible(statement)}</code>
          </span>
        ) : (
          [message, hint].filter(Boolean).map(sentence).join(' ')
        )}
      </Notice>
    );
  });
}

/** Says why a request failed and what to do. A missing role is no fault, and looks calmer. */
export function ErrorNote({ error, onRetry }: { error: RequestError; onRetry?: () => void }) {
  const t = useText();
  const refused = error.code === 'FORBIDDEN';
  const mayPass = ['UNREACHABLE', 'UNAVAILABLE', 'RATE_LIMITED', 'CANCELED'].includes(error.code);
  return (
    <Notice tone={refused ? 'neutral' : 'bad'}>
      <div>
        {refused && <strong>{t('Your roles do not allow this.')} </strong>}
        {t(sentence(error.message))}
        {error.problem.hint && <div className="hint">{t(sentence(error.problem.hint))}</div>}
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
