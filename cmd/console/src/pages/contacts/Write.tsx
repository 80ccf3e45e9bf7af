import { useState, type ReactNode } from 'react';
import { RequestError, stringifyExact, useAccess, useAction, useClient, useRefresh, useRemote } from '../../api';
import type { Client, Schemas } from '../../api';
import { FormDialog, Loaded, Notice, Plain, useNames } from '../../ui';
import { Sendings, maySend, type SendChoice } from '../../ui/Sendings';
import type { Written } from './values';

type Stored = Schemas['IntakeResult'];

/** Rows for the route of contacts, or of a type of events. */
export interface RowWrite {
  route: string[];
  rows: Record<string, Written>[];
  options?: Record<string, string>;
}

const refusal = (message: string, hint: string) => new RequestError({ code: 'INVALID', message, hint });

async function post(client: Client, write: RowWrite, more: Record<string, string>, signal?: AbortSignal) {
  const { route, rows, options } = write;
  const path = `${client.basePath(...route)}?${new URLSearchParams({ ids: 'exact', ...options, ...more }).toString()}`;
  const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: stringifyExact(rows), signal };
  // A rejected row has the status 422 and an answer that says why, which the client would take for a proxy's.
  const response = await client.send(path, init);
  const answer = (await response.json()) as Stored & { error?: Schemas['Problem'] };
  if (answer.error) throw new RequestError(answer.error);
  const outcome = rows.length > 1 && !more.dry_run ? 'the other contacts were changed' : 'nothing was changed';
  const [rejected] = answer.errors ?? [];
  if (rejected) throw refusal(rejected.column ? `${rejected.column}: ${rejected.reason}` : rejected.reason, outcome);
  if (answer.missing) throw refusal(`${rows.length === 1 ? 'this' : 'a'} contact does not exist any more`, outcome);
  if (answer.skipped) throw refusal('there is a contact with this ID already', 'choose another ID, or open that contact');
  return answer;
}

interface Props {
  title: string;
  write: RowWrite;
  onClose: () => void;
  onDone: () => void;
  /** What changes. */
  children: ReactNode;
}

/** Stores rows, after a dry run has shown what it meets. */
export function ConfirmWrite({ title, write, onClose, onDone, children }: Props) {
  const client = useClient();
  const refresh = useRefresh();
  const access = useAccess();
  const names = useNames();
  const [choice, setChoice] = useState<SendChoice>();
  const trial = useRemote(stringifyExact(write), (client, signal) => post(client, write, { dry_run: 'true', triggers: 'true' }, signal));
  const sendings = access.can('export') ? (trial.data?.triggers ?? []) : undefined;
  const maySilence = access.can('define');
  const action = useAction(async () => {
    await post(client, write, choice === 'silent' ? { triggers: 'false' } : {});
    refresh();
    onDone();
  });
  const isOpen = maySend(sendings) && maySilence && choice === undefined;
  return (
    <FormDialog title={title} submitLabel="Save" isDisabled={trial.pending || !trial.data || isOpen} action={action} onClose={onClose}>
      {children}
      <Loaded remote={trial}>
        {({ widened = [] }) => (
          <>
            {widened.map(({ name, type }) => (
              <Notice key={name} tone="warning">
                <p>
                  To hold this value, <Plain>{names.attribute(name)}</Plain> {type === 'TEXT' ? 'becomes a text' : 'gets more digits'} for
                  all contacts.
                </p>
              </Notice>
            ))}
            {!maySend(sendings) && <p className="muted">No trigger sends anything because of this.</p>}
            <Sendings sendings={sendings} value={choice} onChange={maySilence ? setChoice : undefined} />
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
