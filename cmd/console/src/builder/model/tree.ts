import { Exact, type Tree } from '../../api';

export type Expression = Tree.Expression;
export type Literal = Tree.Literal;
export type Selector = Tree.Selector;
export type Window = Tree.Window;

/** Returns a tree that JSON.stringify writes without loss: a number that a double would change becomes {"number": "1.50"}. */
export function plainTree(tree: unknown): Expression {
  return JSON.parse(JSON.stringify(tree, (_, value: unknown) => (value instanceof Exact ? { number: value.text } : value))) as Expression;
}

/** Puts each term of a canonical text on a line of its own. Only blanks between words change. */
export function inLines(text: string): string {
  let depth = 0;
  let inRange = false;
  return text.replace(/'[^']*'|"[^"]*"|[([\])]| (?:BETWEEN|AND|OR)(?= )/g, (token) => {
    if (token === '(' || token === '[') depth++;
    if (token === ')' || token === ']') depth--;
    if (depth > 0 || !token.startsWith(' ')) return token;
    const joinsTerms = token !== ' BETWEEN' && !inRange;
    inRange = token === ' BETWEEN';
    return joinsTerms ? `\n${token.trim()}` : token;
  });
}
