import { useMemo, useSyncExternalStore } from 'react';

/** A place in the console: #/contacts/c1?base=shop. It is in the URL's fragment, which never reaches a server or its logs. */
export interface Route {
  page: string;
  /** The parts of the path behind the page. */
  path: string[];
  params: URLSearchParams;
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function parseRoute(hash: string): Route {
  const [, place = '', search = ''] = /^#?\/?([^?]*)\??(.*)$/s.exec(hash) ?? [];
  const [page = '', ...path] = place.split('/').map(decoded);
  return { page, path, params: new URLSearchParams(search) };
}

function subscribe(changed: () => void): () => void {
  window.addEventListener('hashchange', changed);
  return () => window.removeEventListener('hashchange', changed);
}

export function useRoute(): Route {
  const hash = useSyncExternalStore(subscribe, () => location.hash);
  return useMemo(() => parseRoute(hash), [hash]);
}

/** Returns the link to a place, such as href(['contacts', id]). It stays in the current base unless the parameters name one. */
export function href(path: string[], params: Record<string, string> = {}): string {
  const base = parseRoute(location.hash).params.get('base');
  const search = new URLSearchParams(base ? { base, ...params } : params).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${search && '?'}${search}`;
}

/** Returns the link to a saved segment. Its name has a part of the path to itself, so it may be any, also "new". */
export function segmentLink(name: string): string {
  return href(['segments', 'saved', name]);
}

/** Goes to a link. With replace, the browser's Back skips the current place. */
export function navigate(to: string, { replace = false } = {}): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', to);
  window.dispatchEvent(new HashChangeEvent('hashchange'));
}
