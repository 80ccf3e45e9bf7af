// What is counted or computed of some events.
import type { ReactNode } from 'react';
import { isNumeric, quoteName } from '../../api';
import { Add, Remove } from '../../builder/rows/chips';
import { useNames, type Option } from '../../ui';
import { sharedProperties, type Picked } from './events';
import { Kept, OneOf, named, unchosen, useParams, type Changes, type EventType } from './form';
import { Gone } from './Gone';
import { choiceInWords } from './references';
import { countContacts, type Column } from './statement';

const kinds = [
  { id: 'events', label: 'Number of events' },
  { id: 'contacts', label: 'Number of contacts' },
  { id: 'frequency', label: 'Events per contact' },
  { id: 'sum', label: 'Total of', takes: 'number' },
  { id: 'avg', label: 'Average of', takes: 'number' },
  { id: 'median', label: 'Median of', takes: 'number' },
  { id: 'max', label: 'Highest', takes: 'number' },
  { id: 'min', label: 'Lowest', takes: 'number' },
  { id: 'distinct', label: 'Number of different', takes: 'any' },
] as const;

const signs = [
  { id: '*', label: '×' },
  { id: '/', label: '÷' },
  { id: '+', label: '+' },
  { id: '-', label: '−' },
  { id: 'else', label: 'or else' },
] as const;

/** A number of an event: a property, or two with a sign between them. */
export interface Amount {
  property: string;
  sign?: (typeof signs)[number];
  other?: string;
  /** It has more digits than mean anything. */
  isInexact?: boolean;
}

export interface Measure {
  kind: (typeof kinds)[number]['id'];
  amount?: Amount;
  /** An average is of the totals for each value of this expression, such as an order's number. */
  per?: string;
  label: string;
  /** What it needs of each event: expressions, each with the words for it. */
  needs?: { value: string; label: string }[];
  /** The measure Revenue reads a property that this one does not. */
  missesRevenue?: boolean;
}

type Properties = EventType['properties'];

const orderNames = [/order|invoice|receipt|transaction|basket/i];

/** The property that tells which events belong to one order. */
export function orderIn(properties: Properties): Properties[number] | undefined {
  const countable = properties.filter(({ type }) => type !== 'SET');
  return named(countable, ...orderNames.map((pattern) => new RegExp(`(${pattern.source}).?(id|no|nr|number)?$`, 'i')));
}

/** What an event is worth, if its names tell. Events that came in different ways may have it under two names. */
export function revenueIn(numbers: Properties): Amount | undefined {
  const [first, second] = numbers.filter(({ name }) => /^(revenue|amount|total|value)$/i.test(name));
  if (first && second) return { property: first.name, sign: signs[4], other: second.name };
  const whole = first ?? named(numbers, /revenue|amount|total/i);
  const [quantity, price] = [named(numbers, /quantity|qty/i), named(numbers, /price/i)];
  if (!whole && quantity && price) return { property: quantity.name, sign: signs[0], other: price.name };
  const single = whole ?? price;
  return single && { property: single.name };
}

/** `write` writes a property. */
export function amountOf({ property, sign, other }: Amount, write: (property: string) => string, of: 'id' | 'label' = 'id'): string {
  if (!sign || other === undefined) return write(property);
  if (sign.id === 'else' && of === 'id') return `coalesce(${write(property)}, ${write(other)})`;
  return `${write(property)} ${sign[of]} ${write(other)}`;
}

export function aggregateOf({ kind, amount, per }: Measure, column: Column): string {
  if (kind === 'contacts') return countContacts(column);
  if (kind === 'frequency') return `round(count(*) / ${countContacts(column)}, 2)`;
  if (!amount) return 'count(*)';
  const value = column(amountOf(amount, quoteName));
  if (kind === 'distinct') return `count(DISTINCT ${value})`;
  if (per === 'contact') return `round(sum(${value}) / ${countContacts(column)}, 2)`;
  if (per) return `round(sum(${value}) FILTER (WHERE ${column(per)} IS NOT NULL) / count(DISTINCT ${column(per)}), 2)`;
  return kind === 'avg' || amount.isInexact ? `round(${kind}(${value}), 2)` : `${kind}(${value})`;
}

