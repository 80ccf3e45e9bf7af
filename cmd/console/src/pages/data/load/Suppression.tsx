import { useMemo, useState } from 'react';
import { RequestError, quoteText, useClient, useRemote } from '../../../api';
import { Unsubscribe } from '../../../mail/Unsubscribe';
import { Button, Card, Loaded, Notice, Plain, Select, TextField, formatCount } from '../../../ui';
import { cellsOf, textOfFile, valuesIn, type Cells } from '../../segments/lists/cells';
import { dateOrders, instantOf, likelyOrder, type DateOrder } from './listDates';
import { PastLists, reasonOfDatedList } from './PastLists';
import { recallList, rememberList } from './remembered';

/** A heading, or a word such as n/a, is neither an e-mail address nor a telephone number. */
const mayBeAddress = (value: string) => /@|\d/.test(value);

/** Each id is a REASON. */
const kinds = [
  { id: 'unsubscribed', label: 'Unsubscribes' },
  { id: 'bounced', label: 'Bounces' },
  { id: 'complained', label: 'Spam complaints' },
];

const noDates = { id: 'none', label: 'It has no dates' };

/** Returns each address once for each of its dates. A cell without a digit, such as n/a, gives the empty date. */
function entriesOf(rows: Cells, addressColumn: number, dateColumn: number): { address: string; date: string }[] {
  const entries = rows.flatMap((row) => {
    const cell = row[dateColumn]?.trim() ?? '';
    const date = /\d/.test(cell) ? cell : '';
    return valuesIn(row[addressColumn] ?? '')
      .filter(mayBeAddress)
      .map((address) => ({ address, date }));
  });
  return [...new Map(entries.map((entry) => [JSON.stringify(entry), entry])).values()];
}

/** Returns what follows AT. Either all dates are empty or none is. */
function instantsOf(dates: string[]): string {
  if (!dates[0]) return 'NULL';
  return new Set(dates).size === 1 ? quoteText(dates[0]) : dates.map(quoteText).join(', ');
}

async function readCells(file: File): Promise<Cells> {
  const text = textOfFile(new Uint8Array(await file.arrayBuffer()));
  if (text === undefined || /^\s*[[{]/.test(text)) {
    throw new RequestError({
      code: 'INVALID',
      message: 'a suppression list must be CSV or plain text',
      hint: 'save it as CSV, and choose that file',
    });
  }
  return cellsOf(text);
}

/** Unsubscribes the addresses of a file, in one statement. */
export function Suppression({ file, onLeave }: { file: File; onLeave: () => void }) {
  const cells = useRemote(file.name, () => readCells(file));
  const [isDone, setDone] = useState(false);
  return (
    <>
      <Card
        title={file.name}
        aside={
          <Button variant="link" onPress={onLeave}>
            Choose another file
          </Button>
        }
      >
        <Loaded remote={cells}>
          {(rows) => <Addresses rows={rows} fileName={file.name} isDone={isDone} onDone={() => setDone(true)} />}
        </Loaded>
      </Card>
      <PastLists isOpen onUndone={() => setDone(false)} />
    </>
  );
}

function Addresses({ rows, fileName, isDone, onDone }: { rows: Cells; fileName: string; isDone: boolean; onDone: () => void }) {
  const { base } = useClient();
  const headings = rows[0] ?? [];
  const earlier = recallList(base, fileName, headings);
  const columns = headings.map((heading, i) => ({ id: String(i), label: heading || `Column ${i + 1}` }));
  const likely = columns.filter((_, i) => columns.length === 1 || rows.some((row) => row[i]?.includes('@')));
  const [column, setColumn] = useState(earlier.column ?? (likely.length === 1 ? likely[0]?.id : undefined));
  const [isAsking, setAsking] = useState(false);
  const [reason, setReason] = useState(earlier.reason);
  const [dateColumn, setDateColumn] = useState(columns.length === 1 ? noDates.id : earlier.dateColumn);
  const [otherDate, setOtherDate] = useState('');
  const entries = useMemo(() => entriesOf(rows, Number(column), Number(dateColumn)), [rows, column, dateColumn]);
  const addresses = entries.map(({ address }) => address);
  const cells = useMemo(() => [...new Set(entries.flatMap(({ date }) => date || []))], [entries]);
  const likeliest = useMemo(() => likelyOrder(cells), [cells]);
  const [order = likeliest ?? earlier.dateOrder, setOrder] = useState<DateOrder>();
  const instants = useMemo(() => new Map(cells.map((cell) => [cell, order && instantOf(cell, order)])), [cells, order]);
  const unreadable = order ? cells.filter((cell) => instants.get(cell) === undefined) : [];
  const dates = entries.map(({ date }) => (date ? (instants.get(date) ?? '') : otherDate.trim()));
  const undated = entries.filter(({ date }) => !date).length;
  const isAnswered = reason !== undefined && (dateColumn === noDates.id || !dates.includes(''));
  const counted = formatCount(new Set(addresses).size, 'address', 'addresses');
  if (isDone) return <Notice tone="good">{counted} unsubscribed, except any that subscribed after their date.</Notice>;
  return (
    <>
      <div className="row fields">
        <Select label="Column with the address" className="data-narrow" options={columns} value={column ?? null} onChange={setColumn} />
        <Select label="Its rows are" className="data-narrow" options={kinds} value={reason ?? null} onChange={setReason} />
        <Select
          label="Column with the date"
          className="data-narrow"
          options={[...columns.filter(({ id }) => id !== column), noDates]}
          value={dateColumn ?? null}
          onChange={setDateColumn}
        />
        {cells.length > 0 && (
          <Select<DateOrder>
            label="Format of dates"
            className="data-narrow"
            options={[...dateOrders]}
            value={order ?? null}
            onChange={setOrder}
          />
        )}
        {dateColumn && undated > 0 && (
          <TextField
            type="date"
            label={dateColumn === noDates.id ? 'Date of the list, if known' : `Date for ${formatCount(undated, 'row')} without one`}
            value={otherDate}
            onChange={setOtherDate}
          />
        )}
        <Button variant="primary" isDisabled={addresses.length === 0 || !isAnswered} onPress={() => setAsking(true)}>
          Unsubscribe {counted}…
        </Button>
      </div>
      {unreadable.length > 0 && (
        <Notice tone="bad">
          <p>
            {formatCount(unreadable.length, 'date')} cannot be read in this format, such as “<Plain>{unreadable[0] ?? ''}</Plain>”. Choose
            another format, or correct the file.
          </p>
        </Notice>
      )}
      <p className="muted">
        A bounce blocks only the address, while the others follow the person to a new one. Without a date, the list also overrules those who
        have subscribed again since.
      </p>
      <p className="muted">Unknown addresses are kept too, so that they get no mail if they come later. Other columns are not loaded.</p>
      {isAsking && (
        <Unsubscribe
          title={`Unsubscribe ${counted}?`}
          who={`ADDRESS ${addresses.map(quoteText).join(', ')}`}
          clauses={[
            `AT ${instantsOf(dates)}`,
            `REASON ${quoteText(reason === 'unsubscribed' && dates[0] ? reasonOfDatedList : (reason ?? ''))}`,
          ]}
          isCounted
          onDone={() => {
            rememberList(base, fileName, headings, { column, dateColumn, dateOrder: order, reason });
            setAsking(false);
            onDone();
          }}
          onClose={() => setAsking(false)}
        >
          <p>
            The first address is <Plain>{addresses[0] ?? ''}</Plain>.
          </p>
        </Unsubscribe>
      )}
    </>
  );
}
