// A trigger that sends one of two versions. Each message names its version in a field, so nobody gets both or none.
import { quoteText, quoteTree } from '../../api';
import type { Group } from '../../builder/model/draft';
import { write } from '../../builder/model/write';
import type { Definition } from '../../mail/triggers';
import { contactConditionOf } from './conditions';

/** At random, with a draw that is named after the instant it began, or by a condition on the contact. */
export type Split = { since: string } | { condition: string };

/** A split while it is edited. */
export type SplitDraft = { since: string } | { rows: Group };

export const splitLabel = 'Version';

export const randomTerm = (since: string): string => `bucket(${quoteText(`versions since ${since}`)}) < 5000`;

/** Undefined while it has no condition. */
export function splitField(split: SplitDraft, on: Definition['on']): string | undefined {
  const tree = 'rows' in split ? write(split.rows).tree : undefined;
  const condition = 'since' in split ? randomTerm(split.since) : tree !== undefined && quoteTree(tree);
  // In a trigger on events a name may mean a property of the event.
  return condition
    ? `CASE WHEN ${on.kind === 'event' ? `contact IN (${condition})` : condition} THEN 'A' ELSE 'B' END AS version`
    : undefined;
}

export function splitOf(field: string): Split | undefined {
  const written = /^CASE WHEN (.*) THEN 'A' ELSE 'B' END AS version$/s.exec(field)?.[1];
  if (written === undefined) return undefined;
  const condition = contactConditionOf(written) ?? written;
  const since = /^bucket\('versions since ([\d:.TZ-]+)'\) < 5000$/.exec(condition)?.[1];
  return since ? { since } : { condition };
}

export const splitIn = (fields: string[]): Split | undefined => fields.flatMap((field) => splitOf(field) ?? [])[0];
