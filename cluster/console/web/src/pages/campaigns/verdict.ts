// What the comparison with a hold-out allows one to say.
import type { Tone } from '../../ui';
import { otherCause, significance } from '../../ui/verdict';

export interface Counts {
  contacts: number;
  /** Those whose mail is recorded. */
  sent: number;
  reached: number;
  /** Those who reached the goal in the days before their start. */
  reachedBefore: number;
  /** Those whose days are not over yet. */
  running: number;
  /** In seconds since 1970. */
  meanStart: number;
  /** The standard error of that mean. */
  startError: number;
  /** For how long the goal has been counted. */
  meanSeconds: number;
}

/**
 * Fisher's exact test, two-sided: how often chance alone parts two groups at least so far. A hold-out is small and has few buyers,
 * and there the normal distribution finds effects that do not exist.
 */
export function chanceOf(hitsA: number, sizeA: number, hitsB: number, sizeB: number): number {
  const hits = hitsA + hitsB;
  const fewest = Math.max(0, hits - sizeB);
  // The logarithm of each possible count's probability, but for a constant.
  const logs = [0];
  let [log, highest] = [0, 0];
  for (let k = fewest; k < Math.min(hits, sizeA); k++) {
    log += Math.log(((sizeA - k) * (hits - k)) / ((k + 1) * (sizeB - hits + k + 1)));
    highest = Math.max(highest, log);
    logs.push(log);
  }
  const sum = (some: number[]) => some.reduce((total, one) => total + Math.exp(one - highest), 0);
  const seen = hitsA - fewest;
  return Math.min(1, (2 * Math.min(sum(logs.slice(0, seen + 1)), sum(logs.slice(seen)))) / sum(logs));
}

/** People look again and again while a campaign runs, and each look is another chance for a false winner. */
const barWhileRunning = 0.001;
export const barOf = (isRunning: boolean): number => (isRunning ? barWhileRunning : significance);
const daySeconds = 86_400;
/** With fewer in the hold-out, only a huge effect can show. */
const fewReached = 10;

export interface Evidence {
  mailed: Counts;
  held: Counts;
  /** By how many seconds the mails' delays differ. */
  spread: number;
  /** A trigger's hold-out. Its mails are all recorded, and `rivals` are the triggers of other flows that have sent with it. */
  draw?: { rivals?: string[] };
}

export interface Verdict {
  tone: Tone;
  title: string;
  reason: string;
  /** The difference is the campaign's doing. */
  isEffect: boolean;
}

/** Chance moves a mean by more standard errors than these as seldom as `significance` says. */
const errorsByChance = 2.576;

/** Beside what holds for every experiment, a mailing has doubts of its own. */
function doubtOf({ mailed, held, spread, draw }: Evidence): string | undefined {
  if (draw?.rivals?.length) return `the same contacts are held out of “${draw.rivals.join('” and “')}”`;
  const apart = mailed.meanStart - held.meanStart;
  const startsDiffer = Math.abs(apart) >= errorsByChance * Math.hypot(mailed.startError, held.startError);
  const pBefore = chanceOf(mailed.reachedBefore, mailed.contacts, held.reachedBefore, held.contacts);
  const cause = otherCause({ pBefore, secondsApart: startsDiffer ? apart : 0 });
  if (cause) return cause;
  if (spread > daySeconds)
    return 'the mails went out over several days, so it is not known when the held-out contacts would have got theirs';
  const headStart = Math.abs(mailed.meanSeconds - held.meanSeconds);
  return startsDiffer && headStart > Math.max(60, 0.02 * mailed.meanSeconds) ? 'one of them has had more time so far' : undefined;
}

export function oftenWords(chance: number): string {
  if (chance > 0.5) return 'more often than not';
  if (chance < 0.001) return 'less than once in 1,000 times';
  return chance < 0.01 ? `about ${Math.round(chance * 1000)} in 1,000 times` : `about ${Math.round(chance * 100)} in 100 times`;
}

export function verdict(evidence: Evidence, subject = 'campaign'): Verdict {
  const { mailed, held } = evidence;
  const open = (title: string, reason: string): Verdict => ({ tone: 'neutral', title, reason, isEffect: false });
  if (mailed.contacts === 0 || held.contacts === 0) return open('Nothing to compare yet', 'The comparison begins when the mails are due.');
  if (evidence.draw && mailed.sent === 0) return open('Nothing to compare yet', 'The comparison begins with the first mail.');
  const isRunning = mailed.running + held.running > 0;
  const chance = chanceOf(mailed.reached, mailed.contacts, held.reached, held.contacts);
  const byChance = `Chance alone makes such a difference ${oftenWords(chance)}.`;
  if (chance >= barOf(isRunning)) {
    if (isRunning) return open('Too early to tell', 'The days that count are not over, and so far the difference could be chance.');
    const advice = held.reached < fewReached ? ' So few in the hold-out reached the goal that only a large effect could show.' : '';
    return open('No clear effect', `${byChance} A verdict needs less than 1 in 100.${advice}`);
  }
  const cause = doubtOf(evidence);
  if (cause) return open('No verdict', `The groups differ, but ${cause}. So the difference need not be the ${subject}'s doing.`);
  const reason = isRunning ? `${byChance} The days that count are not over, so the numbers will still move.` : byChance;
  return mailed.reached / mailed.contacts > held.reached / held.contacts
    ? { tone: 'good', title: `The ${subject} ${isRunning ? 'is working' : 'worked'}`, reason, isEffect: true }
    : { tone: 'warning', title: `The ${subject} ${isRunning ? 'is doing harm' : 'did harm'}`, reason, isEffect: true };
}
