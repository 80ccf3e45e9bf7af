import { useState } from 'react';
import { isNumeric, quoteName, useAccess, useSchema } from '../api';
import { Button, Checkbox, Notice, Select, useNames } from '../ui';
import { Confirm } from '../ui/Confirm';
import { assignments, type Options } from './options';
import { propertiesOf, useRoles, type EventRole } from './roles';

const meanings = [
  { id: 'bought', label: 'a purchase' },
  { id: 'sent', label: 'a mail that was sent' },
  { id: 'opened', label: 'an open' },
  { id: 'clicked', label: 'a click' },
  { id: 'unsubscribed', label: 'an unsubscribe' },
  { id: 'held_out', label: 'being held out' },
  { id: 'none', label: 'something else' },
];

/** The button that declares what an event type means. */
export function AssignEvents({ event, label = 'Assign events…' }: { event?: string; label?: string }) {
  const roles = useRoles().data;
  const [isOpen, setOpen] = useState(false);
  if (!useAccess().can('define')) return null;
  return (
    <>
      <Button onPress={() => setOpen(true)}>{label}</Button>
      {isOpen && roles && <Assign roles={roles} first={event} onClose={() => setOpen(false)} />}
    </>
  );
}

function Assign({ roles, first = '', onClose }: { roles: EventRole[]; first?: string; onClose: () => void }) {
  const [names, schema] = [useNames(), useSchema().data];
  const [event, setEvent] = useState(first);
  const [changes, setChanges] = useState<Options>({});
  const [hasNoAmount, setNoAmount] = useState(false);
  const [stored, second] = roles.filter((one) => one.event === event);
  const role = changes.role ?? (stored?.role || 'none');
  const events = (schema?.event_types ?? []).map(({ name }) => ({
    id: name,
    label: names.event(name),
    description: meanings.flatMap(({ id, label }) => (roles.some((one) => one.event === name && one.role === id) ? label : [])).join(', '),
  }));
  const choose = (name: string) => {
    setEvent(name);
    setChanges({});
    setNoAmount(false);
  };
  const property = (label: string, option: string, present: string, fits: (type: string) => boolean) => (
    <Select
      label={label}
      options={propertiesOf(schema, event).flatMap(({ name, type }) =>
        fits(type) ? { id: quoteName(name), label: names.property(event, name) } : [],
      )}
      value={changes[option] ?? quoteName(present)}
      onChange={(id) => setChanges({ ...changes, [option]: id })}
    />
  );
  const numbers = propertiesOf(schema, event).filter(({ type }) => isNumeric(type));
  const lacksRevenue = role === 'bought' && !changes.amount_by && !numbers.some(({ name }) => name === (stored?.amountBy || 'amount'));
  const isAlwaysPassive = role === 'sent' || role === 'held_out';
  const isPassive = changes.passive ? changes.passive === 'TRUE' : stored?.isPassive;
  return (
    <Confirm
      title="Assign events"
      submitLabel="Save"
      isDisabled={Object.keys(changes).length === 0 || (lacksRevenue && numbers.length > 0 && !hasNoAmount)}
      statement={`ALTER EVENT ${quoteName(event)} WITH (${assignments(changes).join(', ')})`}
      onClose={onClose}
    >
      <p className="muted">Reports and Home go by what you say here. Stored events stay as they are.</p>
      <Select label="Event" options={events} value={event || null} onChange={choose} />
      {second && <Notice>A property gives this event several meanings. They can only be changed with code.</Notice>}
      {stored && !second && (
        <>
          <Select label="It means" options={meanings} value={role} onChange={(id) => setChanges({ role: id })} />
          {role === 'bought' && numbers.length > 0 && property('Revenue is in', 'amount_by', stored.amountBy || 'amount', isNumeric)}
          {lacksRevenue && numbers.length > 0 && (
            <Checkbox isSelected={hasNoAmount} onChange={setNoAmount}>
              None of them is the revenue
            </Checkbox>
          )}
          {lacksRevenue && numbers.length === 0 && (
            <Notice>It has no column with numbers, so reports count its buyers, but no revenue.</Notice>
          )}
          {role !== 'bought' &&
            role !== 'none' &&
            property('Campaign is in', 'campaign_by', stored.campaignBy || 'campaign', (type) => type === 'TEXT' || type === 'INT')}
          {role === 'unsubscribed' && (
            <Notice tone="warning">
              From now on, each such event unsubscribes its contact, also when it comes from a file. Stored events only count in reports.
              After saving, you are told how many of their contacts still get mail.
            </Notice>
          )}
          <Checkbox
            isSelected={!isAlwaysPassive && !isPassive}
            isDisabled={isAlwaysPassive}
            onChange={(isOwn) => setChanges({ ...changes, passive: isOwn ? 'FALSE' : 'TRUE' })}
          >
            It is the contact’s own doing, and counts as activity
          </Checkbox>
        </>
      )}
    </Confirm>
  );
}
