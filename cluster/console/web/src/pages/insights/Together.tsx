import { useState } from 'react';
import { numberOf, quoteName, records, textOf, type Answer, type Row } from '../../api';
import { Bar, Card, Empty, Plain, Select, Table, formatNumber, formatShare, type TableColumn } from '../../ui';
import {
  InsightView,
  among,
  eventOptions,
  named,
  nothing,
  useAmong,
  useChoice,
  usePeriod,
  type EventType,
  type InsightProps,
} from './form';

const partners = 5;
const maxPairs = 20;
const maxItems = 200;

const itemNames = [/product|sku|article|item/i, /categor|page/i];
const basketNames = [/order|invoice|receipt|basket|cart|session/i];

const itemsOf = ({ properties }: EventType) => properties.filter(({ type }) => type === 'TEXT' || type === 'INT');

/** The properties that several events of a contact can share. An event's id is none of them. */
const basketsOf = ({ properties, id }: EventType) => properties.filter(({ name, type }) => name !== id && /^(TEXT|INT|KEY)$/.test(type));

function Pairs({ answer, unit }: { answer: Answer; unit: string }) {
  const [chosen, setChosen] = useState('*');
  const pairs = records(answer).sort((a, b) => Number(b.together) - Number(a.together) || Number(b.confidence) - Number(a.confidence));
  if (pairs.length === 0) return <Empty title="Nothing goes together here">Try a longer period, or another property.</Empty>;
  const items = [...new Set(pairs.map((pair) => textOf(pair.item)))].slice(0, maxItems).sort();
  const options = items.map((item) => ({ id: `=${item}`, label: item }));
  const item = options.find(({ id }) => id === chosen);
  const columns: TableColumn<Row>[] = [
    { title: 'Whoever has', cell: (pair) => <Plain>{textOf(pair.item)}</Plain> },
    { title: 'Also has', cell: (pair) => <Plain>{textOf(pair.partner)}</Plain> },
    { title: 'Picture', hideTitle: true, cell: (pair) => <Bar share={numberOf(pair.confidence) ?? 0} /> },
    { title: 'How often', numeric: true, cell: (pair) => formatShare(numberOf(pair.confidence) ?? NaN) },
    { title: `${unit} with both`, numeric: true, cell: (pair) => formatNumber(textOf(pair.together)) },
    { title: 'Lift', numeric: true, cell: (pair) => `${Number(pair.lift).toFixed(1)} ×` },
  ];
  return (
    <div className="stack pairs">
      <div className="row">
        <Select
          label="Show"
          hideLabel
          options={[{ id: '*', label: 'The most frequent pairs' }, ...options]}
          value={item?.id ?? '*'}
          onChange={setChosen}
        />
      </div>
      <Table label="Pairs" columns={columns} rows={item ? pairs.filter((pair) => pair.item === item.label) : pairs.slice(0, maxPairs)} />
    </div>
  );
}

function Form({ events, segments }: Pick<InsightProps, 'events' | 'segments'>) {
  const withItems = events.filter((event) => named(itemsOf(event), ...itemNames));
  const usual = withItems.find((event) => named(basketsOf(event), ...basketNames)) ?? named(withItems, /purchase|order/i) ?? withItems[0];
  const [{ id, quoted }, eventField] = useChoice('event', 'Event', eventOptions(events), usual?.name);
  const event = events.find(({ name }) => name === id) ?? events[0];
  const [firstItem = nothing, ...otherItems] = itemsOf(event).map(({ name }) => ({ id: name, label: name }));
  const [item, itemField] = useChoice('item', 'Values of', [firstItem, ...otherItems], named(itemsOf(event), ...itemNames)?.name);
  const baskets = basketsOf(event).filter(({ name }) => name !== item.id);
  const usualBasket = named(baskets, ...basketNames);
  const [per, perField] = useChoice(
    'per',
    'Together in',
    [{ id: '*', label: 'One contact' }, ...baskets.map(({ name }) => ({ id: quoteName(name), label: `One ${name}` }))],
    usualBasket && quoteName(usualBasket.name),
  );
  const [{ window }, periodField] = usePeriod('365');
  const [segment, segmentField] = useAmong(segments);
  const byContact = per.id === '*';
  return (
    <InsightView
      title={`What goes together in ${item.label} of ${id}`}
      fields={[eventField, itemField, perField, periodField, segmentField]}
      statements={[
        `AFFINITY ${quoted}.${quoteName(item.id)}${byContact ? '' : ` PER ${per.id}`}${window}${among(segment)}\nLIMIT ${partners}`,
      ]}
      draw={([answer]) => answer && <Pairs answer={answer} unit={byContact ? 'Contacts' : 'Baskets'} />}
      note="How often: the share of those with the first that also have the second. A lift of 2 says that this is twice the share among all."
    />
  );
}

export function Together({ events, segments }: InsightProps) {
  const [first, ...others] = events.filter((event) => itemsOf(event).length > 0);
  if (first) return <Form events={[first, ...others]} segments={segments} />;
  return (
    <Card>
      <Empty title="There is nothing to pair">This needs events with a property such as a product or a page.</Empty>
    </Card>
  );
}
