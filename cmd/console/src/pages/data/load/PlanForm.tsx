import { useState } from 'react';
import { Button, Checkbox, Notice, Plain, Select, TextField, useNames } from '../../../ui';
import { asContacts, asEvents, seemsOfUnsubscribed, repeatedOrderColumn, withOrders } from './guess';
import { canBeKey } from './key';
import { KnownContacts } from './KnownContacts';
import { fieldsOf, linesTypeOf, newKeyOf, type Orders } from './plan';
import type { Planned } from './planned';
import { moneyOf } from './totals';
import { useMayFindBy, useSurroundings } from './usePreview';
import { ValueDialog } from './ValueDialog';

// The ids of choices have a prefix, so that no name can be taken for one of the fixed choices.
const choice = (name: string, label = name) => ({ id: `:${name}`, label });
const idOf = (name: string | undefined) => (name === undefined ? null : `:${name}`);

/** Asks what the rows of a file are, and whose. */
export function PlanForm({ onSuppress, ...props }: Planned & { onSuppress: () => void }) {
  const { plan, onChange, sample, schema } = props;
  const names = useNames();
  const surroundings = useSurroundings(schema);
  const [newName, setNewName] = useState<string>();
  const events = [...new Set([...schema.event_types.map(({ name }) => name), ...(plan.event === null ? [] : [plan.event])])];
  const mayFindBy = useMayFindBy();
  const stored = schema.attributes
    .filter(canBeKey)
    .filter(mayFindBy)
    .toSorted((a, b) => Number(b.address ?? false) - Number(a.address ?? false));
  const isOfAddresses = plan.contact === plan.address?.column && mayFindBy();
  const newKey = isOfAddresses ? newKeyOf({ ...plan, by: plan.address?.attribute }, schema) : undefined;
  const findable = [...(newKey === undefined ? [] : [newKey]), ...stored.map(({ name }) => name)];
  const columns = plan.columns.map((name) => choice(name));
  const setEvent = (event: string) => onChange(asEvents(plan, event, sample, surroundings));
  const chooseRows = (id: string) => {
    if (id === 'new') setNewName('');
    else if (id === 'contact') onChange(asContacts(plan));
    else if (id === 'unsubscribed') onSuppress();
    else setEvent(id.slice(1));
  };
  return (
    <>
      <div className="row fields">
        <Select
          label="Each row is"
          className="data-narrow"
          options={[
            { id: 'contact', label: 'a contact' },
            { id: 'unsubscribed', label: 'someone who unsubscribed', description: 'A suppression list.' },
            ...events.map((name) => choice(name, `an event: ${names.event(name)}`)),
            { id: 'new', label: 'an event of a new type…' },
          ]}
          value={plan.event === null ? 'contact' : idOf(plan.event)}
          onChange={chooseRows}
        />
        <Select
          label="Column that names the contact"
          className="data-narrow"
          placeholder="Choose a column"
          options={columns}
          value={idOf(plan.contact)}
          onChange={(id) => onChange({ ...plan, contact: id.slice(1), isContactGuessed: false, by: undefined })}
        />
        {plan.contact !== undefined && findable.length > 0 && (
          <Select
            label="That column has"
            className="data-narrow"
            options={[
              {
                id: 'id',
                label: 'ids of contacts',
                description: 'An id that nobody has makes a new contact. Ids are never hidden, and capitals count.',
              },
              ...findable.map((name) => choice(name, `the ${names.attribute(name)} of contacts`)),
            ]}
            value={plan.by ? idOf(plan.by) : 'id'}
            onChange={(id) => onChange({ ...plan, isContactGuessed: false, by: id === 'id' ? null : id.slice(1) })}
          />
        )}
        {plan.event !== null && (
          <Select
            label="Column with the time"
            className="data-narrow"
            placeholder="Choose a column"
            options={[...columns, { id: 'now', label: 'none: it happens now' }]}
            value={plan.time === null ? 'now' : idOf(plan.time)}
            onChange={(id) => onChange({ ...plan, time: id === 'now' ? null : id.slice(1) })}
          />
        )}
      </div>
      {seemsOfUnsubscribed(sample) && (
        <Notice tone="warning">
          <div>By its name, this is a list of people who want no mail. Loaded as it is, it may not stop mail to all of them.</div>
          <Button onPress={onSuppress}>Unsubscribe them all</Button>
        </Notice>
      )}
      {plan.event === null && <KnownContacts {...props} />}
      {plan.event !== null && surroundings.mayGroup && <Grouping {...props} event={plan.event} />}
      {newName !== undefined && (
        <ValueDialog
          title="A new type of event"
          submitLabel="Use this name"
          isDisabled={!newName.trim()}
          onSubmit={() => setEvent(newName.trim())}
          onClose={() => setNewName(undefined)}
        >
          <TextField
            label="Name"
            description="What the contacts did, such as purchase or open."
            autoFocus
            value={newName}
            onChange={setNewName}
          />
        </ValueDialog>
      )}
    </>
  );
}

/** Offers to make an event of each order, where a row is one of its lines. */
function Grouping({ plan, onChange, sample, schema, event }: Planned & { event: string }) {
  const names = useNames();
  const { orders } = plan;
  const fields = fieldsOf(plan, schema).filter(({ isLeftOut }) => !isLeftOut);
  const numbers = fields.flatMap(({ column }) => column ?? []);
  const repeated = repeatedOrderColumn(sample);
  const first = repeated ?? numbers[0];
  if (first === undefined) return null;
  const chooseAmount = (chosen: Orders) => {
    const changed = { ...plan, orders: chosen };
    const money = moneyOf(changed, sample);
    onChange({ ...changed, totals: money && { column: money.column, of: money.of, isOfThisFile: true } });
  };
  return (
    <div className={orders || repeated ? 'data-offer stack' : undefined}>
      <Checkbox isSelected={orders !== undefined} onChange={(isOn) => onChange(withOrders(plan, sample, isOn ? first : undefined))}>
        The rows are lines of orders: group them
      </Checkbox>
      {repeated !== undefined && !orders && (
        <p className="muted">
          Several rows may have the same <Plain>{repeated}</Plain>. Without grouping, an order of three products counts as three events.
        </p>
      )}
      {orders && (
        <>
          <div className="row fields">
            <Select
              label="Column with the order number"
              className="data-narrow"
              options={numbers.map((name) => choice(name))}
              value={idOf(orders.number)}
              onChange={(id) => onChange({ ...plan, orders: { ...orders, number: id.slice(1) } })}
            />
            <Select
              label="Value of a line"
              className="data-narrow"
              options={[{ id: 'none', label: 'none' }, ...fields.map(({ key, name }) => ({ id: key, label: name }))]}
              value={fields.find(({ key }) => key === orders.amount)?.key ?? 'none'}
              onChange={(id) => chooseAmount({ ...orders, amount: id === 'none' ? undefined : id })}
            />
            <Select
              label="Amount of an order"
              className="data-narrow"
              options={[{ id: 'sum', label: 'the sum of its lines' }, ...numbers.map((name) => choice(name))]}
              value={idOf(orders.total ?? undefined) ?? 'sum'}
              onChange={(id) => chooseAmount({ ...orders, total: id === 'sum' ? null : id.slice(1) })}
            />
          </div>
          <p className="muted">
            Each order becomes one “<Plain>{names.event(event)}</Plain>” with that amount. Each row is kept as a “
            <Plain>{names.event(linesTypeOf(event))}</Plain>”, for questions about products.
          </p>
        </>
      )}
    </div>
  );
}
