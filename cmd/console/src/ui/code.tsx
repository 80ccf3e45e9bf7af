import { createContext, useContext, useSyncExternalStore, type ReactNode } from 'react';

const key = 'muster.code';
const listeners = new Set<() => void>();

function subscribe(changed: () => void): () => void {
  listeners.add(changed);
  return () => listeners.delete(changed);
}

let shown = false;

/** Takes up the choice of the last visit. The custom element does not: its page decides what it shows. */
export function restoreShowCode(): void {
  shown = localStorage.getItem(key) === 'shown';
}

export function setShowCode(isShown: boolean): void {
  shown = isShown;
  localStorage.setItem(key, isShown ? 'shown' : 'hidden');
  for (const changed of listeners) changed();
}

/** Within it code is shown whatever the switch says, as on a page where the user writes statements. */
export const AboutCode = createContext(false);

/** Says whether the user wants to see statements, conditions as text and the language's names of types. It is off at first. */
export function useShowCode(): boolean {
  const isAboutCode = useContext(AboutCode);
  return useSyncExternalStore(subscribe, () => shown) || isAboutCode;
}

/** Its children are there only while code is shown. */
export function CodeOnly({ children }: { children: ReactNode }) {
  return useShowCode() ? children : null;
}
