// The cells of the list that cost a request. Each asks only once it is on the screen.
import { useState } from 'react';
import { useAccess, useRemote, type Client } from '../../api';
import { countEach, countOf } from '../../builder/counting';
import { clockOf, ifRecorded, recordedSizes, showsChange, weeksAgo } from '../../builder/history';
import { Badge, CodeOnly, Plain, Sentence, formatNumber, href, segmentLink, useWording } from '../../ui';
import { Sparkline } from '../../ui/charts';
import { useInSight } from '../../ui/useInSight';
import { inSegment, type Saved } from './saved';

/** Makes a function that runs jobs one after the other, so that a long list takes one connection and one statement of the server. */
function newQueue() {
  let last: Promise<unknown> = Promise.resolve();
  return <T,>(job: () => Promise<T>): Promise<T> => {
    const result = last.then(job);
    last = result.catch(() => undefined);
    return result;
  };
}

export const newQueues = () => ({ sizes: newQueue(), trends: newQueue() });

interface Props {
  saved: Saved;
  queue: ReturnType<typeof newQueue>;
}

/** Asks while the element with the ref is in sight. What is scrolled past before its turn is not asked, and an answer stays. */
function useWhenInSight<T>(key: string | null, load: (client: Client, signal: AbortSignal) => Promise<T>) {
  const [ref, isInSight] = useInSight();
  const [isAnswered, setAnswered] = useState(false);
  const remote = useRemote(isInSight || isAnswered ? key : null, load);
  if (remote.data !== undefined && !isAnswered) setAnswered(true);
  return [ref, remote] as const;
}

export function Title({ saved: { name, kind, condition, refresh, description, labels } }: { saved: Saved }) {
  const [ref, isInSight] = useInSight();
  const [wasSeen, setSeen] = useState(false);
  if (isInSight && !wasSeen) setSeen(true);
  const meaning = kind === 'static' && !refresh ? 'A fixed list of contacts.' : wasSeen && condition && <Sentence condition={condition} />;
  return (
    <div ref={ref}>
      <div className="row">
        <a className="listed-name" href={segmentLink(name)}>
          <Plain>{name}</Plain>
        </a>
        {labels.map((label) => (
          <Badge key={label}>
            <Plain>{label}</Plain>
          </Badge>
        ))}
      </div>
      {description && (
        <div className="listed-line">
          <Plain>{description}</Plain>
        </div>
      )}
      <div className="listed-line muted">{meaning}</div>
      <CodeOnly>
        <code className="listed-line muted">
          <Plain>{condition?.slice(0, 200) ?? ''}</Plain>
        </code>
      </CodeOnly>
    </div>
  );
}

/** A segment whose condition is hidden cannot be counted either. */
function useCountable({ kind, condition }: Saved): boolean {
  return useAccess().can('count') && kind !== 'static' && condition !== null;
}

export function Size({ saved, queue }: Props) {
  const word = useWording();
  const key = useCountable(saved) && saved.kind === 'plain' ? saved.name : null;
  const [ref, size] = useWhenInSight(key, (client, signal) => queue(() => countOf(client, inSegment(saved.name), signal)));
  const members = key === null ? saved.members : size.data;
  return (
    <strong ref={ref} className="loaded" aria-busy={size.pending} title={size.error && word(size.error.problem).message}>
      {typeof members === 'number' ? (
        <a href={href(['segments', 'saved', saved.name], { view: 'members' })}>{formatNumber(members)}</a>
      ) : size.error ? (
        'failed'
      ) : (
        '–'
      )}
    </strong>
  );
}

export function Course({ saved, queue }: Props) {
  const word = useWording();
  const [ref, sizes] = useWhenInSight(useCountable(saved) ? saved.name : null, (client, signal) =>
    queue(async () => {
      const recorded = saved.kind === 'live' ? await recordedSizes(client, saved.name, signal) : undefined;
      if (recorded) return recorded.members;
      const earlier = weeksAgo.map((weeks) => `${inSegment(saved.name)} AS OF ${clockOf(weeks)}`);
      const members = (await ifRecorded(countEach(client, earlier, signal))) ?? [];
      return showsChange(members) ? members : [];
    }),
  );
  return (
    <div ref={ref} aria-busy={sizes.pending} title={sizes.error && word(sizes.error.problem).message}>
      {sizes.data?.length ? <Sparkline label="Members" values={sizes.data} /> : <span className="muted">–</span>}
    </div>
  );
}
