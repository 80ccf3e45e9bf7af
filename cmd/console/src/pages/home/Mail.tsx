import { records, textOf, useQuery, type Row } from '../../api';
import { AssignEvents } from '../../mail/AssignEvents';
import { isUnderWay, useCampaigns } from '../../mail/campaigns';
import { ConsentQuestion } from '../../mail/Channels';
import { campaignLink } from '../../mail/days';
import { ResultFigures, byLastMail, useResultColumns } from '../../mail/numbers';
import { useRoles, withRole } from '../../mail/roles';
import { CampaignState } from '../../mail/StateBadge';
import { triggerLink } from '../../mail/triggers';
import { Card, Loaded, Plain, Table, href } from '../../ui';
import { ConsentApart } from '../data/sources/joining';

const rowsAtMost = 4;

const link = ({ name, kind }: Row) =>
  kind === 'rest' ? (
    <a href={href(['campaigns'])}>{textOf(name)}</a>
  ) : (
    <a href={(kind === 'flow' ? triggerLink : campaignLink)(textOf(name))}>
      <Plain>{textOf(name) || '(no name)'}</Plain>
    </a>
  );

/** Keeps the first rows, and sums up the money of the others. Their contacts overlap, and cannot be added. */
function shortened(rows: Row[]): Row[] {
  const rest = rows.slice(rowsAtMost);
  if (rest.length < 2) return rows;
  const sum = (column: string) => rest.reduce((total, row) => total + Number(row[column]), 0);
  const money = rest.some(({ revenue }) => revenue) && {
    revenue: String(sum('revenue')),
    revenue_per_mail: String(sum('revenue') / Math.max(1, sum('mails'))),
  };
  return [...rows.slice(0, rowsAtMost), { kind: 'rest', name: `${rest.length} others`, ...money }];
}

/** What the campaigns and flows of the last days have brought, and what is still to go out. */
export function Mail({ days }: { days: string }) {
  const resultColumns = useResultColumns();
  const statement = `REPORT CAMPAIGNS WITH (since = now() - ${days}d, ${byLastMail})`;
  const report = useQuery(statement);
  const underWay = useCampaigns().data?.filter(isUnderWay) ?? [];
  const roles = useRoles().data;
  const content = (rows: Row[]) => {
    const total = rows.find(({ kind, sent }) => kind === 'total' && Number(sent) > 0);
    if (!total) return <p className="muted">No mail is recorded in the last {days} days.</p>;
    const newest = shortened(rows.filter((row) => row !== total));
    return (
      <>
        <ResultFigures row={total} />
        <Table label="Newest campaigns and flows" columns={[{ title: 'Newest', cell: link }, ...resultColumns(newest)]} rows={newest} />
      </>
    );
  };
  return (
    <Card title="Mail and revenue" aside={<a href={href(['campaigns'])}>All campaigns</a>} statement={statement}>
      <ConsentQuestion />
      <ConsentApart hasLink />
      <Loaded remote={report}>{(answer) => content(records(answer))}</Loaded>
      {roles && roles.length > 0 && withRole(roles, 'bought').length === 0 && (
        <div className="row">
          <AssignEvents label="Say which event is a purchase…" />
        </div>
      )}
      {underWay.map(({ name, row }) => (
        <div key={name} className="row">
          <CampaignState row={row} /> {link({ name })}
        </div>
      ))}
    </Card>
  );
}
