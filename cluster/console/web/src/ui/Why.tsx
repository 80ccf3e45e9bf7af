import { quoteName, quoteText, records, textOf, useQuery, useZone, type Row } from '../api';
import { formatTime, sentence } from './format';
import { Badge, Card, Plain } from './layout';
import { Loaded, type Tone } from './states';
import { Table, type TableColumn } from './Table';

/** A segment is given by its name, and a condition as it stands in a statement. */
type WhyProps = { contact: string } & ({ segment: string } | { condition: string });

function statementOf(props: WhyProps): string {
  const asked = 'segment' in props ? `IN SEGMENT ${quoteName(props.segment)}` : `WHERE ${props.condition}`;
  return `EXPLAIN CONTACT ${quoteText(props.contact)} ${asked}`;
}

const truths: Record<string, [string, Tone]> = { true: ['yes', 'good'], false: ['no', 'bad'] };

function Truth({ row }: { row: Row }) {
  const [word, tone] = truths[textOf(row.holds)] ?? ['unknown', 'neutral'];
  return <Badge tone={tone}>{word}</Badge>;
}

/** The server indents a part by two blanks for each part that it belongs to. */
function Part({ row }: { row: Row }) {
  const text = textOf(row.condition);
  const depth = text.search(/[^ ]|$/) / 2;
  return (
    <div style={{ paddingLeft: depth * 14 }}>
      <code>
        <Plain>{text.slice(2 * depth)}</Plain>
      </code>
    </div>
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

/** Says for each part of a segment or a condition whether it is true of a contact, why, and until when. */
export function Why(props: WhyProps) {
  const statement = statementOf(props);
  const answer = useQuery(statement);
  const zone = useZone();
  const rows = answer.data ? records(answer.data) : [];
  // A group repeats the reason of the part that decides it.
  const isOwnReason = ({ why }: Row, i: number) => why && rows.findLastIndex((other) => other.why === why) === i;
  const columns: TableColumn<Row>[] = [
    { title: 'Condition', cell: (row) => <Part row={row} /> },
    { title: 'Met', cell: (row) => <Truth row={row} /> },
    { title: "The contact's value", cell: (row) => <Plain>{inZone(textOf(row.value), zone)}</Plain> },
    {
      title: `Until (${zone})`,
      cell: (row, i) => (
        <>
          {row.until && <div className="nowrap">{formatTime(textOf(row.until), zone)}</div>}
          {isOwnReason(row, i) && <div className="muted small">{sentence(inZone(textOf(row.why), zone))}</div>}
        </>
      ),
    },
  ];
  return (
    <Card title="Reasons" statement={statement}>
      <Loaded remote={answer}>
        {() => (
          <>
            {rows[0] && <p>{verdict(rows[0], zone)}</p>}
            <Table label="Reasons" columns={columns} rows={rows} />
          </>
        )}
      </Loaded>
    </Card>
  );
}
