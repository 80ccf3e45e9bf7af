// Conditions between the text of a statement and the builder's rows.
import { quoteTree, type Client } from '../api';
import { checkText } from '../builder/check';
import type { Group } from '../builder/model/draft';
import { read } from '../builder/model/read';
import { write } from '../builder/model/write';

export async function rowsOf(client: Client, condition: string, signal: AbortSignal): Promise<Group> {
  const { tree, error } = await checkText(client, condition, signal);
  // Rows without the condition would send to more contacts.
  if (tree === undefined && error) throw error;
  return read(tree);
}

/** It is empty without a finished row. */
export function conditionOf(rows: Group): string {
  const { tree } = write(rows);
  return tree === undefined ? '' : quoteTree(tree);
}

export const areFinished = (rows: Group): boolean => write(rows).unfinished.size === 0;
