// The choices of an insight. They are kept in the link, so that Back, a reload and a colleague get the same picture.
import { createContext, useContext, type ReactNode } from 'react';
import type { Schema } from '../../api';
import { Choice } from '../../builder/rows/chips';
import { FixedOffers, Picker } from '../../builder/rows/Picker';
import { href, navigate, useRoute, type Option } from '../../ui';
import { Gone } from './Gone';
import { choiceInWords } from './references';

export type EventType = Schema['event_types'][number] & {
  /** The conditions of the events that are their contact's own doing: none if all are. It is missing if no event is. */
  own?: string[];
};
export type Attribute = Schema['attributes'][number];
export type Some<T> = readonly [T, ...T[]];

export interface InsightProps {
  events: Some<EventType>;
  /** Those that the caller may use. */
  attributes: Attribute[];
  /** Each with the id that stands behind IN SEGMENT. */
  segments: Option[];
}

/** Parameters of the link. Undefined takes one away. */
export type Changes = Record<string, string | undefined>;

/** A saved insight that is shown among others, without its form. */
interface Pin {
  name: string;
  link: string;
  params: URLSearchParams;
  setParams: (params: URLSearchParams) => void;
}

export const PinnedContext = createContext<Pin | undefined>(undefined);

export function useParams() {
  const route = useRoute();
  const pin = useContext(PinnedContext);
  const { params } = pin ?? route;
  /** What is typed replaces the present place, so that Back does not go through each letter. */
  const set = (changes: Changes, { isTyped = false } = {}) => {
    const all = Object.entries({ ...Object.fromEntries(params), ...changes });
    const kept = all.filter((entry): entry is [string, string] => entry[1] !== undefined);
    if (pin) return pin.setParams(new URLSearchParams(kept));
    navigate(href(['insights', ...route.path], Object.fromEntries(kept)), { replace: isTyped });
  };
  return { params, set, isSaved: pin !== undefined || params.has('name') };
}

/** Puts choices into the form, from which they are saved. The link lacks those that were guessed, and a later guess may differ. */
export function Kept({ choices }: { choices: Changes }) {
  return Object.entries(choices).map(([name, value]) => value !== undefined && <input key={name} type="hidden" {...{ name, value }} />);
}

/** A longer list gets a search. */
const maxWithoutSearch = 20;

interface OneOfProps {
  label: string;
  options: readonly Option[];
  value: Option;
  onChange: (id: string) => void;
}

/** A chip with one of some options. It is as wide as its words, so it cuts no name. */
export function OneOf({ label, options, value, onChange }: OneOfProps) {
  if (options.length <= maxWithoutSearch) {
    return (
      <Choice
        label={label}
        choices={options.map((option) => [option.id, option.label])}
        value={value.id}
        words={value.label}
        onChange={onChange}
      />
    );
  }
  return (
    <Picker label={label} placeholder="choose" tone="value" chosen={[value.label]}>
      {(close) => (
        <FixedOffers
          offers={[...options]}
          selected={[value.id]}
          onPick={(id) => {
            onChange(id);
            close();
          }}
        />
      )}
    </Picker>
  );
}

/** What a chip shows whose choice is gone. No option has its id, so each can be picked. */
export const unchosen: Option = { id: '', label: 'Choose…' };

interface Choosing {
  /** The options are still being asked for. */
  isPending?: boolean;
  /** Also in a link that is not saved, no other option may take the place of the one that it names. */
  isVital?: boolean;
}

/**
 * Returns the chosen option and its field. The link only picks among the options, so none of its text reaches a statement.
 * If it names none, the choice is the option with the id `usual`, or else the first. Where that would make a saved insight another one,
 * the field reports the choice as gone, and the returned option is never drawn.
 */
export function useChoice<T extends Some<Option>>(
  name: string,
  label: string,
  options: T,
  usual?: string,
  { isPending, isVital }: Choosing = {},
): [T[number], ReactNode] {
  const { params, set, isSaved } = useParams();
  const linked = options.find(({ id }) => id === params.get(name));
  const isGone = params.has(name) && !linked && !isPending && (isSaved || isVital);
  const chosen = linked ?? options.find(({ id }) => id === usual) ?? options[0];
  const field = (
    <>
      <OneOf label={label} options={options} value={isGone ? unchosen : chosen} onChange={(id) => set({ [name]: id })} />
      {isGone && <Gone what={choiceInWords(params, name)} />}
      <Kept choices={{ [name]: chosen.id }} />
    </>
  );
  return [chosen, field];
}

/** A line of the form: a heading, and a sentence of chips. */
export function Line({ label, children }: { label: string; children: ReactNode }) {
  return (
    <div className="insight-line" role="group" aria-label={label}>
      <span className="label" aria-hidden>
        {label}
      </span>
      <div className="sentence">{children}</div>
    </div>
  );
}

/** The option that stands for none. No quoted name is written like its id. */
export const nothing: Option = { id: '*', label: 'Nothing' };

/** The first of some things whose name fits the first pattern that any name fits. */
export function named<T extends { name: string }>(things: readonly T[], ...patterns: RegExp[]): T | undefined {
  return patterns.flatMap((pattern) => things.filter(({ name }) => pattern.test(name)))[0];
}

export const purchaseNames = [/^(purchases?|orders?)$/i, /purchase|order|sale|buy|payment|convers/i];

/** The event that most questions are about. */
export const usualEvent = (events: Some<EventType>): string => (named(events, ...purchaseNames) ?? events[0]).name;

/** The attributes or properties that can part contacts or events into a few groups. */
export function splitting<T extends { type: string; personal?: boolean }>(columns: T[]): T[] {
  return columns.filter(({ type, personal }) => (type === 'TEXT' || type === 'BOOL') && !personal);
}

export const inSentence = (label: string) => label.charAt(0).toLowerCase() + label.slice(1);
