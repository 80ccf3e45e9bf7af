import { createContext, useCallback, useContext, useEffect, useMemo, useRef, useState, type ReactNode } from 'react';
import type { Answer } from './answer';
import type { Client, Params } from './client';
import type { Dialect } from './dialect';
import { asRequestError, type RequestError } from './error';
import { stringifyExact } from './exact';
import type { Schema, Warning } from './types';

/** Something that is asked of the server. */
export interface Remote<T> {
  /**
   * The newest answer. While `pending` it belongs to an earlier request, and must not be shown as current. It stays beside the error of a
   * lost connection, so that a page keeps its forms and dialogs.
   */
  data: T | undefined;
  error: RequestError | undefined;
  /** Those of all statements behind `data`. */
  warnings: Warning[];
  pending: boolean;
  reload: () => void;
}

interface Connection {
  client: Client;
  /** Counts the calls of refresh. */
  revision: number;
  refresh: () => void;
}

const ConnectionContext = createContext<Connection | null>(null);
const SchemaContext = createContext<Remote<Schema> | null>(null);

/** Gives all hooks below it their client, and the schema of its base. */
export function ClientProvider({ client, children }: { client: Client; children: ReactNode }) {
  const [revision, setRevision] = useState(0);
  const refresh = useCallback(() => setRevision((n) => n + 1), []);
  const connection = useMemo(() => ({ client, revision, refresh }), [client, revision, refresh]);
  return (
    <ConnectionContext value={connection}>
      <SchemaProvider>{children}</SchemaProvider>
    </ConnectionContext>
  );
}

/** Gives the hooks below it a client in a dialect. */
export function InDialect({ dialect, children }: { dialect: Dialect; children: ReactNode }) {
  const outer = provided(useContext(ConnectionContext));
  const client = useMemo(() => outer.client.inDialect(dialect), [outer.client, dialect]);
  const connection = useMemo(() => ({ ...outer, client }), [outer, client]);
  return <ConnectionContext value={connection}>{children}</ConnectionContext>;
}

function SchemaProvider({ children }: { children: ReactNode }) {
  const schema = useRemote(useClient().base || null, (client, signal) => client.schema(signal));
  return <SchemaContext value={schema}>{children}</SchemaContext>;
}

function provided<T>(value: T | null): T {
  if (value === null) throw new Error('this hook needs a ClientProvider above it');
  return value;
}

export function useClient(): Client {
  return provided(useContext(ConnectionContext)).client;
}

/** Returns a function that asks everything on the page again, the schema too. Call it after a change. */
export function useRefresh(): () => void {
  return provided(useContext(ConnectionContext)).refresh;
}

export function useSchema(): Remote<Schema> {
  return provided(useContext(SchemaContext));
}

/** Returns the base's time zone, in which times are shown. */
export function useZone(): string {
  return useSchema().data?.timezone || 'UTC';
}

export interface RemoteOptions {
  /** Asks again so many milliseconds after each answer, without becoming `pending`. */
  everyMs?: number;
}

/**
 * Calls `load` whenever `key` changes, and cancels the call before it, whose answer is dropped. The key must hold all that `load`
 * depends on. With null nothing is asked.
 */
export function useRemote<T>(
  key: string | null,
  load: (client: Client, signal: AbortSignal) => Promise<T>,
  { everyMs }: RemoteOptions = {},
): Remote<T> {
  const { client, revision } = provided(useContext(ConnectionContext));
  const [attempt, setAttempt] = useState(0);
  const request = useMemo(() => (key === null ? null : { key, client, revision, attempt }), [key, client, revision, attempt]);
  const [settled, setSettled] = useState<{ request: { key: string }; data?: T; warnings?: Warning[]; error?: RequestError }>();
  const newestLoad = useRef(load);
  useEffect(() => {
    newestLoad.current = load;
  });

  useEffect(() => {
    if (request === null) return;
    const abort = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const ask = async () => {
      const warnings: Warning[] = [];
      const collecting = request.client.reportingTo((more) => warnings.push(...more));
      const outcome = await newestLoad.current(collecting, abort.signal).then(
        (data) => ({ data, warnings }),
        (thrown: unknown) => ({ error: asRequestError(thrown) }),
      );
      if (abort.signal.aborted) return;
      const isCutOff = 'error' in outcome && outcome.error.code === 'UNREACHABLE';
      setSettled((last) => ({ request, data: isCutOff && last?.request.key === request.key ? last.data : undefined, ...outcome }));
      if (everyMs) timer = setTimeout(() => void ask(), everyMs);
    };
    void ask();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [request, everyMs]);

  const reload = useCallback(() => setAttempt((n) => n + 1), []);
  return useMemo(() => {
    if (request === null) return { data: undefined, error: undefined, warnings: [], pending: false, reload };
    const pending = settled?.request !== request;
    return { data: settled?.data, error: pending ? undefined : settled?.error, warnings: settled?.warnings ?? [], pending, reload };
  }, [request, settled, reload]);
}

/** Runs a statement that only reads, and again whenever it or its parameters change. With null nothing is asked. */
export function useQuery(statement: string | null, { params, ...options }: RemoteOptions & { params?: Params } = {}): Remote<Answer> {
  const key = statement === null ? null : stringifyExact([statement, params]);
  return useRemote(key, (client, signal) => client.query(statement ?? '', { params, signal }), options);
}

/** Something that the user sets off. */
export interface Action<Args extends unknown[]> {
  run: (...args: Args) => void;
  pending: boolean;
  error: RequestError | undefined;
  reset: () => void;
}

/** Keeps the state of a function that changes something. It does not run twice at once. */
export function useAction<Args extends unknown[]>(act: (...args: Args) => Promise<unknown>): Action<Args> {
  const [state, setState] = useState<{ pending: boolean; error?: RequestError }>({ pending: false });
  const running = useRef(false);
  const run = (...args: Args) => {
    if (running.current) return;
    running.current = true;
    setState({ pending: true });
    void act(...args)
      .then(() => undefined, asRequestError)
      .then((error) => {
        running.current = false;
        setState({ pending: false, error });
      });
  };
  return { run, pending: state.pending, error: state.error, reset: () => setState({ pending: running.current }) };
}
