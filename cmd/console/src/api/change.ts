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

/** Something that a change needs in the base beforehand. It sends nothing, and is taken back if the change is not made. */
export interface Declaration {
  statements: string[];
  /** Takes back all of them, or as many as have run. Undefined if nothing can. */
  undo?: string;
  /** Tells the user what is left, unless it is taken back. */
  leftover: string;
}

export interface Change {
  statement: string;
  params?: Params;
  declarations?: Declaration[];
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

/** Notes in `made` each declaration that the server has begun to store. */
async function send(client: Client, change: Change, made = new Set<Declaration>()): Promise<void> {
  const { statement, params, declarations = [], check, takesWarning } = change;
  await check?.(client);
  for (const declaration of declarations) {
    for (const part of declaration.statements) {
      await client.query(part);
      made.add(declaration);
    }
  }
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

/** Takes back the declarations of a change that has failed, the last one first. Returns its error, which then says what is left. */
async function takeBack(client: Client, made: Set<Declaration>, error: RequestError): Promise<RequestError> {
  const leftovers: string[] = [];
  for (const { undo, leftover } of [...made].reverse()) {
    if (undo === undefined) leftovers.push(leftover);
    else await client.query(undo).catch(() => leftovers.push(leftover));
  }
  if (leftovers.length === 0) return error;
  const telling = <T extends { message: string }>(said: T): T => ({ ...said, message: [said.message, ...leftovers].join('; ') });
  const { plain } = error.problem;
  return new RequestError({ ...telling(error.problem), plain: plain && telling(plain) });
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
    const made = new Set<Declaration>();
    try {
      await send(client, change, made);
    } catch (thrown) {
      if (!isLost(thrown)) throw await takeBack(client, made, asRequestError(thrown));
      setSettling(true);
      const isDone = await hasTakenEffect(client, change, () => isShown.current);
      // Once the dialog is closed, nobody has asked whether the change was made.
      if (!isDone) throw isShown.current ? await takeBack(client, made, notDone) : notDone;
    } finally {
      setSettling(false);
      refresh();
    }
    onDone?.();
  });
  return { ...action, error: isSettling ? unsettled : action.error };
}
