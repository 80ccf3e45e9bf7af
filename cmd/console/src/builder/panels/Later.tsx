import type { ReactNode } from 'react';
import { Loaded } from '../../ui';
import type { Later } from '../counting';

/** Shows what a panel has asked for after the count, and nothing while the condition cannot be counted. */
export function LoadedLater<T>({ remote, children }: { remote: Later<T>; children: (data: T) => ReactNode }) {
  return remote.stale ? (
    <p className="muted small">This waits for a condition that can be counted.</p>
  ) : (
    <Loaded remote={remote}>{children}</Loaded>
  );
}
