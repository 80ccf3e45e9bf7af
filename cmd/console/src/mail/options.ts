// The options of triggers, channels and campaigns.

/** The values of options as a statement has them, by their names. */
export type Options = Record<string, string>;

/** Returns the options with some set, and those that are undefined taken away. */
export function withOptions(options: Options, changes: Partial<Options>): Options {
  return Object.fromEntries(Object.entries({ ...options, ...changes }).filter((pair): pair is [string, string] => pair[1] !== undefined));
}

/** Writes WORD (a, b), or nothing for no items. */
export const clause = (word: string, items: string[]): string[] => (items.length > 0 ? [`${word} (${items.join(', ')})`] : []);

export const assignments = (options: Options): string[] => Object.entries(options).map(([name, value]) => `${name} = ${value}`);

export const removed = (before: Options, after: Options): string[] => Object.keys(before).filter((name) => !(name in after));

export const changed = (before: Options, after: Options): string[] =>
  assignments(after).filter((one) => !assignments(before).includes(one));

/** The clauses of an ALTER that name only what differs. */
export const differences = (before: Options, after: Options): string[] => [
  ...clause('UNSET', removed(before, after)),
  ...clause('SET', changed(before, after)),
];
