import { useState } from 'react';
import { quoteName, quoteText, useAction, useClient } from '../../api';
import { useReadableAttributes } from '../../builder/panels/Members';
import { Button, Checkbox, Dialog, FormDialog, LinkButton, Notice, Plain, Select, Statement, TextField, href } from '../../ui';
import type { Saved } from './saved';
import { StaleNotice } from './Stale';

const directions = [
  { id: 'ENTERED', label: 'enters the segment' },
  { id: 'LEFT', label: 'leaves the segment' },
  { id: 'both', label: 'enters or leaves the segment' },
] as const;

const title = 'Add a trigger';

interface Props {
  saved: Saved;
  /** The version that the page started from. */
  seen: string | undefined;
  changed: boolean;
  onClose: () => void;
}

export function AddTrigger({ saved, seen, changed, onClose }: Props) {
  const client = useClient();
  const attributes = useReadableAttributes();
  const [name, setName] = useState('');
  const [url, setUrl] = useState('');
  const [direction, setDirection] = useState<(typeof directions)[number]['id']>('ENTERED');
  const [fields, setFields] = useState<string[]>([]);
  const [answer, setAnswer] = useState<string>();
  const on = `${quoteName(saved.name)}${direction === 'both' ? '' : ` ${direction}`}`;
  const options = fields.length > 0 ? ` WITH (fields = (${fields.map(quoteName).join(', ')}))` : '';
  const statement = `CREATE TRIGGER ${quoteName(name.trim() || 'name')} ON SEGMENT ${on} POST ${quoteText(url.trim())}${options}`;
  const action = useAction(async () => setAnswer((await client.query(statement)).message ?? ''));

  if (saved.kind !== 'live' || answer !== undefined) {
    return (
      <Dialog title={title} onClose={onClose}>
        {answer === undefined ? (
          <p>Only a live segment knows who enters and who leaves. Choose Save and then Live, and add the trigger afterwards.</p>
        ) : (
          <>
            <p>The trigger is running. The receiver checks its requests with the secret below, which is shown only now.</p>
            <Statement text={/whsec_\S+/.exec(answer)?.[0] ?? answer} />
          </>
        )}
        <div className="row end">
          {answer !== undefined && <LinkButton href={href(['triggers'])}>Go to the triggers</LinkButton>}
          <Button onPress={onClose}>Close</Button>
        </div>
      </Dialog>
    );
  }
  return (
    <FormDialog title={title} submitLabel="Add the trigger" isDisabled={!name.trim() || !url.trim()} action={action} onClose={onClose}>
      <StaleNotice name={saved.name} seen={seen} />
      {changed && <Notice tone="warning">The trigger follows the saved condition, not your unsaved changes.</Notice>}
      <TextField label="Name" autoFocus value={name} onChange={setName} />
      <Select label="When a contact" options={directions} value={direction} onChange={setDirection} />
      <TextField
        label="Post to"
        placeholder="https://"
        description="Only what happens from now on is sent."
        value={url}
        onChange={setUrl}
      />
      <span className="label">Attributes to send</span>
      <div className="many-choices" role="group" aria-label="Attributes to send">
        {attributes.map((attribute) => (
          <Checkbox
            key={attribute}
            isSelected={fields.includes(attribute)}
            onChange={(sent) => setFields(sent ? [...fields, attribute] : fields.filter((other) => other !== attribute))}
          >
            <Plain>{attribute}</Plain>
          </Checkbox>
        ))}
      </div>
      <Statement text={statement} />
    </FormDialog>
  );
}
