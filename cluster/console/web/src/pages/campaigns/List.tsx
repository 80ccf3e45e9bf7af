import { Download, Plus, Settings2 } from 'lucide-react';
import { useState } from 'react';
import { useAccess, useAction, useClient, useZone } from '../../api';
import { Badge, Button, Card, Empty, ErrorNote, LinkButton, Loaded, Notice, Page, Plain, Select, Table, TextField } from '../../ui';
import { download, formatCount, formatNumber, formatTime, href, type TableColumn } from '../../ui';
import { campaignLink, DaysField, useDays } from './days';
import { Contacts, HowCounted, money, percent, shareOf } from './numbers';
import { reactionsOf, reportStatement, useCampaigns, withAmounts, type Campaign, type Reaction } from './report';
import { roleTitles, type Assignment } from './roles';
import { RolesDialog } from './RolesDialog';

const orders = [
  { id: 'newest', label: 'Newest', value: ({ began }: Campaign) => Date.parse(began) },
  { id: 'sent', label: 'Most sent', value: ({ numbers }: Campaign) => Number(numbers.sent) },
  { id: 'opened', label: 'Open rate', value: (campaign: Campaign) => shareOf(campaign, 'opened') },
  { id: 'clicked', label: 'Click rate', value: (campaign: Campaign) => shareOf(campaign, 'clicked') },
  { id: 'bought', label: 'Purchase rate', value: (campaign: Campaign) => shareOf(campaign, 'bought') },
  { id: 'revenue', label: 'Revenue', value: ({ numbers }: Campaign) => Number(numbers.revenue) },
  { id: 'per mail', label: 'Revenue per mail', value: ({ numbers }: Campaign) => Number(numbers.revenue) / Number(numbers.sent) },
  { id: 'unsubscribed', label: 'Unsubscribe rate', value: (campaign: Campaign) => shareOf(campaign, 'unsubscribed') },
] as const;

export function List({ assignment }: { assignment: Assignment }) {
  const [access, days] = [useAccess(), useDays()];
  const [isAssigning, setAssigning] = useState(false);
  const campaigns = useCampaigns(assignment, days);
  const { roles, broken } = assignment;
  const actions = (
    <>
      {access.can('define', 'ingest') && (
        <Button onPress={() => setAssigning(true)}>
          <Settings2 /> Assign events
        </Button>
      )}
      {access.can('ingest') && (
        <LinkButton variant="primary" href={href(['campaigns', 'new'])}>
          <Plus /> New campaign
        </LinkButton>
      )}
    </>
  );
  return (
    <Page title="Campaigns" description="What each mailing brought. Open one to see whether it worked." actions={actions}>
      {broken.length > 0 && (
        <Notice tone="warning">
          What was assigned to {broken.map((name) => `“${roleTitles[name]}”`).join(', ')} has been renamed or deleted. Assign the events
          again.
        </Notice>
      )}
      <Card statement={reportStatement(assignment, days)}>
        <Loaded remote={campaigns}>
          {(all) =>
            all.length > 0 ? (
              <Report assignment={assignment} all={all} />
            ) : (
              <Empty title="There are no campaigns yet">
                Plan one with “New campaign”.
                {roles.sent.length === 0 &&
                  ' If your data has mails already, say under “Assign events” which event stands for a mail that was sent.'}
              </Empty>
            )
          }
        </Loaded>
      </Card>
      {isAssigning && <RolesDialog assignment={assignment} onClose={() => setAssigning(false)} />}
    </Page>
  );
}

function Report({ assignment, all }: { assignment: Assignment; all: Campaign[] }) {
  const [client, days, zone] = [useClient(), useDays(), useZone()];
  const [search, setSearch] = useState('');
  const [orderId, setOrderId] = useState<string>();
  const order = orders.find(({ id }) => id === orderId) ?? orders[0];
  const rank = (campaign: Campaign) => order.value(campaign) || 0;
  const rows = all.filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase())).sort((a, b) => rank(b) - rank(a));
  const statement = reportStatement(assignment, days);
  const save = useAction(async () => statement && download(await client.export(statement, 'csv', { excel: true }), 'campaigns.csv'));
  const hasRevenue = withAmounts(assignment.roles.bought).length > 0;
  const contacts = ({ name, numbers }: Campaign, of: 'sent' | Reaction) => (
    <Contacts mailing={{ assignment, name, days }} {...{ numbers, of }} />
  );
  const reaction = (of: Reaction): TableColumn<Campaign> => ({
    title: roleTitles[of],
    numeric: true,
    cell: (campaign) => (
      <>
        {contacts(campaign, of)}
        {campaign.numbers.sent && <p className="muted small">{percent(shareOf(campaign, of))}</p>}
      </>
    ),
  });
  const revenue: TableColumn<Campaign>[] = [
    { title: 'Revenue', numeric: true, cell: ({ numbers }) => money(numbers.revenue) },
    { title: 'Per mail', numeric: true, cell: ({ numbers }) => <strong>{money(numbers.revenue_per_mail)}</strong> },
  ];
  const columns: TableColumn<Campaign>[] = [
    {
      title: 'Campaign',
      cell: ({ name, began, isScheduled, paused, planned, numbers }) => (
        <>
          <a href={campaignLink(name, days)}>
            <strong>
              <Plain>{name || '(no name)'}</Plain>
            </strong>
          </a>
          <p className="muted small">
            {paused > 0 ? <Badge tone="warning">Paused</Badge> : formatTime(began, zone).slice(0, 16)}{' '}
            {!numbers.sent && (
              <Badge>{`${isScheduled && paused === 0 ? 'Scheduled' : 'Planned'} for ${formatCount(planned ?? 0, 'contact')}`}</Badge>
            )}
          </p>
        </>
      ),
    },
    {
      title: 'Sent',
      numeric: true,
      cell: (campaign) => (
        <>
          {contacts(campaign, 'sent')}
          {Number(campaign.numbers.sent) < Number(campaign.planned) && (
            <p className="muted small">of {formatNumber(campaign.planned ?? 0)} planned</p>
          )}
        </>
      ),
    },
    ...reactionsOf(assignment).flatMap((of) => (of === 'bought' && hasRevenue ? [reaction(of), ...revenue] : reaction(of))),
  ];
  return (
    <>
      <div className="row fields campaign-tools">
        <TextField label="Find a campaign" type="search" value={search} onChange={setSearch} />
        <Select label="Sort by" options={orders} value={order.id} onChange={setOrderId} />
        <DaysField />
        {statement && (
          <Button isPending={save.pending} onPress={() => save.run()}>
            <Download /> Download all
          </Button>
        )}
      </div>
      {save.error && <ErrorNote error={save.error} />}
      {rows.length > 0 ? (
        <Table label="Campaigns" columns={columns} rows={rows} rowKey={({ name }) => name} />
      ) : (
        <Empty title="No campaign has such a name" />
      )}
      <HowCounted assignment={assignment} days={days} />
    </>
  );
}
