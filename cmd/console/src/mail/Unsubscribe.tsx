import { useState, type ReactNode } from 'react';
import { Loaded, Select } from '../ui';
import { ChangeDialog } from './ChangeDialog';
import { Unchecked } from './Channels';
import { channelOptions, useChannels } from './channels';

interface Props {
  title: string;
  /** What follows UNSUBSCRIBE. */
  who: string;
  /** The channel, as a statement has it. Without it, the choice begins with all channels. */
  from?: string;
  /** AT and REASON. */
  clauses?: string[];
  onDone?: () => void;
  onClose: () => void;
  children?: ReactNode;
}

/** No quoted name is a *. */
const allChannels = { id: '*', label: 'All channels', description: 'Also those that are added later.' };

export function Unsubscribe({ who, from, clauses = [], children, ...dialog }: Props) {
  const channels = useChannels();
  const [channel, setChannel] = useState(from ?? allChannels.id);
  const scope = channel === allChannels.id ? [] : [`FROM ${channel}`];
  return (
    <ChangeDialog
      {...dialog}
      submitLabel="Unsubscribe"
      change={{ statement: [`UNSUBSCRIBE ${who}`, ...scope, ...clauses].join(' '), settle: 'repeat' }}
    >
      {children}
      <Loaded remote={channels}>
        {(all) =>
          all.length > 0 && <Select label="Channel" options={[allChannels, ...channelOptions(all)]} value={channel} onChange={setChannel} />
        }
      </Loaded>
      <p className="muted">It holds for every contact with the same address, for messages that wait, and after later imports.</p>
      <Unchecked />
    </ChangeDialog>
  );
}
