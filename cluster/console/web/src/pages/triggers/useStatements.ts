import { useAction, useClient, type Action } from '../../api';

/** Runs statements in their order, up to the first that fails. `onChanged` is called then too, since those before it hold. */
export function useStatements(statements: string[], { onDone, onChanged }: { onDone?: () => void; onChanged: () => void }): Action<[]> {
  const client = useClient();
  return useAction(async () => {
    try {
      for (const statement of statements) await client.query(statement);
      onDone?.();
    } finally {
      onChanged();
    }
  });
}