/** The values of parts add up to that of the whole. */
export const isAdditive = ({ kind }: Measure) => kind === 'events' || kind === 'sum';

/** Without events it is 0, and not unknown. */
export const startsAtZero = (measure: Measure) => isAdditive(measure) || measure.kind === 'contacts' || measure.kind === 'distinct';

export function measureChanges(key: string, measure?: Pick<Measure, 'kind' | 'amount'> & { per?: string }): Changes {
  const { kind, amount, per } = measure ?? {};
  const chosen = amount ? `${kind} ${amount.property}` : kind;
  return { [key]: chosen, [`${key}.sign`]: amount?.sign?.id, [`${key}.other`]: amount?.other, [`${key}.per`]: per };
}

/** What the link and the events allow. The link has the kind and, behind a blank, its property. */
function read(params: URLSearchParams, key: string, properties: Properties, offered: readonly string[], names: (name: string) => string) {
  const numbers = properties.filter(({ type }) => isNumeric(type));
  const countable = properties.filter(({ type }) => type !== 'SET');
  const takenBy = (kind: (typeof kinds)[number]) => ('takes' in kind ? (kind.takes === 'any' ? countable : numbers) : undefined);
  const possible = offered.flatMap((id) => kinds.filter((kind) => kind.id === id && takenBy(kind)?.length !== 0));
  const [, linkedKind, linkedProperty] = /^(\w+)(?: (.*))?$/s.exec(params.get(key) ?? '') ?? [];
  const kind = possible.find(({ id }) => id === linkedKind) ?? possible[0] ?? kinds[0];
  const operands = takenBy(kind) ?? [];
  const order = orderIn(properties);
  const revenue = revenueIn(numbers);

  const property = operands.find(({ name }) => name === linkedProperty);
  const other = kind.id === 'distinct' ? undefined : numbers.find(({ name }) => name === params.get(`${key}.other`));
  const sign = other && signs.find(({ id }) => id === params.get(`${key}.sign`));
  const guess = kind.id === 'distinct' ? order && { property: order.name } : revenue;
  const first = operands[0] && (guess ?? { property: operands[0].name });
  const chosen: Amount | undefined = property ? { property: property.name, ...(sign && { sign, other: other.name }) } : first;
  const hasFloat = numbers.some(({ name, type }) => type === 'FLOAT' && (name === chosen?.property || name === chosen?.other));
  const amount = chosen && { ...chosen, isInexact: hasFloat || chosen.sign?.id === '/' };

  const optionOf = ({ name }: { name: string }): Option => ({ id: name, label: names(name) });
  const each = { id: '*', label: 'event' };
  const units = countable
    .filter(({ type }) => /^(TEXT|INT|KEY)$/.test(type))
    .map(({ name }) => ({ id: quoteName(name), label: names(name) }));
  const pers = [each, { id: 'contact', label: 'contact' }, ...units];
  const per = (kind.id === 'avg' && pers.find(({ id }) => id === params.get(`${key}.per`))) || each;
  const isUnmet = {
    [key]: linkedKind !== undefined && (linkedKind !== kind.id || (linkedProperty !== undefined && !property)),
    [`${key}.other`]: params.has(`${key}.other`) && kind.id !== 'distinct' && operands.length > 0 && !other,
    [`${key}.per`]: kind.id === 'avg' && (params.get(`${key}.per`) ?? each.id) !== per.id,
  };
  const unmet = Object.keys(isUnmet).filter((name) => isUnmet[name]);
  return { unmet, possible, kind, amount, operands: operands.map(optionOf), pers, per, revenue, order };
}

