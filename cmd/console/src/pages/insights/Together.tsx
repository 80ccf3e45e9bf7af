import { useState } from 'react';
import { numberOf, quoteName, quoteText, records, textOf, type Row } from '../../api';
import { Bar, Empty, Plain, Table, formatNumber, formatShare, useNames, type TableColumn } from '../../ui';
import { useAmong } from './among';
import { EventsRow, selectorOf, usePicking, type Picked } from './events';
import { Line, OneOf, named, nothing, useChoice, type EventType, type InsightProps } from './form';
import { Contacts, Impossible, InsightView, type Drawn } from './InsightView';
import { usePeriod } from './period';
import { allOf, among, during, type Ask } from './statement';
import type { Frame } from './totals';

const partners = 5;
const maxPairs = 20;

const itemNames = [/product|sku|article|item/i, /description|stock/i, /categor|page/i];
const basketNames = [/order|invoice|receipt|basket|cart|session/i];

const itemsOf = ({ properties }: EventType) => properties.filter(({ type }) => type === 'TEXT' || type === 'INT');

/** The properties that several events of a contact can share. An event's id is none of them. */
const basketsOf = ({ properties, id }: EventType) => properties.filter(({ name, type }) => name !== id && /^(TEXT|INT|KEY)$/.test(type));

interface Question extends Frame {
  events: Picked;
  /** The property whose values are paired. */
  item: string;
  isNumber: boolean;
  /** The property that tells baskets apart. Without it a contact is one basket. */
  per: string | undefined;
}

function withBoth(question: Question, pair: Row) {
  const { events, item, isNumber, range } = question;
  const values = [textOf(pair.item), textOf(pair.partner)];
  const has = (value: string) => `DID ${selectorOf(events, `${item} = ${isNumber ? BigInt(value) : quoteText(value)}`)} ${during(range)}`;
  return { condition: allOf([...values.map(has), ...question.among.ofContact]), title: `${events.label}: ${values.join(' and ')}` };
}

const unitOf = ({ per }: Question) => (per ? 'Baskets with both' : 'Contacts with both');

function Pairs({ pairs, question }: { pairs: Row[]; question: Question }) {
  const [chosen, setChosen] = useState('*');
  const items = [...new Set(pairs.map((pair) => textOf(pair.item)))].sort();
  const options = items.map((item) => ({ id: `=${item}`, label: item }));
  const item = options.find(({ id }) => id === chosen);
  const frequent = { id: '*', label: 'The most frequent pairs' };
  const together = (pair: Row) =>
    question.per ? formatNumber(textOf(pair.together)) : <Contacts count={textOf(pair.together)} {...withBoth(question, pair)} />;
  const columns: TableColumn<Row>[] = [
    { title: 'Whoever has', cell: (pair) => <Plain>{textOf(pair.item)}</Plain> },
    { title: 'Also has', cell: (pair) => <Plain>{textOf(pair.partner)}</Plain> },
    { title: 'Picture', hideTitle: true, cell: (pair) => <Bar share={numberOf(pair.confidence) ?? 0} /> },
    { title: 'How often', numeric: true, cell: (pair) => formatShare(numberOf(pair.confidence) ?? NaN) },
    { title: unitOf(question), numeric: true, cell: together },
    { title: 'Lift', numeric: true, cell: (pair) => `${Number(pair.lift).toFixed(1)} ×` },
  ];
  return (
    <>
      <div className="row">
        <OneOf label="Show" options={[frequent, ...options]} value={item ?? frequent} onChange={setChosen} />
      </div>
      <Table label="Pairs" columns={columns} rows={item ? pairs.filter((pair) => pair.item === item.label) : pairs.slice(0, maxPairs)} />
    </>
  );
}

async function drawPairs(question: Question, ask: Ask): Promise<Drawn> {
  const { events, item, per, range } = question;
  const basket = `${selectorOf(events)}.${item}${per ? ` PER ${per}` : ''} ${during(range)}`;
  const answer = await ask(`AFFINITY ${basket}${among(question.among.ofContact)}\nLIMIT ${partners}`);
  const pairs = records(answer).sort((a, b) => Number(b.together) - Number(a.together) || Number(b.confidence) - Number(a.confidence));
  const [first] = pairs;
  if (!first) return { picture: <Empty title="Nothing goes together here">Try a longer period, or another property.</Empty> };
  const share = `${formatShare(Number(first.confidence))} of the ${per ? 'baskets' : 'contacts'} with the first also have the second`;
  const inSheet = (pair: Row) => [pair.item, pair.partner, pair.confidence, pair.together, pair.lift].map(textOf);
  return {
    conclusion: `“${textOf(first.item)}” and “${textOf(first.partner)}” go together most often: ${share}.`,
    picture: <Pairs pairs={pairs} question={question} />,
    sheet: { head: ['Whoever has', 'Also has', 'How often', unitOf(question), 'Lift'], texts: 2, rows: pairs.map(inSheet) },
  };
}

function Form({ events: all, segments }: Pick<InsightProps, 'events' | 'segments'>) {
  const names = useNames();
  const withItems = all.filter((event) => named(itemsOf(event), ...itemNames));
  const usual = withItems.find((event) => named(basketsOf(event), ...basketNames)) ?? named(withItems, /purchase|order/i) ?? withItems[0];
  const typeOption = ({ name }: EventType) => ({ id: name, label: names.event(name) });
  const [{ id }, typeField] = useChoice('event', 'Event', [typeOption(all[0]), ...all.slice(1).map(typeOption)], usual?.name, {
    isVital: true,
  });
  const event = all.find(({ name }) => name === id) ?? all[0];
  const events = usePicking([event])('event', id);
  const [firstItem = nothing, ...otherItems] = itemsOf(event).map(({ name }) => ({ id: name, label: names.property(id, name) }));
  const [item, itemField] = useChoice('item', 'Values of', [firstItem, ...otherItems], named(itemsOf(event), ...itemNames)?.name);
  const baskets = basketsOf(event).filter(({ name }) => name !== item.id);
  const usualBasket = named(baskets, ...basketNames);
  const [per, perField] = useChoice(
    'per',
    'Together in',
    [{ id: '*', label: 'contact' }, ...baskets.map(({ name }) => ({ id: quoteName(name), label: names.property(id, name) }))],
    usualBasket && quoteName(usualBasket.name),
  );
  const [{ days, moving, instead }, periodField] = usePeriod([event], '365');
  const [contacts, amongField] = useAmong(segments);
  const isNumber = event.properties.some(({ name, type }) => name === item.id && type === 'INT');
  const paired = { item: quoteName(item.id), isNumber, per: per.id === '*' ? undefined : per.id };
  return (
    <InsightView
      title={`What goes together in ${item.label} of ${events.label}`}
      question={days && { range: days.range, among: contacts, events, ...paired }}
      draw={drawPairs}
      moving={moving}
      instead={instead}
      filters={[contacts, events]}
      note="How often: the share of those with the first that also have the second. A lift of 2 says that this is twice the share among all."
    >
      <Line label="Event">
        <EventsRow picked={events} types={typeField} />
      </Line>
      <Line label="Values of">
        {itemField} that are together in one {perField}
      </Line>
      {amongField}
      <Line label="When">{periodField}</Line>
    </InsightView>
  );
}

export function Together({ events, segments }: InsightProps) {
  const [first, ...others] = events.filter((event) => itemsOf(event).length > 0);
  if (first) return <Form events={[first, ...others]} segments={segments} />;
  return (
    <Impossible>
      <Empty title="There is nothing to pair">This needs events with a property such as a product or a page.</Empty>
    </Impossible>
  );
}
