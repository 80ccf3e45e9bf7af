import { ChevronLeft, Code } from 'lucide-react';
import { useEffect, useId, useState, type ReactNode } from 'react';
import { Button, CopyButton } from './Button';
import { useShowCode } from './code';
import { visible, visibleLines } from './format';
import type { Tone } from './states';

interface PageProps {
  title: string;
  /** A line under the title. */
  description?: ReactNode;
  /** The page above this one. */
  parent?: { label: string; href: string };
  actions?: ReactNode;
  children: ReactNode;
}

export function Page({ title, description, parent, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${visible(title)} · Muster`;
  }, [title]);
  return (
    <div className="page stack">
      <header className="page-head">
        <div className="page-title">
          {parent && (
            <a className="parent" href={parent.href}>
              <ChevronLeft />
              {parent.label}
            </a>
          )}
          <h1>{visible(title)}</h1>
          {description && <p className="muted wrap">{description}</p>}
        </div>
        <div className="row">{actions}</div>
      </header>
      {children}
    </div>
  );
}

interface CardProps {
  title?: string;
  /** A remark or controls at the right of the title. */
  aside?: ReactNode;
  /** The statement behind the card, which the user can open and copy while code is shown. */
  statement?: string | null;
  className?: string;
  children: ReactNode;
}

/** A panel. With a title it is a region of that name. */
export function Card({ title, aside, statement: given, className = '', children }: CardProps) {
  const statement = useShowCode() ? given : null;
  const id = useId();
  const [shown, setShown] = useState(false);
  return (
    <section className={`card ${className}`} aria-labelledby={title ? id : undefined}>
      {(title || aside || statement) && (
        <header className="card-head">
          {title && <h2 id={id}>{visible(title)}</h2>}
          <div className="row">
            {aside}
            {statement && (
              <Button variant="quiet" aria-expanded={shown} onPress={() => setShown(!shown)}>
                <Code /> Statement
              </Button>
            )}
          </div>
        </header>
      )}
      {shown && statement && <Statement text={statement} />}
      {children}
    </section>
  );
}

/** A statement, a command or a secret, with a button that copies it. */
export function Statement({ text }: { text: string }) {
  return (
    <div className="statement">
      <pre>{visibleLines(text)}</pre>
      <CopyButton text={text} />
    </div>
  );
}

/** Users' text inside a sentence: its control characters can be seen, and its direction does not spread. */
export function Plain({ children }: { children: string }) {
  return <bdi>{visible(children)}</bdi>;
}

export function Badge({ tone = 'neutral', children }: { tone?: Tone; children: ReactNode }) {
  return <span className={`badge ${tone}`}>{children}</span>;
}

/** A few numbers side by side, each under its name. */
export function Figures({ figures }: { figures: { label: string; value: string; remark?: string }[] }) {
  return (
    <dl className="figures">
      {figures.map(({ label, value, remark }) => (
        <div key={label}>
          <dt className="label">{label}</dt>
          <dd>{value}</dd>
          {remark && <dd className="muted small">{visible(remark)}</dd>}
        </div>
      ))}
    </dl>
  );
}

interface BarProps {
  share: number;
  mark?: number;
  /** Where the bar begins, as a share of the width. A negative share goes to the left of it. */
  zero?: number;
}

/** Returns what places a value's bar on a scale that has all of some values, and 0. */
export function barScale(values: number[]): (value: number) => Required<Omit<BarProps, 'mark'>> {
  const known = values.filter(Number.isFinite);
  const [least, most] = [Math.min(0, ...known), Math.max(0, ...known)];
  return (value) => ({ share: value / (most - least), zero: -least / (most - least) || 0 });
}

/** Draws a share of 1, and another to compare it with. The number must stand beside it. */
export function Bar({ share, mark, zero = 0 }: BarProps) {
  const percent = (part: number) => `${Math.min(1, Math.max(0, part || 0)) * 100}%`;
  return (
    <span className="bar" aria-hidden>
      {share > 0 && <span className="fill" style={{ marginLeft: percent(zero), width: percent(share) }} />}
      {share < 0 && zero > 0 && <span className="fill below" style={{ marginLeft: percent(zero + share), width: percent(-share) }} />}
      {zero > 0 && <span className="zero" style={{ left: percent(zero) }} />}
      {mark !== undefined && <span className="mark" style={{ left: percent(zero + mark) }} />}
    </span>
  );
}
