// The options that say when the mails of a campaign are due.
import { durationWords } from '../../mail/guards';
import type { Options } from '../../mail/options';
import { unquote } from '../../mail/text';

const timingOptions = ['at', 'zone', 'next_day', 'best_hour', 'batches', 'batch_gap'];

/** The value of `at` while no time is chosen. */
export const noTime = "''";

export const withoutTiming = (options: Options): Options =>
  Object.fromEntries(Object.entries(options).filter(([name]) => !timingOptions.includes(name)));

export function kindOf(options: Options): 'now' | 'at' | 'local' | 'best' | 'batches' {
  if (options.best_hour === 'TRUE') return 'best';
  if ('zone' in options) return 'local';
  if ('batches' in options) return 'batches';
  return 'at' in options ? 'at' : 'now';
}

export function timingWords(options: Options, zone: string): string {
  const parts = [
    options.at
      ? `From ${unquote(options.at)} ${options.zone ? 'in each recipient’s time zone' : `(${zone})`}`
      : 'From the moment it is sent',
    options.best_hour === 'TRUE' && 'in each recipient’s best hour',
    options.batches && `in ${options.batches} batches`,
    options.batch_gap && `${durationWords(options.batch_gap)} apart`,
  ];
  return parts.filter(Boolean).join(', ');
}

export function problemsOfTiming({ at, zone, batches }: Options): string[] {
  return [
    at === noTime && 'Choose a day and a time.',
    zone === '' && 'Choose the attribute that has the time zone.',
    batches === '' && 'Give the number of batches.',
  ].filter((problem) => problem !== false);
}
