import { useState, type ReactNode } from 'react';
import { Loaded, Select } from '../ui';
import { ChangeDialog } from './ChangeDialog';
import { ConsentQuestion, Unchecked } from './Channels';
import { channelOptions, onlyChannel, useChannels } from './channels';

interface Props {
  title: string;
  /** What follows UNSUBSCRIBE. */
  who: string;
  /** The channel, as a statement has it, unless the user is to choose. */
  from?: string;
  /** AT and REASON. */
  clauses?: string[];
  onDone?: () => void;
  onClose: () => void;
  children?: ReactNode;
}

export function Unsubscribe({ who, from, clauses = [], children, ...dialog }: Props) {
  const channels = useChannels();
  const [channel = onlyChannel(channels.data), setChannel] = useState(from);
  return (
    <ChangeDialog
      {...dialog}
      submitLabel="Unsubscribe"
      isDisabled={!channel}
      change={{ statement: [`UNSUBSCRIBE ${who} FROM ${channel ?? '…'}`, ...clauses].join(' '), settle: 'repeat' }}
    >
      {children}
      <ConsentQuestion />
      <Loaded remote={channels}>
        {(all) => all.length > 0 && <Select label="Channel" options={channelOptions(all)} value={channel ?? null} onChange={setChannel} />}
      </Loaded>
      <p className="muted">It holds for every contact with the same address, for messages that wait, and after later imports.</p>
      <Unchecked />
    </ChangeDialog>
  );
}
