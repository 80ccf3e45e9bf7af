import { Download, Plus } from 'lucide-react';
import { useState } from 'react';
import { records, textOf, useAccess, useAction, useClient, useQuery, useZone, type Row } from '../../api';
import { AssignEvents } from '../../mail/AssignEvents';
import { useCampaigns } from '../../mail/campaigns';
import { Channels } from '../../mail/Channels';
import { DaysField, campaignLink, useDays } from '../../mail/days';
import { byLastMail, useResultColumns } from '../../mail/numbers';
import { CampaignState } from '../../mail/StateBadge';
import { Button, Card, Empty, ErrorNote, LinkButton, Loaded, Page, Plain, Select, Table, TextField } from '../../ui';
import { download, formatCount, formatNumber, formatTime, href } from '../../ui';
import { ConsentApart } from '../data/sources/joining';
import { PeriodField, usePeriod } from './period';

const everyMs = 3000;

const rateOf = (column: string) => (row: Row) => Number(row[column]) / Number(row.sent);

const orders = [
  { id: 'newest', label: 'Newest', value: ({ began, due }: Row) => Date.parse(textOf(began ?? due)) },
  { id: 'sent', label: 'Most sent', value: ({ sent }: Row) => Number(sent) },
  { id: 'opened', label: 'Open rate', value: rateOf('opened') },
  { id: 'clicked', label: 'Click rate', value: rateOf('clicked') },
  { id: 'bought', label: 'Purchase rate', value: rateOf('bought') },
  { id: 'revenue', label: 'Revenue', value: ({ revenue }: Row) => Number(revenue) },
  { id: 'per mail', label: 'Revenue per mail', value: (row: Row) => Number(row.revenue_per_mail) },
  { id: 'unsubscribed', label: 'Unsubscribe rate', value: rateOf('unsubscribed') },
] as const;

function joinedByName(rows: Row[]): Row[] {
  const byName = new Map<Row[string], Row>();
  for (const row of rows) byName.set(row.name, { ...byName.get(row.name), ...row });
  return [...byName.values()];
}

export function List() {
  const stored = useCampaigns(everyMs);
  const period = usePeriod();
  const statement = `REPORT CAMPAIGNS WITH (since = ${period.since}, within = ${useDays()}d, ${byLastMail})`;
  const report = useQuery(statement);
  // Campaigns can be opened and stopped without waiting for the report.
  const known = joinedByName([
    ...(stored.data ?? []).map(({ name, state, row }) => ({
      name,
      state,
      retrying: row.retrying,
      failed: row.failed,
      held_back: row.held_back,
      recipients: row.recipients,
      due: row.first_due ?? row.created_at,
    })),
    ...(report.data ? records(report.data) : []).filter(({ kind }) => kind === 'campaign'),
  ]);
  // Without a row in the report, one that ended before the period would look as if it had brought nothing.
  const isPast = ({ kind, state, due }: Row) =>
    !kind && (state === 'done' || state === 'cancelled') && period.isBefore(Date.parse(textOf(due)), report.data?.clock ?? 0);
  const all = known.filter((row) => !isPast(row));
  const actions = (
    <>
      <AssignEvents />
      {useAccess().can('define') && (
        <LinkButton variant="primary" href={href(['campaigns', 'new'])}>
          <Plus /> New campaign
        </LinkButton>
      )}
    </>
  );
  return (
    <Page title="Campaigns" description="What each mailing brought. Open one to see whether it worked." actions={actions}>
      <Channels />
      <ConsentApart hasLink />
      <Card statement={statement}>
        <Campaigns all={all} statement={statement} />
        <Loaded remote={{ ...report, error: stored.error ?? report.error }}>
          {() =>
            all.length === 0 &&
            stored.data && (
              <Empty title={known.length > 0 ? 'No campaign was sent in this period' : 'There are no campaigns yet'}>
                {period.id !== 'all' && 'For older ones, choose a longer period. '}
                {known.length === 0 && 'If your data has mails already, say under “Assign events” which event is a mail that was sent.'}
              </Empty>
            )
          }
        </Loaded>
      </Card>
    </Page>
  );
}

function Campaigns({ all, statement }: { all: Row[]; statement: string }) {
  const resultColumns = useResultColumns();
  const [client, days, zone] = [useClient(), useDays(), useZone()];
  const [search, setSearch] = useState('');
  const [orderId, setOrderId] = useState<string>();
  const order = orders.find(({ id }) => id === orderId) ?? orders[0];
  const rank = (row: Row) => order.value(row) || 0;
  const rows = all.filter(({ name }) => textOf(name).toLowerCase().includes(search.trim().toLowerCase())).sort((a, b) => rank(b) - rank(a));
  const save = useAction(async () => download(await client.export(statement, 'csv', { excel: true }), 'campaigns.csv'));
  const title = ({ name, state, retrying, failed, held_back, began, due, recipients }: Row) => (
    <>
      <a href={campaignLink(textOf(name), days)}>
        <strong>
          <Plain>{textOf(name) || '(no name)'}</Plain>
        </strong>
      </a>
      <p className="muted small">
        {state && <CampaignState row={{ state, retrying, failed }} />} {formatTime(textOf(began ?? due), zone).slice(0, 16)}
        {recipients && state !== 'done' && `, for ${formatCount(textOf(recipients), 'contact')}`}
        {Number(held_back) > 0 && `, ${formatNumber(textOf(held_back))} held back`}
      </p>
    </>
  );
  return (
    <>
      <div className="row fields campaign-tools">
        <TextField label="Find a campaign" type="search" value={search} onChange={setSearch} />
        <Select label="Sort by" options={orders} value={order.id} onChange={setOrderId} />
        <PeriodField />
        <DaysField />
        <Button isPending={save.pending} isDisabled={all.length === 0} onPress={() => save.run()}>
          <Download /> Download all
        </Button>
      </div>
      {save.error && <ErrorNote error={save.error} />}
      {rows.length > 0 ? (
        <Table
          label="Campaigns"
          columns={[{ title: 'Campaign', cell: title }, ...resultColumns(all)]}
          rows={rows}
          rowKey={({ name }) => textOf(name)}
        />
      ) : (
        all.length > 0 && <Empty title="No campaign has such a name" />
      )}
    </>
  );
}
