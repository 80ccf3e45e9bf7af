// The numbers and the picture of a funnel.
import { numberOf, records, textOf } from '../../api';
import { Plain, Table, formatCount, formatDuration, formatNumber, formatShare, type TableColumn } from '../../ui';
import { Funnel, Trend } from '../../ui/charts';
import { inPeriod, inRange, periodsIn, type Grain } from './calendar';
import { Contacts, nothingFits, type Drawn } from './InsightView';
import { sequenceOf, type Sequence } from './sequence';
import { partOf, whole, type Part, type Split } from './split';
import { allOf, among, type Ask } from './statement';
import { TimeToConvert, timesOf } from './TimeToConvert';
import { breakdownOf } from './totals';

interface Question extends Sequence {
  split: Split | undefined;
  showsTimes: boolean;
}

const maxParts = 20;
/** With fewer contacts a group is often best by chance. */
const minContactsOfBest = 30;

/**
 * Each group has a statement of its own. GROUP BY would put a contact into the group of their best attempt alone, and no condition
 * finds those contacts again.
 */
async function funnelOf(question: Question, ask: Ask, part: Part) {
  const contacts = [...part.ofContact, ...question.among.ofContact];
  const rows = records(await ask(`FUNNEL FURTHEST ${sequenceOf(question, part, question.steps.length)}${among(contacts)}`));
  const countAt = (i: number) => (rows.length === 0 ? 0 : numberOf(rows[i]?.contacts));
  const reached = (count: number, verb = 'DID') => `${verb} ${count > 1 ? 'SEQUENCE ' : ''}${sequenceOf(question, part, count)}`;
  const whose = `${inRange(question.range)}${part.label && `: ${part.label}`}`;
  const steps = question.steps.map(({ label }, i) => {
    const [count, before] = [countAt(i), i === 0 ? null : countAt(i - 1)];
    const lost = count === null || before === null ? null : before - count;
    const time = rows[i]?.median_time;
    const dropped = () => allOf([reached(i), reached(i + 1, 'DID NOT'), ...contacts]);
    return {
      name: label,
      count,
      lost,
      contacts: <Contacts count={count} condition={allOf([reached(i + 1), ...contacts])} title={`Reached ${label} ${whose}`} />,
      dropped: i === 0 ? '–' : <Contacts count={lost} condition={dropped()} title={`Dropped off before ${label} ${whose}`} />,
      shareOfFirst: numberOf(rows[i]?.share_of_first),
      shareOfPrevious: numberOf(rows[i]?.share_of_previous),
      medianTime: time ? formatDuration(textOf(time)) : null,
    };
  });
  return { part, steps, entered: countAt(0), conversion: steps.at(-1)?.shareOfFirst ?? null };
}

type Counted = Awaited<ReturnType<typeof funnelOf>>;

function conclusionOf({ steps, entered, conversion }: Counted, groups: Counted[], split: Split | undefined): string | undefined {
  const last = steps.at(-1);
  if (!last || last.count === null || entered === null || conversion === null) return undefined;
  const outcome = `${formatNumber(last.count)} of ${formatCount(entered, 'contact')} (${formatShare(conversion)}) came to the last step.`;
  const [worst] = steps.toSorted((a, b) => (b.lost ?? 0) - (a.lost ?? 0));
  const loss = worst?.lost ? ` Most dropped off before step ${steps.indexOf(worst) + 1}, ${worst.name}: ${formatNumber(worst.lost)}.` : '';
  const large = groups.filter((group) => (group.entered ?? 0) >= minContactsOfBest);
  const [best, second] = large.sort((a, b) => (b.conversion ?? 0) - (a.conversion ?? 0));
  if (!best?.conversion || !second || formatShare(best.conversion) === formatShare(second.conversion ?? 0)) return outcome + loss;
  const which = large.length < groups.length ? `Of the groups with ${minContactsOfBest} contacts or more, ` : '';
  const overlap = groups.reduce((sum, group) => sum + (group.entered ?? 0), 0) > entered;
  const why = overlap && best.conversion < conversion ? ' That is less than overall, since a contact can try in several groups.' : '';
  const { label } = best.part;
  const who = split?.grain ? `${which ? 'those' : 'Those'} who began ${inPeriod(label, split.grain)} have` : `“${label}” has`;
  return `${outcome}${loss} ${which}${who} the highest share: ${formatShare(best.conversion)}.${why}`;
}

