import { useState } from 'react';
import { asRequestError, quoteName, useAccess, useAction, useClient, useRefresh, useRemote } from '../../../api';
import type { RequestError, Schema } from '../../../api';
import { Unchecked } from '../../../mail/Channels';
import { Checkbox, CodeOnly, ErrorNote, FormDialog, Notice, Plain, Select, Statement, TextField, useNames } from '../../../ui';
import { sourceStatement, takenFor, type Definition } from './definition';
import { joiningOf } from './joining';
import { PresetFields, TrackingFields, WebhookFields, byAddress, useFindable, withAddress } from './SourceFields';

interface Props {
  initial: Definition;
  isNew: boolean;
  schema: Schema;
  /** The answer to a creation has the key. `uncopied` says why the earlier subscribers were not added. */
  onSaved: (name: string, message: string, uncopied?: RequestError) => void;
  onClose: () => void;
}

/** Creates or changes a source. */
export function SourceForm(props: Props) {
  const remote = useRemote('address attributes', (client, signal) => client.addressAttributes(signal));
  if (remote.data) return <Form {...props} addresses={remote.data} />;
  return remote.error ? <ErrorNote error={remote.error} /> : null;
}

function Form({ initial, isNew, schema, addresses, onSaved, onClose }: Props & { addresses: Record<string, string | undefined> }) {
  const client = useClient();
  const refresh = useRefresh();
  const names = useNames();
  const mayMask = useAccess().can('personal');
  const { provider } = initial;
  const [chosen, setChosen] = useState<string>();
  const candidates = schema.attributes.filter(({ address }) => address).map(({ name }) => name);
  const known = addresses.email ?? candidates.find((name) => name === 'email');
  const email = known ?? chosen ?? 'email';
  const others =
    known === undefined && isNew && provider.family !== 'webhook' ? candidates.filter((name) => name !== (addresses.phone ?? 'phone')) : [];
  const hasChoice = useFindable(schema, email).includes(email) && isNew && (provider.family === 'mail' || provider.family === 'shop');
  const [edited, setEdited] = useState(hasChoice && !provider.lacksAddresses ? byAddress(initial, email) : initial);
  const [secret, setSecret] = useState('');
  // Its own ids would make a second contact of everybody who is here under another id, and addresses would miss some of its messages.
  const [isContactOpen, setContactOpen] = useState(hasChoice && provider.lacksAddresses === true);

  const definition = { ...edited, name: edited.name.trim(), into: edited.into.trim() };
  const setsSecret = secret.trim() !== '';
  const [joins, setJoins] = useState(isNew);
  const proposal = useRemote(sourceStatement(definition, false), (asked, signal) => joiningOf(asked, definition, signal));
  const joining = joins ? proposal.data : undefined;
  const statement = sourceStatement({ ...definition, mapping: joining?.mapping ?? definition.mapping }, isNew, setsSecret);
  const isLacking = (wanted: string) => !schema.attributes.some(({ name }) => name === wanted);
  // A shop keeps the address in the attribute by which it finds contacts.
  const written = (provider.personal ?? []).filter((name) => name !== 'email' || !takenFor(edited, 'contact')?.by);
  const masked =
    isNew && mayMask && schema.mode !== 'strict'
      ? written.filter((name) => isLacking(name === 'email' ? email : (addresses[name] ?? name)))
      : [];
  const save = useAction(async () => {
    const made: string[] = [];
    let message: string;
    try {
      // They are made first, so that the first message finds their masks.
      for (const name of masked) {
        await client.query(`CREATE ATTRIBUTE ${quoteName(name)} TEXT PERSONAL`);
        made.push(name);
      }
      message = (await client.query(statement, { params: setsSecret ? { secret: secret.trim() } : undefined })).message ?? '';
    } catch (error) {
      // Without an answer, the source may be there and need them.
      const isRefused = asRequestError(error).code !== 'UNREACHABLE';
      for (const name of isRefused ? made : []) await client.query(`DROP ATTRIBUTE ${quoteName(name)}`);
      if (!isRefused) refresh();
      throw error;
    }
    let uncopied: RequestError | undefined;
    try {
      for (const update of joining?.updates ?? []) await client.query(update);
    } catch (error) {
      uncopied = asRequestError(error);
    }
    onSaved(definition.name, message, uncopied);
    refresh();
  });

  const fields = { definition: edited, onChange: setEdited, schema, email };
  const lacksContact = provider.family === 'webhook' && isNew && !takenFor(edited, 'contact')?.key;
  const lacksTarget = provider.family !== 'tracking' && definition.into === '';
  return (
    <FormDialog
      title={isNew ? `Connect: ${provider.label}` : 'Change the source'}
      submitLabel={isNew ? 'Create the source' : 'Save'}
      isDisabled={
        definition.name === '' ||
        lacksTarget ||
        lacksContact ||
        isContactOpen ||
        (others.length > 0 && chosen === undefined) ||
        proposal.pending
      }
      action={save}
      onClose={onClose}
    >
      {isNew && <TextField label="Name" autoFocus value={edited.name} onChange={(name) => setEdited({ ...edited, name })} />}
      {others.length > 0 && (
        <Select
          label="Column with the e-mail addresses"
          options={[
            ...others.map((name) => ({ id: name, label: names.attribute(name) })),
            { id: 'email', label: 'None of them: make a new one' },
          ]}
          value={chosen ?? null}
          onChange={(name) => {
            setChosen(name);
            setEdited(withAddress(edited, name === 'email' ? undefined : name));
          }}
        />
      )}
      {provider.family === 'tracking' && <TrackingFields {...fields} hasEmail={masked.includes('email') || !isLacking(email)} />}
      {provider.family === 'webhook' && <WebhookFields {...fields} isNew={isNew} />}
      {(provider.family === 'mail' || provider.family === 'shop') && (
        <PresetFields {...fields} isContactOpen={isContactOpen} onContactChosen={() => setContactOpen(false)} />
      )}
      {proposal.data && (
        <Checkbox isSelected={joins} onChange={setJoins}>
          <Plain>{`Write the shop’s consent into “${proposal.data.columns.join('” and “')}”, so that its subscribers are reached`}</Plain>
        </Checkbox>
      )}
      {!isNew && (provider.secret !== undefined || initial.isSigned) && (
        <TextField
          label="Signing secret"
          description={`Paste ${provider.secret ?? 'the secret with which requests are signed'}.${initial.isSigned ? ' Leave this empty to keep the stored one.' : ''}`}
          type="password"
          autoComplete="off"
          value={secret}
          onChange={setSecret}
        />
      )}
      {masked.length > 0 && <p className="muted small">Each contact’s {masked.join(' and ')} will be kept as personal data.</p>}
      {isNew && provider.family === 'mail' && <Unchecked />}
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}

/** Says what is left undone after a source was saved. */
export function Uncopied({ error }: { error: RequestError | undefined }) {
  return (
    error && (
      <>
        <Notice tone="warning">The source is saved, but those who have subscribed in the shop before were not added to the channel.</Notice>
        <ErrorNote error={error} />
      </>
    )
  );
}
