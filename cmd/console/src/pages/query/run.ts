import { useEffect, useRef, useState } from 'react';
import { asRequestError, useClient, useRefresh, type Dialect, type RequestError } from '../../api';
import { readAnswer, type Shown } from './read';

export interface Run {
  state: 'running' | 'done' | 'canceled' | 'failed';
  /** Of a WATCH also before it is done. */
  answer?: Shown;
  error?: RequestError;
  /** The server has said that the statement changes nothing, so it may be run again. */
  onlyReads?: boolean;
}

/** Runs one statement at a time, and only when told to. The server ends a statement whose request is canceled. */
export function useRun() {
  const client = useClient();
  const refresh = useRefresh();
  const [run, setRun] = useState<Run>();
  const [dialectOfRun, setDialectOfRun] = useState<Dialect>('muster');
  const running = useRef<AbortController>(null);
  useEffect(() => () => running.current?.abort(), []);

  const start = async (statement: string, dialect: Dialect) => {
    if (running.current) return;
    const { signal } = (running.current = new AbortController());
    setRun({ state: 'running' });
    setDialectOfRun(dialect);
    const checking = client
      .inDialect(dialect)
      .check(statement, signal)
      .then(
        ({ read_only }) => read_only,
        () => false,
      );
    try {
      const response = await client.inDialect(dialect).stream(statement, 'json', { signal, isTyped: true });
      const answer = await readAnswer(statement, response, (soFar) => setRun({ state: 'running', answer: soFar }));
      const onlyReads = await checking;
      setRun({ state: 'done', answer, onlyReads });
      if (!onlyReads) refresh();
    } catch (thrown) {
      const end: Run = signal.aborted
        ? { state: 'canceled' }
        : { state: 'failed', error: asRequestError(thrown), onlyReads: await checking };
      setRun((before) => ({ ...end, answer: before?.answer }));
    } finally {
      running.current = null;
    }
  };
  return { run, dialectOfRun, start, cancel: () => running.current?.abort() };
}
