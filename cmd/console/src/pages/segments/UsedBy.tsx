import { records, textOf, useAccess, useQuery, useRemote, type Row } from '../../api';
import { isUnderWay, loadCampaigns } from '../../mail/campaigns';
import { campaignLink } from '../../mail/days';
import { Badge, Card, Plain, href, segmentLink } from '../../ui';
import type { Saved } from './saved';
import { dependents, segmentsNamedIn } from './uses';

export interface Users {
  segments: string[];
  /** Those of these segments, and those whose own conditions ask for one. The segment's own triggers are not among them. */
  triggers: string[];
  /** Those that have not ended, and name one of these segments or this one. */
  campaigns: string[];
}

interface Found extends Users {
  ownTriggers: string[];
}

export function useUsers(name: string, all: Saved[]): Found {
  const listed = useQuery(useAccess().can('export') ? 'SHOW TRIGGERS' : null).data;
  const segments = dependents(name, all).map((saved) => saved.name);
  const rows = listed ? records(listed) : [];
  const triggers = rows.filter((row) => {
    const used = [textOf(row.segment), ...segmentsNamedIn(`${textOf(row.sends)} ${textOf(row.options)}`)];
    return row.segment !== name && used.some((other) => other === name || segments.includes(other));
  });
  const nameOf = (row: Row) => textOf(row.trigger);
  const ownTriggers = rows.filter((row) => row.segment === name).map(nameOf);
  const campaigns = (useRemote(useAccess().can('read') ? 'campaigns' : null, loadCampaigns).data ?? []).filter((campaign) => {
    const used = segmentsNamedIn([campaign.audience, ...Object.values(campaign.options)].join(' '));
    return (campaign.state === 'draft' || isUnderWay(campaign)) && used.some((other) => other === name || segments.includes(other));
  });
  return { segments, triggers: triggers.map(nameOf), ownTriggers, campaigns: campaigns.map((campaign) => campaign.name) };
}

export function UserList({ users: { segments, triggers, campaigns } }: { users: Users }) {
  const line = (what: string, name: string, link: string) => (
    <li key={`${what} ${name}`} className="row">
      <Badge>{what}</Badge>
      <a href={link}>
        <Plain>{name}</Plain>
      </a>
    </li>
  );
  return (
    <ul className="users">
      {segments.map((name) => line('Segment', name, segmentLink(name)))}
      {triggers.map((name) => line('Trigger', name, href(['triggers', 'saved', name])))}
      {campaigns.map((name) => line('Campaign', name, campaignLink(name)))}
    </ul>
  );
}

export const hasUsers = ({ segments, triggers, campaigns }: Users): boolean => segments.length + triggers.length + campaigns.length > 0;

/** What else a change of the segment reaches. */
export function UsedBy({ name, all }: { name: string; all: Saved[] }) {
  const users = useUsers(name, all);
  if (!hasUsers(users)) return null;
  return (
    <Card title="Used by">
      <UserList users={users} />
    </Card>
  );
}
