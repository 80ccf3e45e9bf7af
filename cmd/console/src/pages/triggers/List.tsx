import { Plus } from 'lucide-react';
import { records, useAccess, useQuery, type Row } from '../../api';
import { Unchecked } from '../../mail/Channels';
import { byLastMail, useResultColumns } from '../../mail/numbers';
import { resultsEveryMs } from '../../mail/Report';
import { StateBadge } from '../../mail/StateBadge';
import { triggerLink, useTriggers, type Stored } from '../../mail/triggers';
import { Card, Empty, ErrorNote, LinkButton, Loaded, Page, Plain, Table, Warnings, href, type TableColumn } from '../../ui';
import { everyMs } from './Messages';
import { Occasion } from './Summary';
import { countText, waitingBound, waitingText } from './waiting';

const reportDays = 30;

const remark = (count: number | null, words: string) =>
  Boolean(count) && (
    <p className="muted small nowrap">
      {countText(count)} {words}
    </p>
  );

const columns: TableColumn<Stored>[] = [
  {
    title: 'Name',
    cell: ({ definition: { name, on, steps } }) => (
      <>
        <a href={triggerLink(name)}>
          <strong>
            <Plain>{name}</Plain>
          </strong>
        </a>
        <p className="muted small">
          {steps.length > 0 && `Flow of ${steps.length + 1} steps. `}
          <Occasion on={on} />
        </p>
      </>
    ),
  },
  { title: 'State', cell: ({ state }) => <StateBadge state={state} /> },
  { title: 'Waiting', numeric: true, cell: (trigger) => waitingText(waitingBound(trigger)) },
  {
    title: 'Delivered',
    numeric: true,
    cell: ({ delivered, heldBack, failed }) => (
      <>
        {countText(delivered)}
        {remark(heldBack, 'held back')}
        {remark(failed, 'failed')}
      </>
    ),
  },
];

function Triggers({ all }: { all: Stored[] }) {
  const resultColumns = useResultColumns();
  const report = useQuery(`REPORT CAMPAIGNS WITH (since = now() - ${reportDays}d, ${byLastMail})`, { everyMs: resultsEveryMs });
  const flows = (report.data ? records(report.data) : []).filter(({ kind }) => kind === 'flow');
  const rowOf = ({ definition }: Stored): Row => flows.find(({ name }) => name === definition.name) ?? {};
  const results = resultColumns(flows).map((column) => ({
    ...column,
    cell: (trigger: Stored, i: number) => column.cell(rowOf(trigger), i),
  }));
  const rows = all.toSorted((a, b) => a.definition.name.localeCompare(b.definition.name));
  return (
    <>
      <Table label="Triggers" columns={[...columns, ...results]} rows={rows} />
      {report.error && <ErrorNote error={report.error} />}
      <Warnings warnings={report.warnings} />
      {flows.length > 0 && (
        <p className="muted small">
          “Delivered” counts all messages. The results count the contacts who were mailed in the last {reportDays} days.
        </p>
      )}
    </>
  );
}

export function List() {
  const triggers = useTriggers({ everyMs });
  const add = useAccess().can('define', 'export') && (
    <LinkButton variant="primary" href={href(['triggers', 'new'])}>
      <Plus /> New trigger
    </LinkButton>
  );
  return (
    <Page
      title="Triggers"
      description="Messages that go out by themselves, when a contact does something or enters a segment. Several in a row are a flow."
      actions={add}
    >
      <Card statement="SHOW TRIGGERS">
        <Unchecked />
        <Loaded remote={triggers}>
          {(all) =>
            all.length > 0 ? (
              <Triggers all={all} />
            ) : (
              <Empty title="There are no triggers yet">
                A trigger tells your mail tool or another system when a contact enters a segment or does something: for a welcome mail, a
                cart reminder or a win-back offer.
              </Empty>
            )
          }
        </Loaded>
      </Card>
    </Page>
  );
}
