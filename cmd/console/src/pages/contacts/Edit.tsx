import { useState } from 'react';
import { quoteName, quoteText, records, textOf, useAccess, useAction, useQuery, useRemote, useSchema, useZone, type Row } from '../../api';
import { ContactLink } from '../../builder/panels/MemberTable';
import { loadChannels } from '../../mail/channels';
import { Button, Dialog, FormDialog, Loaded, Notice, Plain, Select, Table, TextField, href, useNames, type TableColumn } from '../../ui';
import type { Attribute } from './find';
import { OtherCapitals } from './OtherCapitals';
import { faultOf, isEditable, typedOf, wordsOf, writtenOf } from './values';
import { ConfirmWrite } from './Write';

/** By the names of attributes, the texts of the fields that the user has touched. */
export type Edits = ReadonlyMap<string, string>;

const unset = 'unset';
const truths = [
  { id: 'true', label: 'Yes' },
  { id: 'false', label: 'No' },
  { id: unset, label: 'No value' },
];
const inputTypes: Record<string, string> = { DATE: 'date', TIMESTAMP: 'datetime-local' };
const fieldsWithoutSearch = 24;

export function ValueField({ attribute, value, onChange }: { attribute: Attribute; value: string; onChange: (typed: string) => void }) {
  const { name, type } = attribute;
  const label = useNames().attribute(name);
  const zone = useZone();
  if (type === 'BOOL')
    return <Select label={label} options={truths} value={value || unset} onChange={(id) => onChange(id === unset ? '' : id)} />;
  const fault = faultOf(value, type);
  const hint = type === 'SET' ? 'One on each line.' : type === 'TIMESTAMP' ? `In ${zone}.` : undefined;
  return (
    <TextField
      label={label}
      type={inputTypes[type]}
      rows={type === 'SET' || value.includes('\n') ? 3 : undefined}
      validationBehavior="aria"
      isInvalid={fault !== undefined}
      description={fault ?? hint}
      value={value}
      onChange={onChange}
    />
  );
}

export function useEditableAttributes(): Attribute[] {
  const mayUsePersonal = useAccess().can('personal');
  return (useSchema().data?.attributes ?? []).filter((attribute) => isEditable(attribute) && (mayUsePersonal || !attribute.personal));
}

/** Reads a contact anew, so that a dialog shows what is stored now and not what the page has shown. */
function useStoredContact(id: string | undefined, attributes: Attribute[]) {
  const columns = ['id', ...attributes.map(({ name }) => name)].map(quoteName).join(', ');
  const answer = useQuery(id === undefined ? null : `SELECT ${columns} FROM contacts WHERE id = $id`, { params: { id: id ?? '' } });
  return { ...answer, row: answer.data && records(answer.data)[0] };
}

/** It has the form of the ids that the server generates, so a file can later give the contact a customer number. */
const generatedId = (): string =>
  `a${Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join('')}`;

function IdField({ isAddress, value, onChange }: { isAddress: boolean; value: string; onChange: (typed: string) => void }) {
  const advice = value.includes('@')
    ? 'Everybody who may look at contacts sees IDs. Leave it empty, and enter the address below.'
    : 'A customer number, if they have one. Otherwise an ID is generated.';
  return (
    <TextField
      label="ID"
      description={isAddress ? 'The address: a channel sends to the ID.' : advice}
      autoFocus
      value={value}
      onChange={onChange}
    />
  );
}

interface Props {
  /** Without it the contact is a new one. */
  id?: string;
  onClose: () => void;
  onSaved: (id: string) => void;
}

