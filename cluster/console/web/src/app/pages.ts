import { lazy, type ComponentType } from 'react';
import type { Access, Role } from '../api';

export interface PageEntry {
  /** The first part of its routes. */
  id: string;
  title: string;
  /** It is about one base, and not about the server. */
  needsBase: boolean;
  allowed: (access: Access) => boolean;
  /** The roles that `allowed` asks for, in words. */
  needs: string;
  Component: ComponentType;
}

/** The page needs one of some roles on the base; without any, a role of whatever kind. */
function onBase(...roles: Role[]) {
  return {
    needsBase: true,
    needs: roles.join(' or '),
    allowed: (access: Access) => roles.length === 0 || roles.some((role) => access.can(role)),
  };
}

function onServer(role?: Role) {
  return { needsBase: false, needs: `${role} on all bases`, allowed: (access: Access) => !role || access.canEverywhere(role) };
}

/** The pages in the order of the menu. Each is loaded when it is first opened. */
export const pages: PageEntry[] = [
  { id: 'segments', title: 'Segments', ...onBase('count', 'define'), Component: lazy(() => import('../pages/segments')) },
  { id: 'contacts', title: 'Contacts', ...onBase('read'), Component: lazy(() => import('../pages/contacts')) },
  { id: 'insights', title: 'Insights', ...onBase('count'), Component: lazy(() => import('../pages/insights')) },
  { id: 'query', title: 'Query', ...onServer(), Component: lazy(() => import('../pages/query')) },
  { id: 'data', title: 'Data', ...onBase(), Component: lazy(() => import('../pages/data')) },
  { id: 'triggers', title: 'Triggers', ...onBase('export'), Component: lazy(() => import('../pages/triggers')) },
  { id: 'cluster', title: 'Cluster', ...onServer('monitor'), Component: lazy(() => import('../pages/cluster')) },
  { id: 'access', title: 'Access', ...onServer('admin'), Component: lazy(() => import('../pages/access')) },
];
