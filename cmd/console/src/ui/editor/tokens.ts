// Colours for the words of a statement. A wrong colour does no harm: what a text means is decided by the server alone.

export type TokenKind = 'keyword' | 'function' | 'text' | 'number' | 'parameter' | 'comment';

export interface Token {
  kind: TokenKind;
  from: number;
  to: number;
}

// Any other word counts as a keyword if it is written in capitals, as the manual and completion write them.
// Most keywords are not reserved, so in small letters they are more likely names.
const keywordsInAnyCase = new Set(
  `and or not in between like ilike is null true false did never has as of case when then else end select from where group by having
   order limit within during since ago show describe explain create drop`.split(/\s+/),
);

// A text, a quoted name or a comment that is not closed runs to the end.
const pattern =
  /(?<comment>--.*|\/\*[^]*?(?:\*\/|$))|(?<text>[Ee]'(?:[^'\\]|\\[^]?|'')*'?|'[^']*'?)|"[^"]*"?|(?<parameter>\$\w+)|(?<number>\d[\w.]*)|(?<word>[\p{L}_][\p{L}\w]*)/gu;

function kindOfWord(word: string, before: string | undefined, after: string | undefined): TokenKind | undefined {
  if (before === '.') return undefined;
  if (keywordsInAnyCase.has(word.toLowerCase()) || /^[A-Z_]{2,}$/.test(word)) return 'keyword';
  return after === '(' ? 'function' : undefined;
}

/** The words of a text that have a colour, in order. Names and operators have none. */
export function tokens(text: string): Token[] {
  const found: Token[] = [];
  for (const { index: from, 0: match, groups = {} } of text.matchAll(pattern)) {
    const to = from + match.length;
    const kind = groups['word']
      ? kindOfWord(match, text[from - 1], text[to])
      : (['comment', 'text', 'parameter', 'number'] as const).find((name) => groups[name]);
    if (kind) found.push({ kind, from, to });
  }
  return found;
}
