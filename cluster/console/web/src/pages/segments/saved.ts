import { numberOf, quoteName, records, textOf, type Answer } from '../../api';

export type Kind = 'plain' | 'live' | 'static';

/** A row of SHOW SEGMENTS. */
export interface Saved {
  name: string;
  kind: Kind;
  /** Null if the caller may not see it, or if a static segment was made of ids. */
  condition: string | null;
  /** Only live and static segments know their size. */
  members: number | null;
  enteredToday: number | null;
  leftToday: number | null;
  refresh: string;
  /** Why a live segment is stalled. */
  error: string;
}

const kinds: Record<string, Kind> = { condition: 'plain', live: 'live', static: 'static' };

export function savedSegments(answer: Answer): Saved[] {
  return records(answer).flatMap((row) => {
    const kind = kinds[textOf(row.kind)];
    if (!kind) return [];
    const numbers = { members: numberOf(row.members), enteredToday: numberOf(row.entered_today), leftToday: numberOf(row.left_today) };
    return {
      name: textOf(row.segment),
      kind,
      condition: textOf(row.condition) || null,
      ...numbers,
      refresh: textOf(row.refresh),
      error: textOf(row.error),
    };
  });
}

export const inSegment = (name: string): string => `IN SEGMENT ${quoteName(name)}`;

const defaultRefresh = '1m';

/** `where` is a canonical text. A live segment that is replaced keeps its REFRESH EVERY. */
export function createStatement(name: string, kind: Kind, where: string, replaced?: Saved, options: string[] = []): string {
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
