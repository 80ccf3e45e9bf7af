import { useRemote } from '../../api';
import { countEach, countEachStatement, type Count } from '../../builder/counting';
import { FixedOffers, Picker } from '../../builder/rows/Picker';
import {
  Bar,
  Card,
  CodeOnly,
  ContactsLink,
  Empty,
  Loaded,
  Plain,
  Statement,
  Table,
  formatNumber,
  formatShare,
  type Option,
  type TableColumn,
} from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { notMember } from './saved';

/** Some contacts, with the words for them. */
interface Part {
  condition: string;
  title: string;
}

interface Overlap {
  label: string;
  there: Part;
  both: Part;
  onlyHere: Part;
  onlyThere: Part;
}

function overlapOf(here: Part, { id, label }: Option): Overlap {
  const there = `IN SEGMENT ${id}`;
  return {
    label,
    there: { condition: there, title: `In ${label}` },
    both: { condition: `(${here.condition}) AND ${there}`, title: `In ${here.title} and in ${label}` },
    onlyHere: { condition: `(${here.condition}) AND NOT ${there}`, title: `In ${here.title}, not in ${label}` },
    onlyThere: { condition: `${there} AND ${notMember(here.condition)}`, title: `In ${label}, not in ${here.title}` },
  };
}

/** The members who are in all, in some and in none of several segments. */
function summaryOf(here: Part, others: Option[]): (Part & { label: string })[] {
  if (others.length < 2) return [];
  const each = others.map(({ id }) => `IN SEGMENT ${id}`);
  const rests = {
    all: each.join(' AND '),
    'at least one': `(${each.join(' OR ')})`,
    none: each.map((condition) => `NOT ${condition}`).join(' AND '),
  };
  return Object.entries(rests).map(([amount, rest]) => ({
    label: `Members in ${amount} of them`,
    condition: `(${here.condition}) AND ${rest}`,
    title: `In ${here.title} and in ${amount} of ${others.map(({ label }) => label).join(', ')}`,
  }));
}

function Overlaps({ here, others }: { here: Part; others: Option[] }) {
  const rows = others.map((other) => overlapOf(here, other));
  const summary = summaryOf(here, others);
  const parts = [here, ...rows.flatMap(({ there, both, onlyHere, onlyThere }) => [there, both, onlyHere, onlyThere]), ...summary];
  const conditions = parts.map(({ condition }) => condition);
  const statement = countEachStatement(conditions);
  const counts = useRemote(statement, async (client, signal) => {
    const all = await countEach(client, conditions, signal);
    return new Map<string, Count | undefined>(conditions.map((condition, i) => [condition, all[i]]));
  });
  const countOf = ({ condition }: Part) => counts.data?.get(condition);
  const number = (part: Part) => {
    const count = countOf(part);
    if (typeof count !== 'number') return count === null ? 'few' : '–';
    return <ContactsLink {...part}>{formatNumber(count)}</ContactsLink>;
  };
  const shareOf = ({ both }: Overlap) => (countOf(both) ?? NaN) / (countOf(here) ?? NaN);
  const columns: TableColumn<Overlap>[] = [
    { title: 'Segment', cell: ({ label }) => <Plain>{label}</Plain> },
    { title: 'Members', numeric: true, cell: ({ there }) => number(there) },
    { title: 'In both', numeric: true, cell: ({ both }) => <strong>{number(both)}</strong> },
    { title: 'Only here', numeric: true, cell: ({ onlyHere }) => number(onlyHere) },
    { title: 'Only there', numeric: true, cell: ({ onlyThere }) => number(onlyThere) },
    { title: 'Of this segment', numeric: true, cell: (row) => formatShare(shareOf(row)) },
    { title: 'Picture', hideTitle: true, cell: (row) => <Bar share={shareOf(row)} /> },
  ];
  return (
    <Loaded remote={counts}>
      {() => (
        <>
          <Table label="Overlap" columns={columns} rows={rows} />
          {summary.length > 0 && (
            <dl className="figures">
              {summary.map((part) => (
                <div key={part.label}>
                  <dt className="label">{part.label}</dt>
                  <dd>{number(part)}</dd>
                </div>
              ))}
            </dl>
          )}
          <CodeOnly>
            <Statement text={statement} />
          </CodeOnly>
        </>
      )}
    </Loaded>
  );
}

interface Props {
  where: string;
  /** The segment that the condition is itself. */
  own: string | undefined;
  /** The ids of the segments to compare with. */
  chosen: string[];
  onChange: (chosen: string[]) => void;
}

/** Shows how many members the condition shares with saved segments. Each number leads to its contacts. */
export function Compare({ where, own, chosen, onChange }: Props) {
  const segments = useSegmentOptions();
  const offers = (segments.data ?? []).filter(({ label }) => label !== own);
  const others = chosen.flatMap((id) => offers.find((offer) => offer.id === id) ?? []);
  const toggle = (id: string) => onChange(chosen.includes(id) ? chosen.filter((other) => other !== id) : [...chosen, id]);
  return (
    <Card>
      <Loaded remote={segments}>
        {() => (
          <>
            <div className="row">
              Compare with
              <Picker label="Segments" placeholder="choose segments" tone="segment" chosen={others.map(({ label }) => label)}>
                {(close) => <FixedOffers offers={offers} selected={chosen} onPick={toggle} onDone={close} />}
              </Picker>
            </div>
            {others.length === 0 ? (
              <Empty title="Choose saved segments to compare with">You see who is in both, and who is only in one.</Empty>
            ) : (
              <Overlaps here={{ condition: where, title: own ?? 'the segment' }} others={others} />
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}
