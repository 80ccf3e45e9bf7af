import { lazy, type ComponentType } from 'react';
import type { Access } from '../api';

export interface PageEntry {
  /** The first part of its routes, and its folder in src/pages. */
  id: string;
  title: string;
  /** It is about one base, and not about the server. */
  needsBase: boolean;
  allowed: (access: Access) => boolean;
  /** The roles that `allowed` asks for, in words. */
  needs: string;
  Component: ComponentType;
}

const entries: Omit<PageEntry, 'Component'>[] = [
  { id: 'segments', title: 'Segments', needsBase: true, allowed: (a) => a.can('count') || a.can('define'), needs: 'count or define' },
  { id: 'contacts', title: 'Contacts', needsBase: true, allowed: (a) => a.can('read'), needs: 'read' },
  { id: 'insights', title: 'Insights', needsBase: true, allowed: (a) => a.can('count'), needs: 'count' },
  { id: 'query', title: 'Query', needsBase: false, allowed: () => true, needs: '' },
  { id: 'data', title: 'Data', needsBase: true, allowed: () => true, needs: '' },
  { id: 'triggers', title: 'Triggers', needsBase: true, allowed: (a) => a.can('export'), needs: 'export' },
  { id: 'cluster', title: 'Cluster', needsBase: false, allowed: (a) => a.canEverywhere('monitor'), needs: 'monitor on all bases' },
  { id: 'access', title: 'Access', needsBase: false, allowed: (a) => a.canEverywhere('admin'), needs: 'admin on all bases' },
];

const modules = import.meta.glob<{ default: ComponentType }>('../pages/*/index.tsx');

/** The pages in the order of the menu. Each is loaded when it is first opened. */
export const pages: PageEntry[] = entries.flatMap((entry) => {
  const load = modules[`../pages/${entry.id}/index.tsx`];
  return load ? [{ ...entry, Component: lazy(load) }] : [];
});