/** A form with a field for each attribute. Only those that the user has changed are written. */
export function EditContact({ id, onClose, onSaved }: Props) {
  const attributes = useEditableAttributes();
  const zone = useZone();
  const names = useNames();
  const stored = useStoredContact(id, attributes);
  const mayDefine = useAccess().can('define');
  const [newId, setNewId] = useState('');
  const [spareId] = useState(generatedId);
  const channels = useRemote(id === undefined ? 'channels' : null, loadChannels);
  const isIdAddress = channels.data?.some(({ address }) => address === 'id') ?? false;
  const [search, setSearch] = useState('');
  const [edits, setEdits] = useState<Edits>(new Map());
  const [isReviewed, setReviewed] = useState(false);
  const review = useAction(() => Promise.resolve(setReviewed(true)));

  const before = ({ name, type }: Attribute) => typedOf(stored.row?.[name], type, zone);
  const typed = (attribute: Attribute) => edits.get(attribute.name) ?? before(attribute);
  const changed = attributes.filter((attribute) => typed(attribute) !== before(attribute));
  if (isReviewed) {
    const changes = new Map(changed.map((attribute) => [attribute.name, typed(attribute)]));
    return (
      <Review
        id={id ?? (newId.trim() || spareId)}
        isNew={id === undefined}
        edits={changes}
        onClose={() => setReviewed(false)}
        onSaved={onSaved}
      />
    );
  }

  const isWrong = changed.some((attribute) => faultOf(typed(attribute), attribute.type));
  const isEmpty = newId.trim() === '' && (changed.length === 0 || isIdAddress || channels.pending);
  const fields = (
    <div className="value-fields">
      {id === undefined && <IdField isAddress={isIdAddress} value={newId} onChange={setNewId} />}
      {attributes
        .filter(({ name }) => names.attribute(name).toLowerCase().includes(search.toLowerCase()))
        .map((attribute) => (
          <ValueField
            key={attribute.name}
            attribute={attribute}
            value={typed(attribute)}
            onChange={(text) => setEdits(new Map(edits).set(attribute.name, text))}
          />
        ))}
    </div>
  );
  return (
    <FormDialog
      wide
      title={id === undefined ? 'Add a contact' : 'Edit the contact'}
      submitLabel="Review"
      isDisabled={isWrong || isEmpty}
      action={review}
      onClose={onClose}
    >
      {attributes.length > fieldsWithoutSearch && <TextField label="Find an attribute" type="search" value={search} onChange={setSearch} />}
      {id === undefined ? fields : <Loaded remote={stored}>{() => fields}</Loaded>}
      {mayDefine && (
        <p className="muted small">
          For something that has no field yet, <a href={href(['data', 'attributes'])}>add an attribute under Data</a>.
        </p>
      )}
    </FormDialog>
  );
}

interface ReviewProps extends Required<Props> {
  isNew?: boolean;
  title?: string;
  edits: Edits;
}

/** Shows each stored value beside the one that replaces it, and then writes. */
export function Review({
  id,
  isNew = false,
  title = isNew ? 'Add this contact?' : 'Save these changes?',
  edits,
  onClose,
  onSaved,
}: ReviewProps) {
  const attributes = useEditableAttributes().filter(({ name }) => edits.has(name));
  const zone = useZone();
  const names = useNames();
  const stored = useStoredContact(id, attributes);
  const typed = ({ name }: Attribute) => edits.get(name) ?? '';
  if (!stored.data || isNew === (stored.row !== undefined)) {
    const obstacle = isNew ? 'There is a contact with this ID already. Choose another ID.' : 'This contact does not exist any more.';
    return (
      <Dialog title={title} onClose={onClose}>
        <Loaded remote={stored}>{() => <Notice tone="bad">{obstacle}</Notice>}</Loaded>
        <div className="row end">
          <Button onPress={onClose}>Back</Button>
        </div>
      </Dialog>
    );
  }
  const now: Row = stored.row ?? {};
  const columns: TableColumn<Attribute>[] = [
    { title: 'Attribute', cell: ({ name }) => <Plain>{names.attribute(name)}</Plain> },
    { title: 'Now', cell: ({ name, type }) => <Plain>{wordsOf(typedOf(now[name], type, zone), type)}</Plain> },
    { title: 'Afterwards', cell: (attribute) => <Plain>{wordsOf(typed(attribute), attribute.type)}</Plain> },
  ];
  const values = attributes.map((attribute) => [attribute.name, writtenOf(typed(attribute), attribute.type)] as const);
  const write = {
    route: ['contacts'],
    rows: [{ ...Object.fromEntries(values), id }],
    // Whoever types an id in means that contact, even if it was erased or merged away before.
    options: { [isNew ? 'only_new' : 'only_existing']: 'true', reuse_ids: 'true' },
  };
  return (
    <ConfirmWrite title={title} write={write} onClose={onClose} onDone={() => onSaved(id)}>
      {attributes.length > 0 && <Table label="Changes" columns={columns} rows={attributes} />}
      <SharedAddresses id={id} edits={edits} />
      {values.map(([name, value]) => Array.isArray(value) && <OtherCapitals key={name} attribute={name} values={value} />)}
    </ConfirmWrite>
  );
}

/** Warns of an address that another contact has: mail to it would come twice, and an opt-out would reach only one of the two. */
function SharedAddresses({ id, edits }: { id: string; edits: Edits }) {
  const addresses = useEditableAttributes().filter(({ name, address }) => address && edits.get(name)?.trim());
  const tests = addresses.map(({ name }) => `lower(${quoteName(name)}) = ${quoteText(edits.get(name)?.trim().toLowerCase() ?? '')}`);
  const others = useQuery(
    tests.length > 0 ? `SELECT id FROM contacts WHERE id <> ${quoteText(id)} AND (${tests.join(' OR ')}) LIMIT 1` : null,
  );
  const other = others.data?.rows[0]?.[0];
  if (other === undefined) return null;
  return (
    <Notice tone="warning">
      <p>
        Another contact has this address already: <ContactLink id={textOf(other)} />.
      </p>
    </Notice>
  );
}
