import { useEffect, useEffectEvent } from 'react';
import { useChange } from '../api';
import { FormDialog } from '../ui';
import { agreeing, unanswered, type Everybody } from './consent';

/** Records that everybody has agreed, once their channel is saved. It stays open if that fails. */
export function Agreeing({ everybody, onClose }: { everybody: Everybody; onClose: () => void }) {
  const action = useChange(
    {
      statement: agreeing(everybody),
      settle: async (client) => (await client.query(`COUNT ${unanswered(everybody)}`)).rows[0]?.[0] === '0',
    },
    onClose,
  );
  const begin = useEffectEvent(action.run);
  useEffect(() => begin(), []);
  return (
    <FormDialog title="The channel is saved" submitLabel="Record their consent" cancelLabel="Close" action={action} onClose={onClose}>
      <p>That everybody here has agreed is not recorded yet. Until then, the channel reaches only those who had agreed before.</p>
    </FormDialog>
  );
}
