import { ChartLine, Database, House, KeyRound, Layers, Mail, Server, SquareTerminal, Users, Zap, type LucideIcon } from 'lucide-react';
import { lazy, type ComponentType } from 'react';
import type { Access, Role } from '../api';

export interface PageEntry {
  /** The first part of its routes. */
  id: string;
  title: string;
  Icon: LucideIcon;
  /** The heading under which the menu lists it. */
  section: '' | 'Audience' | 'Engage' | 'Analyse' | 'Set up';
  /** The menu lists it only while code is shown. */
  isCode?: boolean;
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
  { id: 'home', title: 'Home', Icon: House, section: '', ...onBase('count'), Component: lazy(() => import('../pages/home')) },
  {
    id: 'segments',
    title: 'Segments',
    Icon: Layers,
    section: 'Audience',
    ...onBase('count', 'define'),
    Component: lazy(() => import('../pages/segments')),
  },
  {
    id: 'contacts',
    title: 'Contacts',
    Icon: Users,
    section: 'Audience',
    ...onBase('read'),
    Component: lazy(() => import('../pages/contacts')),
  },
  {
    id: 'campaigns',
    title: 'Campaigns',
    Icon: Mail,
    section: 'Engage',
    ...onBase('read'),
    Component: lazy(() => import('../pages/campaigns')),
  },
  {
    id: 'triggers',
    title: 'Triggers',
    Icon: Zap,
    section: 'Engage',
    ...onBase('export'),
    Component: lazy(() => import('../pages/triggers')),
  },
  {
    id: 'insights',
    title: 'Insights',
    Icon: ChartLine,
    section: 'Analyse',
    ...onBase('count'),
    Component: lazy(() => import('../pages/insights')),
  },
  {
    id: 'query',
    title: 'Query',
    Icon: SquareTerminal,
    section: 'Analyse',
    isCode: true,
    ...onServer(),
    Component: lazy(() => import('../pages/query')),
  },
  { id: 'data', title: 'Data', Icon: Database, section: 'Set up', ...onBase(), Component: lazy(() => import('../pages/data')) },
  {
    id: 'cluster',
    title: 'Cluster',
    Icon: Server,
    section: 'Set up',
    ...onServer('monitor'),
    Component: lazy(() => import('../pages/cluster')),
  },
  {
    id: 'access',
    title: 'Access',
    Icon: KeyRound,
    section: 'Set up',
    ...onServer('admin'),
    Component: lazy(() => import('../pages/access')),
  },
];
