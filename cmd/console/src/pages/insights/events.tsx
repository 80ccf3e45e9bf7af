// Some events of an insight: their types, and the builder's rows on their properties.
import type { ReactNode } from 'react';
import { quoteName } from '../../api';
import type * as draft from '../../builder/model/draft';
import { UnfinishedContext } from '../../builder/rows/context';
import { EventsPicker, Filter as FilterRows } from '../../builder/rows/Events';
import { useNames } from '../../ui';
import { asksFor, filterIn, filterInWords, paramOf } from './filter';
import { Kept, useParams, type Changes, type EventType, type Some } from './form';
import { Gone } from './Gone';
import { inWords } from './references';

export interface Picked {
  /** The name of its parameter in the link. */
  key: string;
  /** As the link has them, also with types that are gone. */
  linked: draft.Events;
  /** What statements are made of. It has only types that exist. */
  draft: draft.Events;
  types: Some<EventType>;
  conditions: string[];
  /** The conditions leave test orders out, as the results of campaigns do. */
  omitsTests: boolean;
  unfinished: number[];
  /** Names that the link has and the base has not. */
  gone: string[];
  label: string;
}

export const notTest = '(test IS NULL OR NOT test)';

/** The link has the types with a line break between them, which no name can have. Any event is the empty text. */
export function changesOf(key: string, events: draft.Events | undefined): Changes {
  return { [key]: events && (events.any ? '' : events.names.join('\n')), [`${key}.where`]: events && paramOf(events.where) };
}

/** Returns a function that reads events from the link. Without any there, they are of the type `usual`. */
export function usePicking(all: Some<EventType>): (key: string, usual: string) => Picked {
  const { params } = useParams();
  const names = useNames();
  return (key, usual) => {
    const any = params.get(key) === '';
    const wanted = any ? all.flatMap(({ name, own }) => (own ? name : [])) : (params.get(key) ?? usual).split('\n');
    const [first = all.find(({ name }) => name === usual) ?? all[0], ...others] = all.filter(({ name }) => wanted.includes(name));
    const chosen = any ? [] : [first, ...others].map(({ name }) => name);
    const filter = filterIn(params.get(`${key}.where`));
    const words = any ? 'Any event' : chosen.map((name) => names.event(name)).join(' or ');
    const omitsTests = hasTestOrders([first, ...others]) && !asksFor(filter.rows, 'test');
    const gone = wanted.filter((name) => !all.some((type) => type.name === name));
    return {
      key,
      linked: { names: gone.length > 0 ? wanted : chosen, any, where: filter.rows },
      draft: { names: chosen, any, where: filter.rows },
      types: [first, ...others],
      conditions: omitsTests ? [...filter.conditions, notTest] : filter.conditions,
      omitsTests,
      unfinished: filter.unfinished,
      gone,
      label: words + filterInWords(filter, (property) => names.property(chosen, property)),
    };
  };
}

/** The properties that all of the types have. */
export function sharedProperties([first, ...others]: readonly EventType[]): EventType['properties'] {
  const has = (owner: EventType, name: string, type: string) => owner.properties.some((own) => own.name === name && own.type === type);
  return first?.properties.filter(({ name, type }) => others.every((other) => has(other, name, type))) ?? [];
}

/** In events without money, such as those of an experiment, `test` may mean something else. */
function hasTestOrders(types: readonly EventType[]): boolean {
  const shared = sharedProperties(types);
  return (
    shared.some(({ name, type }) => name === 'test' && type === 'BOOL') && shared.some(({ name }) => /^(revenue|amount|total)$/i.test(name))
  );
}

/** Writes the events as they stand behind DID, narrowed by further conditions on their properties. */
export function selectorOf({ draft, conditions }: Pick<Picked, 'draft' | 'conditions'>, ...more: string[]): string {
  const names = draft.names.map(quoteName).join(', ');
  const types = draft.any ? 'ANY EVENT' : draft.names.length > 1 ? `(${names})` : names;
  const all = [...conditions, ...more];
  return all.length > 0 ? `${types}[${all.join(' AND ')}]` : types;
}

interface EventsRowProps {
  picked: Picked;
  label?: string;
  /** The steps before, whose properties the rows may name. */
  earlier?: draft.Events[];
  /** Stands in the place of the choice of types. */
  types?: ReactNode;
  /** Stands between the types and the rows. */
  children?: ReactNode;
}

export function EventsRow({ picked, label, earlier, types, children }: EventsRowProps) {
  const { set } = useParams();
  const { key, linked: value, gone } = picked;
  const pick = (events: draft.Events) => {
    const names = events.names.filter((name) => !gone.includes(name));
    if (events.any || names.length > 0) set(changesOf(key, { ...events, names }));
  };
  const filter = (events: draft.Events) => set({ [`${key}.where`]: paramOf(events.where) }, { isTyped: true });
  return (
    <>
      {types ?? <EventsPicker label={label} value={value} onChange={pick} />}
      {!types && gone.map((name) => <Gone key={name} what={inWords('event', name)} />)}
      {children}
      <UnfinishedContext value={new Set(picked.unfinished)}>
        <FilterRows earlier={earlier} value={value} onChange={filter} />
      </UnfinishedContext>
      {picked.omitsTests && <span className="muted small">Without test orders, unless you filter by Test</span>}
      <Kept choices={types ? { [`${key}.where`]: paramOf(value.where) } : changesOf(key, value)} />
    </>
  );
}
