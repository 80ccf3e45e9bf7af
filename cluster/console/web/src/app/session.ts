import type { Send } from '../api';

// A token, or the ticket that a password was exchanged for. It lasts as long as the browser's tab.
const bearerKey = 'muster.bearer';

/** Sends a request to the server that the page came from. */
export const send: Send = (path, init) => {
  const headers = new Headers(init.headers);
  const bearer = sessionStorage.getItem(bearerKey);
  if (bearer) headers.set('Authorization', `Bearer ${bearer}`);
  // With credentials, a 401 would open the browser's own dialog for a password.
  return fetch(`.${path}`, { ...init, headers, credentials: 'omit' });
};
