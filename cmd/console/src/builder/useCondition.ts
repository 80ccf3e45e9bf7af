import { useMemo, useReducer } from 'react';
import { asRequestError, useRemote, type RequestError } from '../api';
import { checkText, checkTree, noCondition, type Reading } from './check';
import * as blank from './model/blank';
import type { Group } from './model/draft';
import { read, sameTree } from './model/read';
import { inLines } from './model/tree';
import { write, type Written } from './model/write';

/** A condition with its two views. The one that was edited last leads, and the server makes the other of it. */
export interface Condition extends Written {
  draft: Group;
  edit: (draft: Group) => void;
  /** What the editor of the text shows. */
  text: string;
  /** The text replaces all rows, so it must not be called while some are unfinished. */
  type: (text: string) => void;
  undo: (() => void) | undefined;
  /** False until the first text has been read. */
  opened: boolean;
  /** The text has been typed on, so that draft and tree are behind it: it is being read, or it cannot be read. */
  behind: boolean;
  /** How the server reads the present condition, once it has answered. */
  reading: Reading | undefined;
  error: RequestError | undefined;
  /** The canonical text, only if nothing is unfinished, unread or wrong. It is empty without a condition. */
  whole: string | undefined;
}

interface State {
  draft: Group;
  earlier: Group[];
  /** The text, if it leads. */
  typed: string | undefined;
  /** The text that the draft was made of, until the draft is edited. */
  source: string | undefined;
  opened: boolean;
}

type Change = { edited: Group } | { typed: string } | { read: string; reading: Reading } | 'undo';

const undosAtMost = 100;

/** An unfinished row that comes or goes is a step of its own, so that no Undo takes it away beside another edit. */
const differ = (a: Written, b: Written) => !sameTree(a.tree, b.tree) || a.unfinished.size !== b.unfinished.size;

function changed(state: State, change: Change): State {
  const replaced = (draft: Group) => {
    const worthKeeping = state.opened && differ(write(state.draft), write(draft));
    return { ...state, draft, earlier: worthKeeping ? [...state.earlier, state.draft].slice(-undosAtMost) : state.earlier };
  };
  if (change === 'undo') {
    return {
      ...state,
      draft: state.earlier.at(-1) ?? state.draft,
      earlier: state.earlier.slice(0, -1),
      typed: undefined,
      source: undefined,
    };
  }
  if ('edited' in change) return { ...replaced(change.edited), typed: undefined, source: undefined };
  if ('typed' in change) return { ...state, typed: change.typed };
  if (change.read !== state.typed || change.read === state.source) return state;
  const { tree, error } = change.reading;
  if (tree === undefined && error) return { ...state, opened: true };
  const givenAsTree = !state.opened && change.read.startsWith('JSON '); // its text is more use to the reader
  return { ...replaced(read(tree)), opened: true, ...(givenAsTree ? { typed: undefined } : { source: change.read }) };
}

function firstState(initial: string | Group): State {
  if (typeof initial !== 'string') return { draft: initial, earlier: [], typed: undefined, source: undefined, opened: true };
  return { draft: blank.group(), earlier: [], typed: initial || undefined, source: undefined, opened: !initial };
}

export function useCondition(initial: string | Group): Condition {
  const [state, change] = useReducer(changed, initial, firstState);
  const { draft, typed, opened } = state;
  const written = useMemo(() => write(draft), [draft]);
  const checked = useRemote(JSON.stringify(typed ?? [written.tree]), async (client, signal) => {
    const asked = typed === undefined ? checkTree(client, written.tree, signal) : checkText(client, typed, signal);
    const reading = await asked.catch((thrown: unknown) => ({ ...noCondition, error: asRequestError(thrown) }));
    if (typed !== undefined && !signal.aborted) change({ read: typed, reading });
    return reading;
  });
  const behind = typed !== undefined && typed !== state.source;
  const reading = checked.pending ? undefined : checked.data;
  return {
    ...written,
    draft,
    edit: (edited) => change({ edited }),
    text: typed ?? inLines(checked.data?.text ?? ''),
    type: (text) => change({ typed: text }),
    undo: state.earlier.length > 0 ? () => change('undo') : undefined,
    opened,
    behind,
    reading,
    error: reading?.error,
    whole: reading && !reading.error && !behind && written.unfinished.size === 0 ? reading.text : undefined,
  };
}
