// The builder's rows as a part of an insight: in the link, in a statement, and in a title.
import { quoteTree } from '../../api';
import * as blank from '../../builder/model/blank';
import type * as draft from '../../builder/model/draft';
import { takes } from '../../builder/model/operators';
import { deserialize, serialize } from '../../builder/model/serial';
import { write } from '../../builder/model/write';

export interface Filter {
  rows: draft.Group;
  /** The finished rows as conditions for a statement: none or one. */
  conditions: string[];
  /** The ids of the rows that are left out. */
  unfinished: number[];
}

/** Rows that are read anew get new ids, and the one that is being typed in would lose the focus. */
const recent = new Map<string, draft.Group>();
const maxRecent = 200;

function remember(text: string, rows: draft.Group): draft.Group {
  recent.delete(text);
  recent.set(text, rows);
  const [oldest = ''] = recent.keys();
  if (recent.size > maxRecent) recent.delete(oldest);
  return rows;
}

/** Returns the text for the link, or undefined without rows. */
export function paramOf(rows: draft.Group): string | undefined {
  if (rows.rows.length === 0) return undefined;
  const text = serialize(rows);
  remember(text, rows);
  return text;
}

/** A text that is damaged becomes an unfinished row, so that the page says that something is not applied. */
export function filterIn(param: string | null): Filter {
  const rows = param ? remember(param, recent.get(param) ?? deserialize(param) ?? blank.group('and', [blank.test()])) : blank.group();
  const { tree, unfinished } = write(rows);
  return { rows, conditions: tree === undefined ? [] : [quoteTree(tree)], unfinished: [...unfinished] };
}

/** Says whether one of the rows tests a property. */
export function asksFor({ rows }: draft.Group, property: string): boolean {
  return rows.some((row) =>
    row.kind === 'group'
      ? asksFor(row, property)
      : row.kind === 'test' && row.subject.kind === 'field' && row.subject.path.join('.') === property,
  );
}

function rowInWords(row: draft.Row, nameOf: (property: string) => string): string | undefined {
  if (row.kind !== 'test' || row.subject.kind !== 'field' || row.subject.part) return undefined;
  const taken = takes(row.operator);
  const operands = taken === 'values' ? row.values : taken === 'value' ? [row.value] : [];
  const texts = operands.flatMap((operand) => ('text' in operand ? operand.text : []));
  const subject = nameOf(row.subject.path.join('.'));
  if (taken === 'nothing') return `${subject} is ${row.operator}`;
  return texts.length > 0 ? `${subject} ${row.operator.toLowerCase()} ${texts.join(' or ')}` : undefined;
}

/** A few words that tell filtered events from others in a title or legend. They are empty if nothing is filtered. */
export function filterInWords({ rows, conditions, unfinished }: Filter, nameOf: (property: string) => string): string {
  if (conditions.length === 0) return '';
  const words = rows.rows.filter(({ id }) => !unfinished.includes(id)).map((row) => rowInWords(row, nameOf));
  return rows.not || words.includes(undefined) ? ' (filtered)' : ` (${words.join(` ${rows.join} `)})`;
}
