// A trend without periods: a row for each group, and a column for each metric.
import { useState, type ReactNode } from 'react';
import type { Cell } from '../../api';
import { Bar, Button, Plain, Table, barScale, formatCount, formatNumber, formatShare, type TableColumn } from '../../ui';
import { inRange } from './calendar';
import type { Some } from './form';
import { Contacts, nothingFits, type Drawn } from './InsightView';
import { isAdditive } from './measure';
import { partOf, whole, type Part, type Split } from './split';
import type { Ask } from './statement';
import { breakdownOf, contactsOf, maxGroups, totalOf, type Breakdown, type Frame, type Metric, type Total } from './totals';

export interface Summary extends Frame {
  title: string;
  metrics: Some<Metric>;
  split: Split | undefined;
  /** The second metric is shown as a percentage of the first. */
  isShare: boolean;
}

export const shareLabel = 'B as a percentage of A';

export const valueText = (value: string | null | undefined) => (value === null || value === undefined ? '–' : formatNumber(value));

export function percentage(part: string | null | undefined, of: string | null | undefined): string | null {
  return typeof part === 'string' && Number(of) ? ((100 * Number(part)) / Number(of)).toFixed(2) : null;
}

/** A total, which leads to the contacts if it counts them. */
export function totalCell({ events, measure }: Metric, frame: Frame, part: Part, total: Total | undefined): ReactNode {
  return measure.kind === 'contacts' ? (
    <Contacts count={total?.value ?? null} {...contactsOf(events, frame, part)} />
  ) : (
    valueText(total?.value)
  );
}

/** Says what the metrics come to over the whole time. The sentence is not ended. */
export function totalsInWords({ metrics, range, isShare }: Summary, totals: Total[]): string {
  const each = metrics.map(({ label }, i) => `${label} is ${valueText(totals[i]?.value)}`).join('; ');
  const share = isShare && percentage(totals[1]?.value, totals[0]?.value);
  return `${each} ${inRange(range)}${share ? `, so B is ${share} % of A` : ''}`;
}

export function leaderInWords({ metrics: [{ measure }] }: Summary, part: Part, own: Total | undefined, all: Total | undefined): string {
  const share = Number(own?.value) / Number(all?.value);
  const ofAll = isAdditive(measure) && share > 0 && share <= 1 ? `, which is ${formatShare(share)} of all` : '';
  return `“${part.label}” leads with ${valueText(own?.value)}${ofAll}.`;
}

interface Row {
  part: Part;
  totals: Total[];
}

export interface GroupRow extends Row {
  /** That of the split. */
  value: Cell;
}

/** A row for each value of a split, with a total from each of the breakdowns. */
export function groupsOf(split: Split, breakdowns: Breakdown[]): GroupRow[] {
  const values = [...new Set(breakdowns.flatMap(({ totals }) => [...totals.keys()]))];
  return values.map((value) => ({
    value,
    part: partOf(split, value),
    totals: breakdowns.map(({ totals, otherwise }) => totals.get(value) ?? otherwise),
  }));
}

const nameOf = ({ part }: Row) => (part === whole ? 'All together' : part.label);
const shareOf = ({ totals }: Row) => percentage(totals[1]?.value, totals[0]?.value);
const addsContacts = ({ metrics }: Summary) => metrics.length === 1 && metrics[0].measure.kind !== 'contacts';

function columnsOf(question: Summary, groups: Row[]): TableColumn<Row>[] {
  const { metrics, split, isShare } = question;
  const scaled = barScale(groups.map((row) => Number(row.totals[0]?.value)));
  const offered: (TableColumn<Row> | false)[] = [
    { title: split?.label ?? 'Group', cell: (row) => (row.part === whole ? <strong>{nameOf(row)}</strong> : <Plain>{nameOf(row)}</Plain>) },
    groups.length > 0 && {
      title: 'Picture',
      hideTitle: true,
      cell: (row) => row.part !== whole && <Bar {...scaled(Number(row.totals[0]?.value))} />,
    },
    ...metrics.map((metric, i) => ({
      title: metric.label,
      numeric: true,
      cell: (row: Row) => totalCell(metric, question, row.part, row.totals[i]),
    })),
    isShare && { title: shareLabel, numeric: true, cell: (row) => (shareOf(row) === null ? '–' : `${shareOf(row)} %`) },
    addsContacts(question) && {
      title: 'Contacts',
      numeric: true,
      cell: (row) => <Contacts count={row.totals[0]?.contacts ?? null} {...contactsOf(metrics[0].events, question, row.part)} />,
    },
  ];
  return offered.filter((column) => column !== false);
}

/** The groups that a chart draws as one. */
export function Others({ question, groups, isCut }: { question: Summary; groups: Row[]; isCut: boolean }) {
  const [isShown, setShown] = useState(false);
  return (
    <>
      <div className="row">
        <Button variant="link" aria-expanded={isShown} onPress={() => setShown(!isShown)}>
          {isShown ? 'Hide' : 'Show'} the {formatCount(groups.length, isCut ? 'largest group' : 'group')} in “All others”
        </Button>
      </div>
      {isShown && <Table label="All others" columns={columnsOf(question, groups)} rows={groups} />}
    </>
  );
}

export async function drawSummary(question: Summary, ask: Ask): Promise<Drawn> {
  const { metrics, split, isShare } = question;
  const [totals, breakdowns] = await Promise.all([
    Promise.all(metrics.map((metric) => totalOf(ask, metric, question))),
    Promise.all(split ? metrics.map((metric) => breakdownOf(ask, metric, question, split)) : []),
  ]);
  if (totals.every(({ contacts }) => contacts === '0')) return nothingFits;
  const groups = split ? groupsOf(split, breakdowns) : [];
  const rows = [{ part: whole, totals }, ...groups];
  const columns = columnsOf(question, groups);
  const leader = groups[0] ? ` ${leaderInWords(question, groups[0].part, groups[0].totals[0], totals[0])}` : '';
  return {
    conclusion: `${totalsInWords(question, totals)}.${leader}`,
    picture: (
      <>
        <Table label="Totals" columns={columns} rows={rows} />
        {breakdowns.some(({ isCut }) => isCut) && (
          <p className="muted small">These are the {formatCount(maxGroups, 'largest group')}. “All together” has the others too.</p>
        )}
      </>
    ),
    sheet: {
      head: columns.filter(({ hideTitle }) => !hideTitle).map(({ title }) => title),
      texts: 1,
      rows: rows.map((row) => [
        nameOf(row),
        ...row.totals.map(({ value }) => value),
        ...(isShare ? [shareOf(row)] : []),
        ...(addsContacts(question) ? [row.totals[0]?.contacts ?? null] : []),
      ]),
    },
  };
}
