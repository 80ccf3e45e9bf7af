import { RequestError, quoteTree, type Client, type Warning } from '../api';
import type { Phrases } from '../ui';
import { plainTree, type Expression } from './model/tree';

/** A condition as the server has read it. */
export interface Reading {
  /** Undefined for a text without a condition, and for one that cannot be read. */
  tree: Expression | undefined;
  /** The canonical text. It is whole, so it can stand in a statement as it is. */
  text: string;
  sentence: Phrases;
  warnings: Warning[];
  /** There may be a tree all the same, as when a name is unknown. */
  error: RequestError | undefined;
}

export const noCondition: Reading = { tree: undefined, text: '', sentence: [], warnings: [], error: undefined };

export async function checkText(client: Client, text: string, signal?: AbortSignal): Promise<Reading> {
  if (text.trim() === '') return noCondition;
  const { tree, canonical, sentence, warnings, error } = await client.checkCondition(text, signal);
  return {
    tree: tree === undefined ? undefined : plainTree(tree),
    text: canonical ?? '',
    sentence: sentence ?? [],
    warnings: warnings ?? [],
    error: error ? new RequestError(error) : undefined,
  };
}

export function checkTree(client: Client, tree: Expression | undefined, signal?: AbortSignal): Promise<Reading> {
  return checkText(client, tree === undefined ? '' : quoteTree(tree), signal);
}
