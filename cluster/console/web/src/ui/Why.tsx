import { quoteText, records, textOf, useRemote, useZone, type Client, type Row } from '../api';
import { formatTime, sentence } from './format';
import { Badge, Card, Plain } from './layout';
import { Loaded, type Tone } from './states';
import { Table, type TableColumn } from './Table';

/** A row of EXPLAIN CONTACT. */
interface Reason {
  row: Row;
  /** How many parts it belongs to. The server indents it by two blanks for each. */
  depth: number;
  /** The part in English, or as it is written if the server has no sentence for it. */
  words: string;
}

const groups = new Map([
  ['all of', 'All of these'],
  ['any of', 'Any of these'],
  ['not', 'The opposite of this'],
]);

async function reasonsOf(client: Client, statement: string, signal: AbortSignal): Promise<Reason[]> {
  const reasonOf = async (row: Row) => {
    const indented = textOf(row.condition);
    const text = indented.trimStart();
    const english = groups.get(text) ?? (await client.checkCondition(text, signal).catch(() => undefined))?.english;
    return { row, depth: (indented.length - text.length) / 2, words: english?.replace(/^(they|the|it) /, capital) || text };
  };
  return Promise.all(records(await client.query(statement, { signal })).map(reasonOf));
}

const capital = (word: string) => word.charAt(0).toUpperCase() + word.slice(1);

const truths: Record<string, [string, Tone]> = { true: ['yes', 'good'], false: ['no', 'bad'] };

function Truth({ row }: { row: Row }) {
  const [word, tone] = truths[textOf(row.holds)] ?? ['unknown', 'neutral'];
  return <Badge tone={tone}>{word}</Badge>;
}

/** Shows the instants in one of the server's phrases as all other times are shown. */
function inZone(phrase: string, zone: string): string {
  return phrase.replace(/\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)/g, (instant) => formatTime(instant, zone));
}

function verdict(whole: Row, zone: string): string {
  const isIn = whole.holds === 'true';
  const now = isIn ? 'This contact is in' : 'This contact is not in';
  const changes = whole.until && (whole.then === 'true') !== isIn;
  if (!changes) return `${now}.`;
  return `${now}, and ${isIn ? 'leaves' : 'enters'} at ${formatTime(textOf(whole.until), zone)} (${zone}) if nothing new happens.`;
}

/** Says for each part of a condition whether it is true of a contact, why, and until when. The condition is given as in a statement. */
export function Why({ contact, condition }: { contact: string; condition: string }) {
  const statement = `EXPLAIN CONTACT ${quoteText(contact)} WHERE ${condition}`;
  const reasons = useRemote(statement, (client, signal) => reasonsOf(client, statement, signal));
  const zone = useZone();
  // A group repeats the reason of the part that decides it.
  const isOwnReason = ({ why }: Row, i: number) => why && reasons.data?.findLastIndex(({ row }) => row.why === why) === i;
  const columns: TableColumn<Reason>[] = [
    {
      title: 'Condition',
      cell: ({ depth, words }) => (
        <div style={{ paddingLeft: depth * 14 }}>
          <Plain>{words}</Plain>
        </div>
      ),
    },
    { title: 'Met', cell: ({ row }) => <Truth row={row} /> },
    { title: 'Their value', cell: ({ row }) => <Plain>{inZone(textOf(row.value), zone)}</Plain> },
    {
      title: `Until (${zone})`,
      cell: ({ row }, i) => (
        <>
          {row.until && <div className="nowrap">{formatTime(textOf(row.until), zone)}</div>}
          {isOwnReason(row, i) && <div className="muted small">{sentence(inZone(textOf(row.why), zone))}</div>}
        </>
      ),
    },
  ];
  return (
    <Card title="Reasons" statement={statement}>
      <Loaded remote={reasons}>
        {(all) => (
          <>
            {all[0] && <p>{verdict(all[0].row, zone)}</p>}
            <Table label="Reasons" columns={columns} rows={all} />
          </>
        )}
      </Loaded>
    </Card>
  );
}
