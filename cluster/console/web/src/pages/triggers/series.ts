// A flow is triggers with one occasion and longer and longer waits. Their names hold them together.
import { href } from '../../ui/route';
import { holdOutIn, noConditions } from './conditions';
import { draftOf, type Draft } from './draft';
import { readDuration, units, withOptions } from './guards';
import type { HoldOut } from './holdOut';
import { splitIn, splitOf } from './split';
import type { Definition, Stored } from './stored';
import { terms } from './text';

interface Step {
  /** The name of the first trigger. */
  series: string;
  step: number;
}

export function stepOf(name: string): Step {
  const [, series = name, step = '1'] = /^(.*) \(step (\d+)\)$/s.exec(name) ?? [];
  return { series, step: Number(step) };
}

/** Orders triggers by name, and the steps of a flow by their numbers. */
function bySeries(a: Definition, b: Definition): number {
  const [first, second] = [stepOf(a.name), stepOf(b.name)];
  return first.series.localeCompare(second.series) || first.step - second.step;
}

export interface Flow {
  name: string;
  steps: Stored[];
}

/** A trigger without further steps is a flow of one. */
export function flowsOf(all: Stored[]): Flow[] {
  const flows = new Map<string, Stored[]>();
  for (const trigger of all.toSorted((a, b) => bySeries(a.definition, b.definition))) {
    const { series } = stepOf(trigger.definition.name);
    flows.set(series, [...(flows.get(series) ?? []), trigger]);
  }
  return [...flows].map(([name, steps]) => ({ name, steps }));
}

export const stepName = (series: string, step: number): string => (step === 1 ? series : `${series} (step ${step})`);

export const flowLink = (name: string): string => href(['triggers', 'flow', name]);

function dayLonger(text: string): string {
  const duration = readDuration(text);
  return duration ? `${Number((Number(duration.amount) + units.d.ms / units[duration.unit].ms).toFixed(3))}${duration.unit}` : text;
}

/** The draft of a stored step with another hold-out, or none. Its other conditions stay as they are written. */
export function withHoldOut(step: Definition, holdOut: HoldOut | undefined): Draft {
  const other = step.on.kind === 'event' ? terms(step.on.where).filter((term) => !holdOutIn(term)) : [];
  return draftOf(step, { ...noConditions(), other, holdOut });
}

export const holdOutOfStep = ({ on }: Definition): HoldOut | undefined => (on.kind === 'event' ? holdOutIn(on.where) : undefined);

/** A new trigger like the `original`, whose draft it is given. A topic's login is asked for again. */
export function copyOf(draft: Draft, original: Definition, name: string): Draft {
  return {
    ...draft,
    name,
    sameReceiverAs: original.receiver.startsWith('kafka:') ? undefined : original.name,
    headers: draft.headers.map((header) => ({ ...header, isStored: false })),
  };
}

/** The step after the `last` one, whose draft it is given. */
export function nextStep(draft: Draft, last: Definition): Draft {
  const { series, step } = stepOf(last.name);
  const { after = '0d', expires } = draft.options;
  return {
    ...copyOf(draft, last, stepName(series, step + 1)),
    options: withOptions(draft.options, { after: dayLonger(after), expires: expires && dayLonger(expires) }),
  };
}

/** Draws a copy's random versions anew, or it would be judged by what those of the original have brought. */
export function withNewVersions(draft: Draft, since: string): Draft {
  const split = draft.split ?? splitIn(draft.fields);
  if (!split || !('since' in split)) return draft;
  return { ...draft, fields: draft.fields.filter((field) => !splitOf(field)), split: { since } };
}