function Groups({ question: { steps, split }, groups }: { question: Question; groups: Counted[] }) {
  const columns: TableColumn<Counted>[] = [
    { title: split?.label ?? '', cell: ({ part }) => <Plain>{part.label}</Plain> },
    ...steps.flatMap(({ label }, i): TableColumn<Counted>[] => [
      ...(i > 0 ? [{ title: 'Dropped off', numeric: true, cell: (group: Counted) => group.steps[i]?.dropped }] : []),
      { title: `${i + 1}. ${label}`, numeric: true, cell: (group) => <strong>{group.steps[i]?.contacts}</strong> },
    ]),
    { title: 'First to last', numeric: true, cell: ({ conversion }) => formatShare(conversion ?? NaN) },
  ];
  return <Table label="Groups" columns={columns} rows={groups} />;
}

/** `groups` are periods, the latest first. One in which nobody began is a gap. */
function OverTime({ groups, grain }: { groups: Counted[]; grain: Grain }) {
  const shares = new Map(groups.map(({ part, conversion }) => [part.label, conversion === null ? null : (100 * conversion).toFixed(1)]));
  const days = [...shares.keys()];
  const periods = periodsIn({ from: days.at(-1) ?? '', to: days[0] ?? '' }, grain);
  const values = periods.map((period) => shares.get(period) ?? null);
  return <Trend label="Conversion over time" x={periods} series={[{ name: 'First to last step, in %', values }]} />;
}

async function partsOf(question: Question, ask: Ask): Promise<Part[]> {
  const { steps, split } = question;
  if (!split) return [];
  const { totals } = await breakdownOf(ask, { events: steps[0], measure: { kind: 'contacts', label: '' }, label: '' }, question, split);
  const parts = [...totals.keys()].map((value) => partOf(split, value));
  return split.type === 'DATE' ? parts.sort((a, b) => b.label.localeCompare(a.label)) : parts;
}

export async function drawFunnels(question: Question, ask: Ask): Promise<Drawn> {
  const [all, parts] = await Promise.all([funnelOf(question, ask, whole), partsOf(question, ask)]);
  if (all.entered === 0) return nothingFits;
  const groups = await Promise.all(parts.slice(0, maxParts).map((part) => funnelOf(question, ask, part)));
  const times = question.showsTimes ? await timesOf(question, ask) : [];
  const kept = question.split?.type === 'DATE' ? 'latest' : 'largest';
  const percent = (share: number | null) => (share === null ? null : (100 * share).toFixed(2));
  return {
    conclusion: conclusionOf(all, groups, question.split),
    picture: (
      <>
        <Funnel label="Funnel" steps={all.steps} />
        {times.length > 0 && <TimeToConvert times={times} converted={all.steps.at(-1)?.count ?? null} />}
        {question.split?.grain && groups.length > 1 && <OverTime groups={groups} grain={question.split.grain} />}
        {groups.length > 0 && <Groups question={question} groups={groups} />}
        {parts.length > maxParts && (
          <p className="muted small">
            These are the {maxParts} {kept} groups. A filter shows any other.
          </p>
        )}
      </>
    ),
    sheet: {
      head: ['Group', 'Step', 'Median time', 'Reached it', 'Dropped off before it', '% of first step', '% of step before'],
      texts: 3,
      rows: [all, ...groups].flatMap(({ part, steps }) =>
        steps.map((step, i) => [
          part === whole ? 'All together' : part.label,
          `${i + 1}. ${step.name}`,
          step.medianTime,
          step.count,
          step.lost,
          percent(step.shareOfFirst),
          percent(step.shareOfPrevious),
        ]),
      ),
    },
  };
}
