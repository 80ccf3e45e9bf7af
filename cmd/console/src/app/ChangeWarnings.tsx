// The warnings of what the user has done. Its dialog has closed by then, and the page may be another, so the frame shows them.
// Those of what a page loads are shown by Loaded.
import { useEffect, useRef, useSyncExternalStore } from 'react';
import type { Warning } from '../api';
import { Button, Warnings } from '../ui';

let unread: Warning[] = [];
const listeners = new Set<() => void>();

function setUnread(warnings: Warning[]): void {
  unread = warnings;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

const dismiss = (): void => setUnread([]);

export const showWarnings = (warnings: Warning[]): void => setUnread([...unread, ...warnings]);

export function ChangeWarnings() {
  const warnings = useSyncExternalStore(subscribe, () => unread);
  const section = useRef<HTMLElement>(null);
  useEffect(() => {
    section.current?.scrollIntoView({ block: 'nearest' });
  }, [warnings]);
  // Another base or user gets a new frame, and must not be offered the statements of this one.
  useEffect(() => dismiss, []);
  if (warnings.length === 0) return null;
  return (
    <section ref={section} className="stack change-warnings" aria-label="Warnings">
      <Warnings warnings={warnings} />
      <div className="row">
        <Button onPress={dismiss}>Dismiss</Button>
      </div>
    </section>
  );
}
