// The fields that each family of sources has in the form.
import { useState, type ReactNode } from 'react';
import { quoteText, useAccess, type Schema } from '../../../api';
import { Checkbox, Select, TextField, useNames } from '../../../ui';
import { createsUnmatched, listOf, originsOf, takenFor, textsOf, withCreating, withTaken, withTarget } from './definition';
import type { Definition, Part } from './definition';

interface FieldsProps {
  definition: Definition;
  onChange: (definition: Definition) => void;
  schema: Schema;
  /** The attribute that has, or will have, the base's e-mail addresses. */
  email: string;
}

/** The text attributes by which the caller may find contacts, that of the e-mail addresses first. */
export function useFindable(schema: Schema, email: string): string[] {
  const mayRead = useAccess().can('personal');
  const texts = schema.attributes.filter(({ type, computed, personal }) => type === 'TEXT' && !computed && (mayRead || !personal));
  return texts.map(({ name }) => name).toSorted((a, b) => Number(b === email) - Number(a === email));
}

/** Has a preset find contacts by their address. A shop's new customers become contacts, and those who only got a mail do not. */
export function byAddress(definition: Definition, attribute: string): Definition {
  return withCreating(withTaken(definition, 'contact', { key: 'email', by: attribute }), definition.provider.family === 'shop');
}

const withSetting = (definition: Definition, name: string, value: string | undefined): Definition => ({
  ...definition,
  options: { ...definition.options, [name]: value },
});

/** Has a source find contacts by an attribute with e-mail addresses, which then gets the addresses that it sends. */
export function withAddress(definition: Definition, attribute: string | undefined): Definition {
  if (definition.provider.family === 'tracking') return withSetting(definition, 'address', attribute && quoteText(attribute));
  return attribute ? byAddress(definition, attribute) : withTaken(definition, 'contact', { key: '' });
}

const visitorChoices = [
  { id: 'kept', label: 'are kept' },
  { id: '30d', label: 'are deleted 30 days after their last visit' },
  { id: '90d', label: 'are deleted 90 days after their last visit' },
  { id: 'none', label: 'are not stored' },
];

export function TrackingFields({ definition, onChange, email, hasEmail }: FieldsProps & { hasEmail: boolean }) {
  const { origins, anonymous = 'kept', address } = definition.options;
  const [sites, setSites] = useState(textsOf(origins).join('\n'));
  const isUsual = visitorChoices.some(({ id }) => id === anonymous);
  return (
    <>
      <TextField
        label="Sites that may send"
        description="One on each line. Leave it empty if only servers or apps send."
        placeholder="https://shop.example"
        rows={2}
        value={sites}
        onChange={(text) => {
          setSites(text);
          onChange(withSetting(definition, 'origins', listOf(originsOf(text))));
        }}
      />
      <Select
        label="Visitors who never log in"
        options={isUsual ? visitorChoices : [...visitorChoices, { id: anonymous, label: `are deleted after ${anonymous}` }]}
        value={anonymous}
        onChange={(id) => onChange(withSetting(definition, 'anonymous', id === 'kept' ? undefined : id))}
      />
      {(hasEmail || address !== undefined) && (
        <Checkbox
          isSelected={address !== undefined}
          onChange={(isOn) => onChange(withSetting(definition, 'address', isOn ? quoteText(email) : undefined))}
        >
          A visitor who leaves an address becomes the contact who has it
        </Checkbox>
      )}
    </>
  );
}

