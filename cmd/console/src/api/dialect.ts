/** Whose meaning an expression has where Muster and PostgreSQL differ. */
export type Dialect = 'muster' | 'postgresql';

const setting =
  /^\s*(?:reset\s+muster\.dialect|set\s+(?:session\s+)?muster\.dialect(?:\s*=\s*|\s+to\s+)(['"]?)(muster|postgresql|default)\1)\s*(?:;\s*|$)/i;

/** Reads a SET or RESET of muster.dialect at the beginning of a text. HTTP has no sessions, so the console carries these out itself. */
export function leadingSetting(text: string): { dialect: Dialect; rest: string } | undefined {
  const match = setting.exec(text);
  if (!match) return undefined;
  return { dialect: match[2]?.toLowerCase() === 'postgresql' ? 'postgresql' : 'muster', rest: text.slice(match[0].length) };
}