/** Returns a function that reads the measure of some events from the link, and gives its field. */
export function useMeasuring(offered: readonly string[] = kinds.map(({ id }) => id), words: Record<string, string> = {}) {
  const { params, set, isSaved } = useParams();
  const names = useNames();
  return (key: string, events: Picked): [Measure, ReactNode] => {
    const nameOf = (property: string) => names.property(events.draft.names, property);
    const { unmet, possible, kind, amount, operands, pers, per, revenue, order } = read(
      params,
      key,
      sharedProperties(events.types),
      offered,
      nameOf,
    );
    const present = { kind: kind.id, amount, per: per.id === '*' ? undefined : per.id };
    const change = (to: Partial<typeof present>) => set(measureChanges(key, { ...present, ...to }));
    const changeAmount = (to: Partial<Amount>) => amount && change({ amount: { ...amount, ...to } });

    // These only fill in the other chips, which then show how the number is computed.
    const shortcuts = [
      revenue && { label: 'Revenue', to: { kind: 'sum', amount: revenue } as const },
      order && { label: 'Number of orders', to: { kind: 'distinct', amount: { property: order.name } } as const },
      revenue && { label: 'Average order value', to: { kind: 'avg', amount: revenue, per: order && quoteName(order.name) } as const },
    ].flatMap((shortcut) => (shortcut && offered.includes(shortcut.to.kind) ? { ...shortcut, id: shortcut.label } : []));
    const options = possible.map(({ id, label }) => ({ id, label: words[id] ?? label }));
    const choose = (id: string) => {
      const keepsAmount = 'takes' in kind && possible.some((other) => other.id === id && 'takes' in other && other.takes === kind.takes);
      const plain = { kind: id as Measure['kind'], amount: keepsAmount ? amount : undefined };
      set(measureChanges(key, shortcuts.find((shortcut) => shortcut.id === id)?.to ?? plain));
    };
    const operand = (label: string, name: string, onChange: (name: string) => void) => (
      <OneOf label={label} options={operands} value={{ id: name, label: nameOf(name) }} onChange={onChange} />
    );
    const kindLabel = words[kind.id] ?? kind.label;
    const choices = measureChanges(key, present);
    const gone = isSaved && events.gone.length === 0 ? unmet : [];
    const field =
      gone.length > 0 ? (
        <>
          <OneOf label="Measure" options={[...options, ...shortcuts]} value={unchosen} onChange={choose} />
          {gone.map((name) => (
            <Gone key={name} what={choiceInWords(params, name)} />
          ))}
        </>
      ) : (
        <span className="phrase">
          <OneOf label="Measure" options={[...options, ...shortcuts]} value={{ id: kind.id, label: kindLabel }} onChange={choose} />
          {amount && operand('Value', amount.property, (property) => changeAmount({ property }))}
          {amount?.sign && amount.other !== undefined && (
            <>
              <OneOf
                label="Sign"
                options={signs}
                value={amount.sign}
                onChange={(id) => changeAmount({ sign: signs.find((s) => s.id === id) })}
              />
              {operand('Second value', amount.other, (other) => changeAmount({ other }))}
              <Remove label="Remove the second value" onPress={() => changeAmount({ sign: undefined, other: undefined })} />
            </>
          )}
          {amount && !amount.sign && kind.id !== 'distinct' && operands.length > 1 && (
            <Add onPress={() => changeAmount({ sign: signs[0], other: operands.find(({ id }) => id !== amount.property)?.id })}>
              calculate
            </Add>
          )}
          {kind.id === 'avg' && (
            <>
              per <OneOf label="Per" options={pers} value={per} onChange={(id) => change({ per: id })} />
            </>
          )}
          <Kept choices={choices} />
        </span>
      );
    const label = [kindLabel, amount && amountOf(amount, nameOf, 'label'), present.per && `per ${per.label}`].filter(Boolean).join(' ');
    const needs = [
      ...(amount ? [{ value: amountOf(amount, quoteName), label: amountOf(amount, nameOf, 'label') }] : []),
      ...(present.per && present.per !== 'contact' ? [{ value: per.id, label: per.label }] : []),
    ];
    const isPartOfRevenue = revenue?.sign?.id === 'else' && [revenue.property, revenue.other].includes(amount?.property);
    return [{ ...present, label, needs, missesRevenue: isPartOfRevenue && !amount?.sign }, field];
  };
}
