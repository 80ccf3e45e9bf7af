// How the rows of a REPORT are shown.
import { quoteName, textOf, useQuery, useSchema, type Cell, type Row } from '../api';
import { ContactsLink, formatCount, formatNumber, type TableColumn } from '../ui';
import { typeOf, useRoles, withRole } from './roles';

const titles = { sent: 'Sent', bounced: 'Bounced', opened: 'Opened', clicked: 'Clicked', bought: 'Bought', unsubscribed: 'Unsubscribed' };
type Counted = keyof typeof titles;

/** The option of REPORT under which each purchase counts for one mail, so that rows add up. */
export const byLastMail = 'attribution = last_mail';

export const percent = (share: number, decimals = 1): string => (Number.isFinite(share) ? `${(share * 100).toFixed(decimals)} %` : '–');

export const money = (cell: Cell | undefined): string => (cell ? formatNumber(Number(cell).toFixed(2)) : '–');

/** The amounts of a report that has no total, because it has counted several currencies. */
function ByCurrency({ cell }: { cell: Cell | undefined }) {
  const amounts = Object.entries(JSON.parse(textOf(cell) || '{}') as Record<string, number>);
  if (amounts.length === 0) return '–';
  return amounts.map(([currency, amount]) => <p key={currency} className="nowrap">{`${money(String(amount))} ${currency}`}</p>);
}

/** A count is null if no event type has its role. */
export const countedIn = (rows: Row[]): [Counted, string][] =>
  (Object.entries(titles) as [Counted, string][]).filter(([of]) => rows.some((row) => row[of]));

const shareOf = (row: Row, of: Counted) => percent(Number(row[of]) / Number(row.sent));

function Contacts({ row, of }: { row: Row; of: Counted }) {
  const [count, condition] = [formatNumber(textOf(row[of])) || '–', textOf(row[`${of}_if`])];
  return condition ? (
    <ContactsLink condition={condition} title={`${titles[of]}: ${textOf(row.name)}`}>
      {count}
    </ContactsLink>
  ) : (
    count
  );
}

/** The columns for the results that these rows have. */
function resultColumns(rows: Row[], unit: string): TableColumn<Row>[] {
  const counts = countedIn(rows).map(([of, title]) => ({
    title,
    numeric: true,
    cell: (row: Row) => (
      <>
        <Contacts row={row} of={of} />
        {of !== 'sent' && Number(row.sent) > 0 && <p className="muted small nowrap">{shareOf(row, of)}</p>}
        {row[`p_${of}`] && <p className="muted small nowrap">{chanceText(row[`p_${of}`])}</p>}
      </>
    ),
  }));
  if (rows.some((row) => !row.revenue && row.revenue_by_currency)) {
    return [...counts, { title: 'Revenue', numeric: true, cell: (row) => <ByCurrency cell={row.revenue_by_currency} /> }];
  }
  if (!rows.some(({ revenue }) => revenue)) return counts;
  return [
    ...counts,
    { title: `Revenue${unit}`, numeric: true, cell: ({ revenue }) => money(revenue) },
    { title: `Per mail${unit}`, numeric: true, cell: (row) => <strong>{money(row.revenue_per_mail)}</strong> },
  ];
}

export const chanceText = (p: Cell | undefined): string => (Number(p) < 0.001 ? 'p < 0.001' : `p = ${Number(p).toFixed(3)}`);

/** The currencies that purchases name. */
function useCurrencies(): string[] {
  const schema = useSchema().data;
  const lists = withRole(useRoles().data, 'bought')
    .filter(({ event }) => typeOf(schema, event, 'currency') === 'TEXT')
    .map(({ event }) => `SELECT currency, count(*) FROM ${quoteName(event)} WHERE currency != '' GROUP BY 1`);
  const rows = useQuery(lists.join(' UNION ALL ') || null).data?.rows ?? [];
  return [...new Set(rows.map(([currency]) => textOf(currency).toUpperCase()))];
}

/** Returns what makes the columns of some rows. Their titles name the currency, if purchases have only one. */
export function useResultColumns(): (rows: Row[]) => TableColumn<Row>[] {
  const currencies = useCurrencies();
  return (rows) => resultColumns(rows, currencies.length === 1 ? ` (${currencies.join()})` : '');
}

/** One row as large figures. */
export function ResultFigures({ row }: { row: Row }) {
  const currencies = useCurrencies();
  const unit = currencies.length === 1 ? ` ${currencies.join()}` : '';
  return (
    <dl className="figures">
      {countedIn([row]).map(([of, title]) => (
        <div key={of}>
          <dt className="label">{title}</dt>
          <dd>
            <Contacts row={row} of={of} />
          </dd>
          <dd className="muted small">{of === 'sent' ? formatCount(textOf(row.mails), 'mail') : shareOf(row, of)}</dd>
        </div>
      ))}
      {row.revenue && (
        <div>
          <dt className="label">Revenue</dt>
          <dd>{money(row.revenue) + unit}</dd>
          <dd className="muted small">{money(row.revenue_per_mail) + unit} per mail</dd>
        </div>
      )}
      {!row.revenue && row.revenue_by_currency && (
        <div>
          <dt className="label">Revenue</dt>
          <dd>
            <ByCurrency cell={row.revenue_by_currency} />
          </dd>
        </div>
      )}
      {row.all_revenue && (
        <div>
          <dt className="label">All revenue</dt>
          <dd>{money(row.all_revenue) + unit}</dd>
          <dd className="muted small">{percent(Number(row.revenue) / Number(row.all_revenue))} after a mail, before refunds</dd>
        </div>
      )}
    </dl>
  );
}
