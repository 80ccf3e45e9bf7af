// The instant after which an experiment counts what a contact does.
import type { ReactNode } from 'react';
import { quoteName, quoteText, records, textOf, useQuery } from '../../api';
import { DayInput } from '../../builder/rows/chips';
import { useNames, type Option } from '../../ui';
import { isDay } from './calendar';
import { Kept, named, useChoice, useParams, type InsightProps } from './form';
import { controlNames, type Group } from './groups';

export interface Starts {
  /** The instants of the control and the variant, as expressions of a contact. Undefined if nothing says when the experiment began. */
  instants?: [string, string];
  /** The period applies: to the events that are the instants, or without instants to the goal. */
  usesPeriod: boolean;
  isAsking: boolean;
  lacksDay: boolean;
  /** Null if the groups say it themselves. */
  field: ReactNode;
}

interface Start extends Option {
  instant?: string;
  usesPeriod?: boolean;
}

const mailNames = /^((e?mail|message)_?)?(sent|send|delivered)$|assign|expos/i;

const firstTime = (selector: string, window: string) => `first(${selector} ${window}).time`;
const timestamp = (text: string) => `CAST(${quoteText(text)} AS TIMESTAMP)`;

/** If both groups are static segments, the instant at which the later one was made. */
function useFrozenAt(pair: [Group, Group] | undefined): { at?: string; pending: boolean } {
  const names = (pair ?? []).flatMap(({ segment }) => segment ?? []);
  const listed = useQuery(names.length > 0 ? 'SHOW SEGMENTS' : null);
  const rows = listed.data ? records(listed.data) : [];
  const made = rows.filter((row) => row.kind === 'static' && names.includes(textOf(row.segment))).map((row) => textOf(row.created));
  made.sort((a, b) => Date.parse(a) - Date.parse(b));
  return { at: made[1], pending: listed.pending };
}

/** Groups that an event defines start at that event. For the others the user says when they started. */
export function useStarts({ events, attributes }: InsightProps, pair: [Group, Group] | undefined, window: string): Starts {
  const { params, set } = useParams();
  const frozen = useFrozenAt(pair);
  const day = params.get('day') ?? '';
  const words = useNames();
  const afterEvent = (...names: string[]): Start => {
    const union = names.map(quoteName).join(', ');
    const selector = names.length > 1 ? `(${union})` : union;
    const label = `after their first ${names.map((name) => words.event(name)).join(' or ')}`;
    return { id: `event ${union}`, label, instant: firstTime(selector, window), usesPeriod: true };
  };
  // Who is held out gets no mail, and starts at the event that records this.
  const mail = named(events, mailNames)?.name;
  const heldOut = named(events, controlNames)?.name;
  const mailOrHeldOut = mail !== undefined && heldOut !== undefined && mail !== heldOut ? [afterEvent(mail, heldOut)] : [];
  const whenFrozen: Start[] = frozen.at
    ? [{ id: 'frozen', label: 'after the making of both segments', instant: timestamp(frozen.at) }]
    : [];
  const options: [Start, ...Start[]] = [
    { id: 'none', label: 'anywhere in the period', usesPeriod: true },
    { id: 'day', label: 'after the start of the day', instant: isDay(day) ? timestamp(day) : undefined },
    ...whenFrozen,
    ...mailOrHeldOut,
    ...events.map(({ name }) => afterEvent(name)),
    ...attributes
      .filter(({ type }) => type === 'TIMESTAMP')
      .map(({ name }) => ({ id: `attribute ${name}`, label: `after their ${words.attribute(name)}`, instant: quoteName(name) })),
  ];
  const usual = whenFrozen[0] ?? mailOrHeldOut[0] ?? (mail === undefined ? undefined : afterEvent(mail));
  const [start, startField] = useChoice('start', 'Count after', options, usual?.id, { isPending: frozen.pending });

  const [control, variant] = pair ?? [];
  if (control?.selector && variant?.selector) {
    const instants: [string, string] = [firstTime(control.selector, window), firstTime(variant.selector, window)];
    return { instants, usesPeriod: true, isAsking: false, lacksDay: false, field: null };
  }
  const dayField = (
    <>
      <DayInput label="Day" value={day} onChange={(typed) => set({ day: typed }, { isTyped: true })} />
      <Kept choices={{ day }} />
    </>
  );
  return {
    instants: start.instant === undefined ? undefined : [start.instant, start.instant],
    usesPeriod: start.usesPeriod ?? false,
    isAsking: frozen.pending,
    lacksDay: start.id === 'day' && !isDay(day),
    field: (
      <>
        {startField} {start.id === 'day' && dayField}
      </>
    ),
  };
}
