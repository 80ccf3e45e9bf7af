// The warnings of what the user has done. Its dialog has closed by then, and the page may be another, so the frame shows them.
// Those of what a page loads are shown by Loaded.
import { useEffect, useRef, useSyncExternalStore } from 'react';
import type { Warning } from '../api';
import { Button, Warnings, useRoute } from '../ui';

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

/**
 * Drops a warning when the user goes to another page. A change may lead to another page itself, so a warning stays until the user has
 * done something while it was in sight, and not behind a dialog.
 */
function useDismissalByLeaving(): void {
  const { page, path } = useRoute();
  const place = JSON.stringify([page, path]);
  const seen = useRef<Warning[]>([]);
  useEffect(() => {
    const noteSeen = ({ isTrusted, type, target }: Event) => {
      const isInDialog = target instanceof Element && target.closest('[role=dialog], [role=alertdialog]') !== null;
      if (isTrusted && (type === 'popstate' || !isInDialog)) seen.current = unread;
    };
    const listening = new AbortController();
    for (const type of ['pointerdown', 'keydown', 'popstate'])
      window.addEventListener(type, noteSeen, { capture: true, signal: listening.signal });
    return () => listening.abort();
  }, []);
  useEffect(() => {
    if (unread.some((warning) => seen.current.includes(warning))) setUnread(unread.filter((warning) => !seen.current.includes(warning)));
  }, [place]);
}

export function ChangeWarnings() {
  const warnings = useSyncExternalStore(subscribe, () => unread);
  useDismissalByLeaving();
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
