import { isNumeric, numberOf, quoteName, records, textOf, type Answer } from '../../api';
import { Bar, Empty, Loaded, Notice, Plain, Table, formatNumber, type TableColumn, type Tone } from '../../ui';
import { InsightView, eventOptions, named, purchaseNames, useAmong, useChoice, usePeriod, where, type InsightProps } from './form';
import { useGroups, type Group } from './groups';

// Below these the normal distribution, on which the p-value rests, fits badly.
const minContacts = 100;
const minConverted = 10;
const significance = 0.05;

interface Arm {
  name: string;
  contacts: string;
  converted: string;
  mean: number | null;
  margin: number | null;
}

/** Whether the difference between two arms is real, by the server's p-value. */
function verdict(control: Arm, variant: Arm, p: number | null): [Tone, string] {
  const isSmall = ({ contacts, converted }: Arm) => Number(contacts) < minContacts || Number(converted) < minConverted;
  if (p === null || control.mean === null || variant.mean === null || isSmall(control) || isSmall(variant)) {
    return ['neutral', `It is too early to tell. Each group needs ${minContacts} contacts, and ${minConverted} who reach the goal.`];
  }
  const chance = p < 0.001 ? 'p < 0.001' : `p = ${p.toFixed(3)}`;
  if (p >= significance) return ['neutral', `There is no clear difference: chance alone often parts two groups this far (${chance}).`];
  const isBetter = variant.mean > control.mean;
  const by = control.mean > 0 ? ` by ${formatNumber(Math.abs((variant.mean / control.mean - 1) * 100).toFixed(1))} %` : '';
  return [
    isBetter ? 'good' : 'warning',
    `The variant is ${isBetter ? 'ahead' : 'behind'}${by}, and that is unlikely to be chance (${chance}).`,
  ];
}

function Outcome({ answer, pair, isRate }: { answer: Answer; pair: [Group, Group]; isRate: boolean }) {
  const row = records(answer)[0] ?? {};
  const arm = (role: string, name: string): Arm => ({
    name,
    contacts: textOf(row[`${role}_contacts`]),
    converted: textOf(row[`${role}_converted`]),
    mean: numberOf(row[`${role}_mean`]),
    margin: numberOf(row[`${role}_margin`]),
  });
  const [control, variant] = [arm('control', `Control: ${pair[0].label}`), arm('variant', `Variant: ${pair[1].label}`)];
  const [tone, words] = verdict(control, variant, numberOf(row.p));
  const full = Math.max(control.mean ?? 0, variant.mean ?? 0);
  const rounded = (value: number | null) =>
    value === null ? '–' : isRate ? `${(value * 100).toFixed(2)} %` : formatNumber(value.toFixed(2));
  const columns: TableColumn<Arm>[] = [
    { title: 'Group', cell: ({ name }) => <Plain>{name}</Plain> },
    { title: 'Picture', hideTitle: true, cell: ({ mean }) => <Bar share={(mean ?? 0) / full} /> },
    { title: isRate ? 'Rate' : 'Average', numeric: true, cell: ({ mean }) => <strong>{rounded(mean)}</strong> },
    { title: 'Give or take', numeric: true, cell: ({ margin }) => rounded(margin) },
    { title: 'Contacts', numeric: true, cell: ({ contacts }) => formatNumber(contacts) },
    { title: 'Reached it', numeric: true, cell: ({ converted }) => formatNumber(converted) },
  ];
  return (
    <div className="stack funnel">
      <Notice tone={tone}>{words}</Notice>
      <Table label="Groups" columns={columns} rows={[control, variant]} />
    </div>
  );
}

function statementOf([control, variant]: [Group, Group], reached: string, value: string, segment: string[]): string {
  const only = (group: Group, other: Group) => `${group.condition} AND NOT ${other.condition}`;
  const arms = { control: only(control, variant), variant: only(variant, control) };
  const columns = Object.entries(arms).flatMap(([role, arm]) => [
    `count(*) FILTER (WHERE ${arm}) AS ${role}_contacts`,
    `count(*) FILTER (WHERE ${arm} AND ${reached}) AS ${role}_converted`,
    `avg(${value}) FILTER (WHERE ${arm}) AS ${role}_mean`,
    `1.96 * stderr(${value}) FILTER (WHERE ${arm}) AS ${role}_margin`,
  ]);
  const p = `p_value(zscore(${value}, ${arms.variant}, ${arms.control})) AS p`;
  return `SELECT\n  ${[...columns, p].join(',\n  ')}\nFROM contacts${where(segment)}`;
}

export function Experiment(props: InsightProps) {
  const [{ window }, periodField] = usePeriod('30');
  const { pair, asked, fields } = useGroups(props, window);
  const [goal, goalField] = useChoice('event', 'Goal', eventOptions(props.events), named(props.events, ...purchaseNames)?.name);
  const reached = `DID ${goal.quoted}${window}`;
  const sums = goal.properties
    .filter(({ type }) => isNumeric(type))
    .map(({ name }) => ({
      id: `sum ${name}`,
      label: `Sum of ${name}`,
      value: `coalesce(sum(${goal.quoted}.${quoteName(name)}${window}), 0)`,
    }));
  const [measure, measureField] = useChoice('measure', 'Compare', [{ id: 'rate', label: 'Rate', value: reached }, ...sums]);
  const [segment, segmentField] = useAmong(props.segments);
  const noPair = <Empty title="There are no two groups to compare">Choose something else in which the groups differ.</Empty>;
  return (
    <InsightView
      title={pair ? `${pair[1].label} against ${pair[0].label}, by ${goal.label}` : 'Experiment'}
      fields={[...fields, goalField, measureField, periodField, segmentField]}
      statements={pair ? [statementOf(pair, reached, measure.value, segment)] : []}
      draw={([answer]) => answer && pair && <Outcome answer={answer} pair={pair} isRate={measure.id === 'rate'} />}
      instead={asked.pending || asked.error ? <Loaded remote={asked}>{() => null}</Loaded> : noPair}
      note="Contacts in both groups count in neither. The goal counts anywhere in the period. A difference shows an effect only if the groups were drawn at random, and if you look once, at the end."
    />
  );
}
