import { useState } from 'react';
import { quoteName, useAccess, type Schema } from '../../../api';
import type { Channel } from '../../../mail/channels';
import { storeOf } from '../../../mail/consent';
import { Button, Notice, formatCount } from '../../../ui';
import { Unasked } from './Agreed';
import { FurtherLoad } from './FurtherLoad';
import type { Previewed } from './key';
import { canCreate, newKeyOf } from './plan';
import { strangersStatement } from './statement';

interface Props {
  previewed: Previewed;
  file: File;
  schema: Schema;
  channels: Channel[];
  isDisabled: boolean;
}

/** Offers to create the contacts whose addresses a file of events has and nobody else. Events create none by themselves. */
export function Strangers({ previewed: { plan, result }, file, schema, channels, isDisabled }: Props) {
  const [isOpen, setOpen] = useState(false);
  const mayMark = useAccess().can('personal');
  const close = () => setOpen(false);
  const newKey = newKeyOf(plan, schema);
  const unmatched = (result.reasons ?? []).reduce((sum, { no_contact, rows }) => sum + (no_contact ? rows : 0), 0);
  const rows = newKey === undefined ? unmatched : result.stored;
  if (plan.event === null || rows === 0 || !canCreate(plan, schema)) return null;
  const isReadable = (name: string) =>
    name === plan.by || name === 'id' || schema.attributes.some((other) => other.name === name && other.computed);
  const unasked = channels.filter((channel) => isReadable(channel.address) && !storeOf(channel, schema));
  return (
    <>
      <Notice tone="warning">
        <div>No contact has the address in {formatCount(rows, 'row')}. To load these, create their contacts first.</div>
        <Button isDisabled={isDisabled} onPress={() => setOpen(true)}>
          Create the contacts…
        </Button>
      </Notice>
      {isOpen && (
        <FurtherLoad
          title="Create the unknown contacts?"
          submitLabel="Create them"
          file={file}
          statementOf={(manner) => strangersStatement(file.name, plan, schema, manner)}
          declarations={
            newKey === undefined ? [] : [`CREATE ATTRIBUTE IF NOT EXISTS ${quoteName(newKey)} TEXT${mayMark ? ' PERSONAL' : ''}`]
          }
          onClose={close}
          onDone={close}
        >
          {({ compared }) => (
            <>
              <p>
                This creates <strong>{formatCount(compared?.new ?? 0, 'contact')}</strong> with nothing but the address
                {unasked.length === 0 && ', so without consent to mail'}. Afterwards you see the load of the events again.
              </p>
              <Unasked channels={unasked} />
            </>
          )}
        </FurtherLoad>
      )}
    </>
  );
}
