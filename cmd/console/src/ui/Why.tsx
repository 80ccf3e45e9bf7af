import { Check, X } from 'lucide-react';
import { RequestError, quoteText, quoteTree, records, textOf, useRemote, useZone, type Client, type Row } from '../api';
import { formatTime, sentence } from './format';
import { Badge, Card, Plain } from './layout';
import { useNames } from './names';
import { clauseOf, type Phrases } from './Sentence';
import { Loaded } from './states';
import { Table, type TableColumn } from './Table';

/** A row of EXPLAIN CONTACT. */
interface Reason {
  row: Row;
  /** How many parts it belongs to. The server indents it by two blanks for each. */
  depth: number;
  /** The part as it is written, or the kind of its group. */
  text: string;
  phrases: Phrases | undefined;
  /** It stands under an odd number of exclusions, so a "no" speaks for being in. */
  excludes: boolean;
}

const groups = new Map([
  ['all of', 'All of these'],
  ['any of', 'Any of these'],
  ['not', 'Left out if'],
]);

async function reasonsOf(client: Client, statement: string, signal: AbortSignal): Promise<Reason[]> {
  const excludesBelow: boolean[] = [];
  const reasonOf = async (row: Row) => {
    const indented = textOf(row.condition);
    const text = indented.trimStart();
    const depth = (indented.length - text.length) / 2;
    const excludes = excludesBelow[depth - 1] ?? false;
    excludesBelow[depth] = excludes !== (text === 'not');
    const checked = groups.has(text) ? undefined : await client.checkCondition(text, signal).catch(() => undefined);
    return { row, depth, text, excludes, phrases: checked?.sentence };
  };
  return Promise.all(records(await client.query(statement, { signal })).map(reasonOf));
}

/** The server explains no condition that joins contacts with others. It counts one, so each of its parts is counted for the contact. */
async function countedReasons(client: Client, contact: string, condition: string, signal: AbortSignal): Promise<Reason[]> {
  const reasonOf = async (part: string, depth: number, group?: string): Promise<Reason> => {
    const { rows } = await client.query(`COUNT id = ${quoteText(contact)} AND (${part})`, { signal });
    const checked = group ? undefined : await client.checkCondition(part, signal);
    const row = { holds: rows[0]?.[0] === null ? null : String(rows[0]?.[0] !== '0') };
    return { row, depth, text: group ?? checked?.canonical ?? part, excludes: false, phrases: checked?.sentence };
  };
  const { type, terms } = ((await client.checkCondition(condition, signal)).tree ?? {}) as { type?: string; terms?: unknown[] };
  if (!terms || (type !== 'and' && type !== 'or')) return [await reasonOf(condition, 0)];
  return Promise.all([reasonOf(condition, 0, type === 'and' ? 'all of' : 'any of'), ...terms.map((term) => reasonOf(quoteTree(term), 1))]);
}

/** The word says whether the part is true. Colour and sign say whether that helps the contact to be in. */
function Truth({ row, text, excludes }: Reason) {
  if (row.holds !== 'true' && row.holds !== 'false') return <Badge>unknown</Badge>;
  const holds = row.holds === 'true';
  const helps = holds !== excludes;
  const [yes, no] = text === 'not' ? ['not left out', 'left out'] : ['yes', 'no'];
  const Sign = helps ? Check : X;
  return (
    <Badge tone={helps ? 'good' : 'bad'}>
      <Sign role="img" aria-label={helps ? 'speaks for being in' : 'speaks against being in'} /> {holds ? yes : no}
    </Badge>
  );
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
  const reasons = useRemote(statement, (client, signal) =>
    reasonsOf(client, statement, signal).catch((error: unknown) => {
      if (error instanceof RequestError && error.problem.reason === 'NOT_ONE_PLAN')
        return countedReasons(client, contact, condition, signal);
      throw error;
    }),
  );
  const zone = useZone();
  const names = useNames();
  // A group repeats the reason of the part that decides it.
  const isOwnReason = ({ why }: Row, i: number) => why && reasons.data?.findLastIndex(({ row }) => row.why === why) === i;
  const columns: TableColumn<Reason>[] = [
    {
      title: 'Condition',
      cell: ({ depth, text, phrases }) => (
        <div style={{ paddingLeft: depth * 14 }}>
          <Plain>{groups.get(text) ?? (phrases ? clauseOf(phrases, names) : text)}</Plain>
        </div>
      ),
    },
    { title: 'Met', cell: (reason) => <Truth {...reason} /> },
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
            <p className="muted small">Green speaks for being in, and red against it.</p>
          </>
        )}
      </Loaded>
    </Card>
  );
}
