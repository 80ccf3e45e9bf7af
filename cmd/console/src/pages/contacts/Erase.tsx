import { useState } from 'react';
import { quoteName, quoteText, useAction, useClient } from '../../api';
import { Button, Checkbox, Dialog, FormDialog, Plain, Select, TextField, useNames } from '../../ui';
import { Confirm } from '../../ui/Confirm';
import { useEditableAttributes } from './Edit';

/** The attributes by which an erased person is known again, beside the id. */
function useAddresses(): string[] {
  return useEditableAttributes().flatMap(({ name, address }) => (address ? name : []));
}

interface Props {
  id: string;
  called: string;
  onClose: () => void;
  onErased: (message: string) => void;
}

export function Erase({ id, called, onClose, onErased }: Props) {
  const addresses = useAddresses();
  const names = useNames();
  const [blocks, setBlocks] = useState(false);
  const suppress = blocks ? ` SUPPRESS (${['id', ...addresses].map(quoteName).join(', ')})` : '';
  return (
    <Confirm
      title="Erase this contact?"
      statement={`DELETE CONTACT ${quoteText(id)} NOW${suppress}`}
      submitLabel="Erase for good"
      danger
      onDone={() => onErased(blocks ? 'The contact is erased and blocked.' : 'The contact is erased.')}
      onClose={onClose}
    >
      <p>
        All that is stored about <Plain>{called}</Plain> is deleted, also from the server's logs and snapshots. The contact leaves all
        segments. This cannot be undone.
      </p>
      <Checkbox isSelected={blocks} onChange={setBlocks}>
        Block this person, so that no file or source brings them back with the same{' '}
        <Plain>{['ID', ...addresses.map(names.attribute)].join(' or ')}</Plain>
      </Checkbox>
    </Confirm>
  );
}

/** Lifts the block of an erasure. The server keeps only hashes of what is blocked, so there is no list to choose from. */
export function Unsuppress({ onClose }: { onClose: () => void }) {
  const client = useClient();
  const names = useNames();
  const addresses = useAddresses().map((id) => ({ id, label: names.attribute(id) }));
  const [by, setBy] = useState(addresses[0]?.id ?? 'id');
  const [value, setValue] = useState('');
  const [wasBlocked, setWasBlocked] = useState<boolean>();
  const action = useAction(async () => {
    const { effects } = await client.query(`UNSUPPRESS (${quoteName(by)} = ${quoteText(value.trim())})`);
    setWasBlocked(!!effects?.unsuppressed);
  });
  const title = 'Lift a block';
  if (wasBlocked !== undefined) {
    return (
      <Dialog title={title} onClose={onClose}>
        <p>{wasBlocked ? 'The block is lifted.' : 'This was not blocked.'}</p>
        <div className="row end">
          <Button onPress={() => setWasBlocked(undefined)}>Lift another</Button>
          <Button onPress={onClose}>Close</Button>
        </div>
      </Dialog>
    );
  }
  return (
    <FormDialog title={title} submitLabel="Lift the block" isDisabled={value.trim() === ''} action={action} onClose={onClose}>
      <p>A person who was erased and blocked can be added again afterwards. Their ID and each address are blocked one by one.</p>
      <Select label="Blocked by" options={[...addresses, { id: 'id', label: 'ID' }]} value={by} onChange={setBy} />
      <TextField label="Value" autoFocus value={value} onChange={setValue} />
    </FormDialog>
  );
}
