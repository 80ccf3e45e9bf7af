import { stringifyExact } from './exact';

/** The language's keywords. Words that it gains later are never reserved, so they need no quotes. */
export const keywords: ReadonlySet<string> = new Set(
  `
  AND OR NOT IN BETWEEN LIKE ILIKE IS NULL TRUE FALSE DID NEVER HAS AS OF CASE WHEN THEN ELSE END SELECT FROM WHERE GROUP HAVING
  ORDER LIMIT AFTER AGO ALL AMONG ANY AT BEFORE BOTTOM CONTAINS DAY DAYS DISTINCT DURING EACH ENDS ENTERED EVENT EXACTLY FEWER FIRST
  FOR KNOWN LAST LEAST LEFT LIST MATCHES MONTH MORE MOST NEXT NO NONE ON ONCE PERCENT QUARTER SAME SEGMENT SEQUENCE SINCE SPANNING
  STARTS SUBSET THIS TIME TIMES TODAY TOP TRY_CAST TWICE WEEK WITH WITHIN WITHOUT YEAR YESTERDAY
  `
    .trim()
    .split(/\s+/),
);

/** Writes the name of an attribute, event, segment, base or anything else for a statement. */
export function quoteName(name: string): string {
  const plain = /^[a-z_][a-z0-9_]*$/.test(name) && !keywords.has(name.toUpperCase());
  return plain ? name : `"${name.replaceAll('"', '""')}"`;
}

/** Writes a text for a statement. */
export function quoteText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** Writes a condition's tree where a statement takes a condition. */
export function quoteTree(tree: unknown): string {
  return `JSON ${quoteText(stringifyExact(tree))}`;
}
