import { useState } from 'react';
import { quoteName, useAccess, useAction, useClient, useRefresh, useRemote, type Schema } from '../../../api';
import { Unchecked } from '../../../mail/Channels';
import { Checkbox, CodeOnly, FormDialog, Plain, Statement, TextField } from '../../../ui';
import { sourceStatement, takenFor, type Definition } from './definition';
import { joiningOf } from './joining';
import { PresetFields, TrackingFields, WebhookFields, byAddress, useFindable } from './SourceFields';

interface Props {
  initial: Definition;
  isNew: boolean;
  schema: Schema;
  /** The answer to a creation has the key. */
  onSaved: (name: string, message: string) => void;
  onClose: () => void;
}

/** Creates or changes a source. */
export function SourceForm({ initial, isNew, schema, onSaved, onClose }: Props) {
  const client = useClient();
  const refresh = useRefresh();
  const mayMask = useAccess().can('personal');
  const { provider } = initial;
  const [address] = useFindable(schema).addresses;
  const hasChoice = isNew && address !== undefined && (provider.family === 'mail' || provider.family === 'shop');
  const [edited, setEdited] = useState(hasChoice && !provider.lacksAddresses ? byAddress(initial, address.name) : initial);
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
  const masked = isNew && mayMask && schema.mode !== 'strict' ? written.filter(isLacking) : [];
  const save = useAction(async () => {
    // They are made first, so that the first message finds their masks.
    for (const name of masked) await client.query(`CREATE ATTRIBUTE IF NOT EXISTS ${quoteName(name)} TEXT PERSONAL`);
    const { message = '' } = await client.query(statement, { params: setsSecret ? { secret: secret.trim() } : undefined });
    for (const update of joining?.updates ?? []) await client.query(update);
    onSaved(definition.name, message);
    refresh();
  });

  const fields = { definition: edited, onChange: setEdited, schema };
  const lacksContact = provider.family === 'webhook' && isNew && !takenFor(edited, 'contact')?.key;
  const lacksTarget = provider.family !== 'tracking' && definition.into === '';
  return (
    <FormDialog
      title={isNew ? `Connect: ${provider.label}` : 'Change the source'}
      submitLabel={isNew ? 'Create the source' : 'Save'}
      isDisabled={definition.name === '' || lacksTarget || lacksContact || isContactOpen || proposal.pending}
      action={save}
      onClose={onClose}
    >
      {isNew && <TextField label="Name" autoFocus value={edited.name} onChange={(name) => setEdited({ ...edited, name })} />}
      {provider.family === 'tracking' && <TrackingFields {...fields} hasEmail={masked.includes('email') || !isLacking('email')} />}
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