export function PresetFields({
  isContactOpen,
  onContactChosen,
  ...fields
}: FieldsProps & { isContactOpen: boolean; onContactChosen: () => void }) {
  const { definition, onChange, schema, email } = fields;
  const { provider } = definition;
  const names = useNames();
  const findable = useFindable(schema, email);
  const contact = takenFor(definition, 'contact');
  const isMail = provider.family === 'mail';
  const byId = isMail
    ? { label: 'the contact_id that the mail was given', description: 'Events of mails without it are set aside.' }
    : {
        label: `the customer’s id at ${provider.label}`,
        description: 'New customers become contacts. Who is here under another id gets a second contact.',
      };
  const optionOf = (name: string) => ({
    id: `:${name}`,
    label: `${isMail ? 'its contact_id, or else by ' : ''}the attribute ${names.attribute(name)}`,
    description: provider.lacksAddresses ? 'Messages without an address are set aside until their customer is known.' : undefined,
  });
  const attributes = [...new Set([...findable, ...(contact?.by ? [contact.by] : [])])];
  return (
    <>
      <TextField
        label="Name of the events"
        description={provider.brings}
        value={definition.into}
        onChange={(into) => onChange({ ...definition, into })}
      />
      {contact && attributes.length > 0 && (
        <Select
          label="A message finds its contact by"
          options={[{ id: 'id', ...byId }, ...attributes.map(optionOf)]}
          value={isContactOpen ? null : contact.by ? `:${contact.by}` : 'id'}
          onChange={(id) => {
            onContactChosen();
            onChange(id === 'id' ? withTaken(definition, 'contact', { key: '' }) : byAddress(definition, id.slice(1)));
          }}
        />
      )}
      {contact?.by && <Creating {...fields} />}
    </>
  );
}

function Creating({ definition, onChange }: FieldsProps) {
  const creates = createsUnmatched(definition);
  return (
    <div>
      <Checkbox isSelected={creates} onChange={(isOn) => onChange(withCreating(definition, isOn))}>
        An address that nobody has becomes a new contact
      </Checkbox>
      {!creates && <p className="muted small">Without this, the messages of such an address are not stored until a contact has it.</p>}
    </div>
  );
}

export function WebhookFields({ definition, onChange, schema, email, isNew }: FieldsProps & { isNew: boolean }) {
  const names = useNames();
  const findable = useFindable(schema, email);
  const [kind, setKind] = useState(definition.into === 'contacts' ? 'contacts' : 'events');
  const contact = takenFor(definition, 'contact');
  const keyField = (part: Part, label: string, description: string): ReactNode => {
    const taken = takenFor(definition, part);
    return (
      taken && (
        <TextField
          {...{ label, description }}
          value={taken.key}
          onChange={(key) => onChange(withTaken(definition, part, { ...taken, key }))}
        />
      )
    );
  };
  const isOfEvents = kind === 'events' && !schema.object_types.some(({ name }) => name === definition.into);
  return (
    <>
      {isNew && (
        <Select
          label="Each message is"
          options={[
            { id: 'events', label: 'something that a contact did' },
            { id: 'contacts', label: 'a contact' },
          ]}
          value={kind}
          onChange={(id) => {
            setKind(id);
            onChange(withTarget(definition, id === 'contacts' ? id : ''));
          }}
        />
      )}
      {kind === 'events' && (
        <TextField
          label="Name of the events"
          placeholder="survey_answered"
          value={definition.into}
          onChange={(into) => onChange(withTarget(definition, into))}
        />
      )}
      {keyField(
        'contact',
        'Field that names the contact',
        'As the tool calls it, such as user_id, or customer.email for one inside another.',
      )}
      {contact && findable.length > 0 && (
        <Select
          label="That field has"
          options={[
            { id: 'id', label: 'the id of a contact', description: 'An id that nobody has makes a new contact.' },
            ...findable.map((name) => ({ id: `:${name}`, label: `the ${names.attribute(name)} of a contact` })),
          ]}
          value={contact.by ? `:${contact.by}` : 'id'}
          onChange={(id) => {
            const by = id === 'id' ? undefined : id.slice(1);
            onChange(withCreating(withTaken(definition, 'contact', { key: contact.key, by }), by === email));
          }}
        />
      )}
      {contact?.by && <Creating {...{ definition, onChange, schema, email }} />}
      {isOfEvents && keyField('time', 'Field with the time', 'Without one, an event has the time of its arrival.')}
      {isOfEvents && keyField('event_id', 'Field with the id of the message', 'Without one, a message that is sent twice counts twice.')}
    </>
  );
}
