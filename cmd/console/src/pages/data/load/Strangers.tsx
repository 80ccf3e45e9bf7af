import { useState } from 'react';
import type { Schema } from '../../../api';
import { Button, Notice, formatCount } from '../../../ui';
import { FurtherLoad } from './FurtherLoad';
import type { Previewed } from './key';
import { canCreate } from './plan';
import { strangersStatement } from './statement';

/** Offers to create the contacts whose addresses a file of events has and nobody else. Events create none by themselves. */
export function Strangers({ previewed: { plan, result }, file, schema }: { previewed: Previewed; file: File; schema: Schema }) {
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const rows = (result.reasons ?? []).reduce((sum, { no_contact, rows }) => sum + (no_contact ? rows : 0), 0);
  if (plan.event === null || rows === 0 || !canCreate(plan, schema)) return null;
  return (
    <>
      <Notice tone="warning">
        <div>No contact has the address in {formatCount(rows, 'row')}. To load these too, create their contacts first.</div>
        <Button onPress={() => setOpen(true)}>Create the contacts…</Button>
      </Notice>
      {isOpen && (
        <FurtherLoad
          title="Create the unknown contacts?"
          submitLabel="Create them"
          file={file}
          statementOf={(manner) => strangersStatement(file.name, plan, manner)}
          onClose={close}
          onDone={close}
        >
          {({ compared }) => (
            <p>
              This creates <strong>{formatCount(compared?.new ?? 0, 'contact')}</strong> with nothing but the address, so without consent to
              mail. Afterwards you see the load of the events again.
            </p>
          )}
        </FurtherLoad>
      )}
    </>
  );
}
