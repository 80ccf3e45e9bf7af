import { useContext, type ReactNode } from 'react';
import { useAccess } from '../api';
import { MovingDaysContext, movingDaysParams, type MovingDays } from './movingDays';
import { href } from './route';

/** Returns the link to the contacts who match a condition, given as in a statement. `title` says who they are, and heads their page. */
export function contactsHref(condition: string, title?: string, days?: MovingDays): string {
  return href(['segments', 'new'], { condition, view: 'members', ...(title && { title }), ...movingDaysParams(days, condition) });
}

interface Props {
  condition: string;
  title?: string;
  children: ReactNode;
}

/** A number that stands for contacts. It leads to them, where they can be browsed and saved as a segment. */
export function ContactsLink({ condition, title, children }: Props) {
  const days = useContext(MovingDaysContext);
  if (!useAccess().can('count')) return children;
  return (
    <a className="contacts-link" href={contactsHref(condition, title, days)} title="Show these contacts">
      {children}
    </a>
  );
}
