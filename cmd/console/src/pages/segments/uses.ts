import type { Saved } from './saved';

const token = /'(?:[^']|'')*'|"(?:[^"]|"")*"|[\p{L}\p{N}_]+|\S/gu;

const unquoted = (name: string) => (name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name);

/** Returns the segments that a canonical text names: behind SEGMENT stands a name, or a list of names in brackets. */
export function segmentsNamedIn(text: string): string[] {
  const tokens: string[] = text.match(token) ?? [];
  return tokens.flatMap((word, i) => {
    if (word !== 'SEGMENT') return [];
    const named = tokens[i + 1] === '(' ? tokens.slice(i + 1, tokens.indexOf(')', i)) : ['(', tokens[i + 1] ?? ''];
    return named.filter((_, j) => named[j - 1] === '(' || named[j - 1] === ',').map(unquoted);
  });
}

/** The segments that change when this one does, also through others. A fixed list does not follow what filled it. */
export function dependents(name: string, all: Saved[]): Saved[] {
  const following = all.filter(({ kind }) => kind !== 'static').map((saved) => ({ saved, uses: segmentsNamedIn(saved.condition ?? '') }));
  const reached = new Set([name]);
  for (const used of reached) {
    for (const { saved, uses } of following) if (uses.includes(used)) reached.add(saved.name);
  }
  return all.filter((saved) => saved.name !== name && reached.has(saved.name));
}
