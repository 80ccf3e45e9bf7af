// Whom a draft would reach, by the server's dry run.
import { quoteName, records, textOf, useQuery, useZone, type Answer, type Remote, type Row } from '../../api';
import type { Options } from '../../mail/options';
import { Figures, Notice, Plain, Table, Value, formatNumber, type TableColumn } from '../../ui';
import { restOf } from './variants';

export const useOutlook = (name: string): Remote<Answer> => useQuery(`SEND CAMPAIGN ${quoteName(name)} WITH (dry_run)`);

export const totalOf = (answer: Answer, column: string): number => records(answer).reduce((sum, row) => sum + Number(row[column]), 0);

const figures = [
  { column: 'recipients', label: 'Recipients' },
  { column: 'held_out', label: 'Held out' },
  { column: 'unreachable', label: 'Not reachable', remark: 'no consent or no address' },
  { column: 'duplicates', label: 'Duplicates', remark: 'an address gets it once' },
];

export function Outlook({ answer, options }: { answer: Answer; options: Options }) {
  const zone = useZone();
  const rows = records(answer).filter(({ recipients }) => recipients !== '0');
  const text = (title: string, column: string) => ({ title, cell: (row: Row) => <Plain>{textOf(row[column])}</Plain> });
  const columns: TableColumn<Row>[] = [
    ...(rows.some(({ variant }) => variant) ? [text('Variant', 'variant')] : []),
    text('Channel', 'channel'),
    { title: 'Recipients', numeric: true, cell: ({ recipients }) => formatNumber(textOf(recipients)) },
    { title: `First due (${zone})`, cell: (row) => <Value cell={row.first_due} type="TIMESTAMP" /> },
    { title: 'Last due', cell: (row) => <Value cell={row.last_due} type="TIMESTAMP" /> },
  ];
  return (
    <>
      <Figures figures={figures.map(({ column, ...words }) => ({ ...words, value: formatNumber(totalOf(answer, column)) }))} />
      {rows.length > 0 && <Table label="Recipients" columns={columns} rows={rows} />}
      {restOf(options) > 0 && (
        <Notice>
          The test leaves out the other {restOf(options)} % of the audience. They get nothing, until you send them the better variant from
          this campaign’s page.
        </Notice>
      )}
    </>
  );
}
