import { useEffect, useState } from 'react';
import type { Dialect } from '../../api';

const maxEntries = 50;
const maxLength = 10_000;

/** Says whether a statement may hold a password, a secret or a URL with one. It errs on the side of yes, also for mistyped ones. */
export function mayHoldSecret(statement: string): boolean {
  const takesSecret = /\b(password|secret|headers?|post|produce)\b|\b(create|replace|alter)\s+(user|trigger|source)\b/i;
  return takesSecret.test(statement) || /whsec_|mstk?_|:\/\/[^\s/]*@/.test(statement);
}

function load(key: string): string[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(key) ?? '[]');
    return Array.isArray(stored) ? stored.filter((entry) => typeof entry === 'string') : [];
  } catch {
    return [];
  }
}

/** The statements that a user ran in a base from this browser, the newest first. */
export function useHistory(user: string, base: string) {
  const key = `muster.history.${JSON.stringify([user, base])}`;
  const [entries, setEntries] = useState(() => load(key));
  const save = (next: string[]) => {
    setEntries(next);
    try {
      if (next.length === 0) localStorage.removeItem(key);
      else localStorage.setItem(key, JSON.stringify(next));
    } catch {
      // Where the browser's storage is full or forbidden, the history lasts as long as the page.
    }
  };
  const add = (statement: string) => {
    if (statement.length > maxLength || mayHoldSecret(statement)) return;
    save([...new Set([statement, ...load(key), ...entries])].slice(0, maxEntries));
  };
  return { entries, add, clear: () => save([]) };
}

function draftIn(key: string): { text: string; dialect: Dialect } {
  try {
    const { text, dialect } = JSON.parse(sessionStorage.getItem(key) ?? '{}') as Record<string, unknown>;
    return { text: typeof text === 'string' ? text : '', dialect: dialect === 'postgresql' ? dialect : 'muster' };
  } catch {
    return { text: '', dialect: 'muster' };
  }
}

/** The text of the editor and its dialect. The browser's tab keeps both over a reload, unless the text may hold a secret. */
export function useDraft(user: string, base: string) {
  const key = `muster.statement.${JSON.stringify([user, base])}`;
  const [text, setText] = useState(() => draftIn(key).text);
  const [dialect, setDialect] = useState(() => draftIn(key).dialect);
  useEffect(() => {
    try {
      sessionStorage.removeItem(key);
      if (!mayHoldSecret(text)) sessionStorage.setItem(key, JSON.stringify({ text, dialect }));
    } catch {
      // Where the browser's storage is full or forbidden, the text lasts as long as the page.
    }
  }, [key, text, dialect]);
  return { text, setText, dialect, setDialect };
}
