// What the guards of a campaign's trigger do to the numbers and the time that a review promises.
import { whenSent } from '../../ui/whenSent';
import { readQuota } from '../triggers/guards';
import type { Options } from '../triggers/stored';
import { timingWords, type Timing } from './timing';

export const maySkip = (options: Options): boolean => ['cap', 'every', 'once', 'expires'].some((guard) => guard in options);

/** The condition for those who have reached the cap. Only a cap that counts events has one: no statement reads the other counts. */
export function cappedOf({ cap = '' }: Options): string | undefined {
  const { count, per, of } = readQuota(cap);
  return of && /^\d+$/.test(count) ? `count(${of} WITHIN ${per}) >= ${count}` : undefined;
}

/** Goes on from "will be sent". */
export function whenWords(timing: Timing, zone: string, options: Options, isPaused: boolean): string {
  if (timing.kind === 'now') return whenSent(isPaused, Object.keys(options));
  const delays = [
    ...('after' in options ? [', after the trigger’s wait'] : []),
    ...('hours' in options ? [', or else when the trigger’s sending hours next begin'] : []),
  ];
  return timingWords(timing, zone) + delays.join('');
}
