import { textOf, type Row } from '../api';
import type { Said } from '../ui/states';

/** The last error of a row of SHOW TRIGGERS or SHOW CAMPAIGNS, with its plain words. */
export function lastErrorOf({ last_error, plain_error }: Row): Said | undefined {
  return last_error ? { message: textOf(last_error), plain: { message: textOf(plain_error) } } : undefined;
}
