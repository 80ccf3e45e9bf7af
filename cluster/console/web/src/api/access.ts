import { createContext, useContext } from 'react';

export type Role = 'count' | 'read' | 'export' | 'ingest' | 'define' | 'erase' | 'personal' | 'admin' | 'monitor';

/** What the caller's roles allow. It only decides what a page offers: the server checks each request. */
export interface Access {
  /** The user or token; empty without a login. */
  name: string;
  /** Says whether the caller has all these roles on the current base, directly or through wider ones. */
  can: (...roles: Role[]) => boolean;
  /** Says whether the caller has a role ON *. */
  canEverywhere: (role: Role) => boolean;
}

export const AccessContext = createContext<Access>({ name: '', can: () => true, canEverywhere: () => true });

export function useAccess(): Access {
  return useContext(AccessContext);
}
