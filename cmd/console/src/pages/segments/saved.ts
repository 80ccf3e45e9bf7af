import { RequestError, numberOf, quoteName, quoteText, records, textOf, type Answer, type Client } from '../../api';
import { kindsOfAnswers, type Kind } from '../../ui/segments';

/** A row of SHOW SEGMENTS. */
export interface Saved {
  name: string;
  kind: Kind;
  /** Names this definition. Empty if the caller may not see the condition. */
  version: string;
  /** Null if the caller may not see it, or if a static segment was made of ids. */
  condition: string | null;
  /** Only live and static segments know their size. */
  members: number | null;
  enteredToday: number | null;
  leftToday: number | null;
  refresh: string;
  /** Why a live segment is stalled, or the last refresh of a list has failed. */
  error: string;
  /** When this definition was saved. */
  created: string;
  description: string;
  labels: string[];
}

export function savedSegments(answer: Answer): Saved[] {
  return records(answer).flatMap((row) => {
    const kind = kindsOfAnswers[textOf(row.kind)];
    if (!kind) return [];
    const numbers = { members: numberOf(row.members), enteredToday: numberOf(row.entered_today), leftToday: numberOf(row.left_today) };
    return {
      name: textOf(row.segment),
      kind,
      version: textOf(row.version_id),
      condition: textOf(row.condition) || null,
      ...numbers,
      refresh: textOf(row.refresh),
      error: textOf(row.error),
      created: textOf(row.created),
      description: textOf(row.description),
      labels: Array.isArray(row.labels) ? row.labels : [],
    };
  });
}

/** A list that the server fills again from its conditions, and that nobody changes by hand. */
export const isRefreshed = ({ kind, refresh }: Saved): boolean => kind === 'static' && refresh !== '';

export const inSegment = (name: string): string => `IN SEGMENT ${quoteName(name)}`;

/** The opposite of a condition as a segment takes it: a contact for whom it is unknown is no member. */
export const notMember = (where: string): string =>
  /^IN SEGMENT (\w+|"([^"]|"")*")$/.test(where) ? `NOT ${where}` : `NOT CASE WHEN ${where} THEN TRUE ELSE FALSE END`;

const defaultRefresh = '1m';

/**
 * `where` is a canonical text. The server refuses the statement if `replaced` is not what it has stored any more. A live segment that is
 * replaced keeps its REFRESH EVERY.
 */
export function createStatement(name: string, kind: Kind, where: string, replaced?: Saved, more: string[] = []): string {
  const options = replaced ? [`if_version = ${quoteText(replaced.version)}`, ...more] : more;
  const refresh = kind === 'live' && replaced?.refresh !== defaultRefresh && /^[\d.]+[a-z]+$/.exec(replaced?.refresh ?? '');
  return [
    replaced ? 'CREATE OR REPLACE' : 'CREATE',
    kind !== 'plain' && kind.toUpperCase(),
    `SEGMENT ${quoteName(name)} AS ${where}`,
    refresh && `REFRESH EVERY ${refresh[0]}`,
    options.length > 0 && `WITH (${options.join(', ')})`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** Says, after a lost answer, whether the caller has stored a version of a segment other than `before`. */
export async function isSavedBy(client: Client, user: string, name: string, before?: string): Promise<boolean> {
  try {
    const [newest] = records(await client.query(`SHOW VERSIONS OF SEGMENT ${quoteName(name)}`));
    return newest !== undefined && newest.version_id !== before && textOf(newest.author) === user;
  } catch (error) {
    if (error instanceof RequestError && error.code === 'UNKNOWN_NAME') return false;
    throw error;
  }
}
