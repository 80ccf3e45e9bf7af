// A statement that sends or stops mail. If its answer is lost, the user is still told whether it took effect.
import { useEffect, useRef, useState } from 'react';
import type { Client, Params } from './client';
import { RequestError, asRequestError } from './error';
import { useAction, useClient, useRefresh, type Action } from './hooks';
import type { Warning } from './types';

/**
 * How to settle a lost answer once the server is back. A statement that starts no new mail is repeated. Any other is not, since that may
 * be hours later: a function asks whether it has taken effect.
 */
export type Settling = 'repeat' | ((client: Client) => Promise<boolean>);

export interface Change {
  statement: string;
  params?: Params;
  /** Statements that declare what it needs, and send nothing. */
  declarations?: string[];
  /** Throws if what the user has confirmed no longer holds. */
  check?: (client: Client) => Promise<void>;
  /** Gets each warning of the statement, and says whether it shows that itself. */
  takesWarning?: (warning: Warning) => boolean;
  settle: Settling;
}

const retryMs = 500;

const unsettled = new RequestError({
  code: 'UNREACHABLE',
  message: 'the connection was lost, so it is not known yet whether this was done',
  hint: 'stay here: you will be told as soon as the server answers',
});

const notDone = new RequestError({
  code: 'UNREACHABLE',
  message: 'the connection was lost, and this has not been done',
  hint: 'try it again',
});

function isLost(thrown: unknown): boolean {
  const { code, reason } = asRequestError(thrown).problem;
  return code === 'UNREACHABLE' || reason === 'OUTCOME_UNKNOWN';
}

async function send(client: Client, { statement, params, declarations = [], check, takesWarning }: Change): Promise<void> {
  await check?.(client);
  for (const declaration of declarations) await client.query(declaration);
  await (takesWarning ? client.withholding(takesWarning) : client).query(statement, { params });
}

async function hasTakenEffect(client: Client, change: Change, isWanted: () => boolean): Promise<boolean> {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, retryMs));
    if (!isWanted()) return false;
    try {
      if (change.settle !== 'repeat') return await change.settle(client);
      await send(client, change);
      return true;
    } catch (thrown) {
      if (!isLost(thrown) && asRequestError(thrown).code !== 'UNAVAILABLE') throw thrown;
    }
  }
}

/** Runs a change, and renews the page after it, whether it was made or refused. */
export function useChange(change: Change, onDone?: () => void): Action<[]> {
  const [client, refresh] = [useClient(), useRefresh()];
  const [isSettling, setSettling] = useState(false);
  const isShown = useRef(false);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  const action = useAction(async () => {
    try {
      await send(client, change);
    } catch (thrown) {
      if (!isLost(thrown)) throw thrown;
      setSettling(true);
      const isDone = await hasTakenEffect(client, change, () => isShown.current);
      if (!isDone) throw notDone;
    } finally {
      setSettling(false);
      refresh();
    }
    onDone?.();
  });
  return { ...action, error: isSettling ? unsettled : action.error };
}
