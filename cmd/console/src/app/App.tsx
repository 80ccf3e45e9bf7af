import { useEffect, useMemo, useState, type ReactNode } from 'react';
import { Client, ClientProvider, useRefresh, useRemote, useSchema, type Whoami } from '../api';
import { Dialog, ErrorNote, Loading, Notice, sentence, useRoute } from '../ui';
import { showWarnings } from './ChangeWarnings';
import { Frame } from './Frame';
import { LoginForm } from './Login';
import { onLoginRefused, send, whoamiPath } from './session';

const retryMs = 3000;

export function App() {
  const base = useRoute().params.get('base') ?? '';
  const client = useMemo(() => new Client(send, base, showWarnings), [base]);
  // Another base begins with a new provider, so that no answer of the last one shows. The caller stays the same.
  const [who, setWho] = useState<Whoami>();
  return (
    <ClientProvider key={base} client={client}>
      <Session base={base} last={who} onKnown={setWho} />
    </ClientProvider>
  );
}

/** Finds out who the caller is. Once that is known the pages stay, with their unsaved work, also while the login or the server is gone. */
function Session({ base, last, onKnown }: { base: string; last?: Whoami; onKnown: (who: Whoami) => void }) {
  const refresh = useRefresh();
  const { data, error, pending, reload } = useRemote(whoamiPath, (client, signal) => client.get<Whoami>(whoamiPath, signal));
  const [refusal, setRefusal] = useState(error);
  if (!pending && refusal !== error) setRefusal(error); // it stands while the next try is under way
  const needsLogin = refusal?.code === 'UNAUTHENTICATED';
  const who = data ?? last;
  const schemaError = useSchema().error;
  const passing = [error, schemaError].find((failed) => failed?.code === 'UNREACHABLE' || failed?.code === 'UNAVAILABLE');

  useEffect(() => data && onKnown(data), [data, onKnown]);
  useEffect(() => onLoginRefused(reload), [reload]);
  useEffect(() => {
    if (!passing) return;
    const timer = setTimeout(refresh, retryMs);
    return () => clearTimeout(timer);
  }, [passing, refresh]);

  if (who) {
    return (
      <>
        <Frame key={who.name} who={who} base={base} renewing={pending} />
        {needsLogin && (
          <Dialog title="Log in again" onClose={() => undefined}>
            <Notice tone="warning">{sentence((refusal.problem.plain ?? refusal).message)}</Notice>
            <LoginForm />
          </Dialog>
        )}
      </>
    );
  }
  if (!refusal) return <Loading />;
  return needsLogin ? (
    <Entrance title="Log in">
      <LoginForm />
    </Entrance>
  ) : (
    <Entrance title="Waiting for the server">
      <ErrorNote error={refusal} onRetry={refresh} />
    </Entrance>
  );
}

function Entrance({ title, children }: { title: string; children: ReactNode }) {
  return (
    <main className="entrance stack">
      <div className="brand">Muster</div>
      <div className="card">
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
}
