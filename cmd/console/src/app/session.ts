import type { Send } from '../api';

// A token, or the ticket that a password was exchanged for. It lasts as long as the browser's tab.
const bearerKey = 'muster.bearer';

export const whoamiPath = '/v1/whoami';

const refusals = new EventTarget();

/** Calls a function whenever the server no longer accepts the login. It returns what ends that. */
export function onLoginRefused(refused: () => void): () => void {
  refusals.addEventListener('refused', refused);
  return () => refusals.removeEventListener('refused', refused);
}

/** Sends a request to the server that the page came from, with the tab's login unless it has its own. */
export const send: Send = async (path, init) => {
  const headers = new Headers(init.headers);
  const hasOwnLogin = headers.has('Authorization');
  const bearer = sessionStorage.getItem(bearerKey);
  if (bearer && !hasOwnLogin) headers.set('Authorization', `Bearer ${bearer}`);
  // With credentials, a 401 would open the browser's own dialog for a password.
  const response = await fetch(`.${path}`, { ...init, headers, credentials: 'omit' });
  if (response.status === 401 && !hasOwnLogin && path !== whoamiPath) refusals.dispatchEvent(new Event('refused'));
  return response;
};

/** Returns the header for a user and a password. A token stands as the password of any user. */
export function basicLogin(user: string, password: string): string {
  return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`;
}

export function keepBearer(bearer: string): void {
  sessionStorage.setItem(bearerKey, bearer);
}

/** Loads the page anew, so that nothing of what was shown stays. */
export function logOut(): void {
  sessionStorage.clear();
  history.replaceState(null, '', location.pathname);
  location.reload();
}
