import { createContext, useContext } from 'react';
import type { Whoami } from './types';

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

export function accessOf(who: Whoami, base: string): Access {
  const held = who.bases.find(({ name }) => name === base)?.roles ?? who.roles;
  return {
    name: who.name,
    can: (...roles) => roles.every((role) => held.includes(role)),
    canEverywhere: (role) => who.roles.includes(role),
  };
}

export const AccessContext = createContext<Access>({ name: '', can: () => true, canEverywhere: () => true });

export function useAccess(): Access {
  return useContext(AccessContext);
}
