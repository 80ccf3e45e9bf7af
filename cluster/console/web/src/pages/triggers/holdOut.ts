// The contacts whom a trigger spares at random, so that its effect shows. The draw's name tells since when, and the steps of a flow share it.
import { quoteText } from '../../api';
import { bucketsPerPercent } from '../../builder/model/write';

export interface HoldOut {
  percent: string;
  /** An instant. */
  since: string;
}

export const newHoldOut = (percent: string): HoldOut => ({ percent, since: new Date().toISOString() });

/** The condition for those who are not held out. */
export const holdOutTerm = ({ percent, since }: HoldOut): string =>
  `bucket(${quoteText(`hold-out since ${since}`)}) >= ${Math.round(Number(percent) * bucketsPerPercent) || 0}`;

export function holdOutOf(term: string | undefined): HoldOut | undefined {
  const [, since, buckets] = /^bucket\('hold-out since ([\d:.TZ-]+)'\) >= (\d+)$/.exec(term ?? '') ?? [];
  return since ? { percent: String(Number(buckets) / bucketsPerPercent), since } : undefined;
}
