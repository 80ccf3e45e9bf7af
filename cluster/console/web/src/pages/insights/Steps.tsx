import { numberOf, quoteName, textOf, type Answer, type Cell } from '../../api';
import { Button, Plain, Select, formatDuration, formatNumber, visible } from '../../ui';
import { Funnel } from '../../ui/charts';
import { InsightView, NoEvents, among, eventOptions, named, nothing, purchaseNames, splitting } from './form';
import { useAmong, useChoice, useParams, usePeriod, type EventType, type InsightProps, type Some } from './form';

const maxSteps = 8;
const maxGroups = 8;

const gaps = [
  { id: '1h', label: '1 hour' },
  { id: '1d', label: '1 day' },
  { id: '7d', label: '7 days' },
  { id: '30d', label: '30 days' },
  { id: 'any', label: 'Any time' },
] as const;

/** From looking to buying, if the names tell these steps, and else the first two types of events. */
function usualSteps(events: Some<EventType>): string[] {
  const journey = [
    named(events, /visit|view|page/i),
    named(events, /cart|basket/i),
    named(events, /checkout/i),
    named(events, ...purchaseNames),
  ];
  const found = [...new Set(journey.flatMap((event) => event?.name ?? []))];
  return found.length >= 2 ? found : [events[0].name, (events[1] ?? events[0]).name];
}

/** The link has the steps with a line break between them, which no name can have. */
function useSteps(events: Some<EventType>) {
  const { params, set } = useParams();
  const linked = params.get('steps')?.split('\n') ?? [];
  const isValid = linked.length >= 2 && linked.length <= maxSteps && linked.every((step) => events.some(({ name }) => name === step));
  const steps = isValid ? linked : usualSteps(events);
  const change = (to: string[]) => set('steps', to.join('\n'));
  const field = (
    <div key="steps" className="steps">
      {steps.map((step, i) => (
        <Select key={i} label={`Step ${i + 1}`} options={eventOptions(events)} value={step} onChange={(to) => change(steps.with(i, to))} />
      ))}
      <div className="row">
        <Button variant="link" isDisabled={steps.length === maxSteps} onPress={() => change([...steps, ...steps.slice(-1)])}>
          Add a step
        </Button>
        <Button variant="link" isDisabled={steps.length === 2} onPress={() => change(steps.slice(0, -1))}>
          Remove last
        </Button>
      </div>
    </div>
  );
  return [steps, field] as const;
}

/** `split` names the attribute whose values are the first column, if there is one. */
function Funnels({ answer, steps, split }: { answer: Answer; steps: string[]; split?: string }) {
  const stepOf = (row: Cell[]) => {
    const [step, contacts, time, ofFirst, ofPrevious] = row.slice(-5);
    return {
      name: steps[Number(step) - 1] ?? '',
      contacts: numberOf(contacts),
      shareOfFirst: numberOf(ofFirst),
      shareOfPrevious: numberOf(ofPrevious),
      medianTime: time === null ? null : formatDuration(textOf(time)),
    };
  };
  const groups = new Map<Cell | undefined, ReturnType<typeof stepOf>[]>();
  for (const row of answer.rows) {
    const value = split === undefined ? undefined : row[0];
    groups.set(value, [...(groups.get(value) ?? []), stepOf(row)]);
  }
  const size = (rows: ReturnType<typeof stepOf>[]) => rows[0]?.contacts ?? 0;
  const largest = [...groups].filter(([, rows]) => size(rows) > 0).sort(([, a], [, b]) => size(b) - size(a));
  if (largest.length === 0) return <NoEvents />;
  return (
    <>
      {largest.slice(0, maxGroups).map(([value, rows], i) => {
        const label = split === undefined ? 'Funnel' : `${split}: ${value === null ? 'no value' : textOf(value)}`;
        return (
          <div key={i}>
            {split !== undefined && (
              <h3>
                <Plain>{label}</Plain>
              </h3>
            )}
            <Funnel label={visible(label)} steps={rows} />
          </div>
        );
      })}
      {largest.length > maxGroups && (
        <p className="muted small">{`These are the ${maxGroups} largest of ${formatNumber(largest.length)} groups.`}</p>
      )}
    </>
  );
}

export function Steps({ events, attributes, segments }: InsightProps) {
  const [steps, stepsField] = useSteps(events);
  const [gap, gapField] = useChoice('gap', 'Each step within', gaps, '7d');
  const [{ window }, periodField] = usePeriod();
  const [split, splitField] = useChoice('split', 'Split by', [
    nothing,
    ...splitting(attributes).map(({ name }) => ({ id: quoteName(name), label: name })),
  ]);
  const [segment, segmentField] = useAmong(segments);

  const isSplit = split !== nothing;
  const sequence = steps.map((step, i) => quoteName(step) + (i > 0 && gap.id !== 'any' ? ` WITHIN ${gap.id}` : '')).join(' THEN ');
  return (
    <InsightView
      title={`From ${steps[0]} to ${steps.at(-1)}`}
      fields={[stepsField, gapField, periodField, splitField, segmentField]}
      statements={[`FUNNEL FURTHEST (${sequence})${window}${among(segment)}${isSplit ? `\nGROUP BY ${split.id}` : ''}`]}
      draw={([answer]) => answer && <Funnels answer={answer} steps={steps} split={isSplit ? split.label : undefined} />}
      note="A contact counts once in a step, with their attempt that came furthest in the period."
    />
  );
}
