import { useState, type ReactNode } from 'react';
import { useQuery, type Schemas } from '../api';
import { Loaded, Notice, Plain, Select, formatCount, formatNumber } from '../ui';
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
  /** Shows beforehand how many reachable contacts are lost. Only addresses can be counted so. */
  isCounted?: boolean;
  onDone?: () => void;
  onClose: () => void;
  children?: ReactNode;
}

/** No quoted name is a *. */
const allChannels = { id: '*', label: 'All channels', description: 'Also those that are added later.' };

function Loss({ channel, lost, reachable }: Schemas['ProtocolLoss']) {
  return (
    <Notice tone={lost > 0 ? 'warning' : 'neutral'}>
      <p>
        The channel “<Plain>{channel}</Plain>” loses <strong>{formatNumber(lost)}</strong> of the {formatCount(reachable, 'contact')} that
        it reaches now.
      </p>
    </Notice>
  );
}

export function Unsubscribe({ who, from, clauses = [], isCounted = false, children, ...dialog }: Props) {
  const channels = useChannels();
  const [channel, setChannel] = useState(from ?? allChannels.id);
  const scope = channel === allChannels.id ? [] : [`FROM ${channel}`];
  const statement = [`UNSUBSCRIBE ${who}`, ...scope, ...clauses].join(' ');
  const trial = useQuery(isCounted ? `${statement} WITH (dry_run)` : null);
  const isForbidden = trial.error?.code === 'FORBIDDEN';
  return (
    <ChangeDialog
      {...dialog}
      submitLabel="Unsubscribe"
      isDisabled={isCounted && !isForbidden && (trial.pending || !trial.data)}
      change={{ statement, settle: 'repeat' }}
    >
      {children}
      <Loaded remote={channels}>
        {(all) =>
          all.length > 0 && <Select label="Channel" options={[allChannels, ...channelOptions(all)]} value={channel} onChange={setChannel} />
        }
      </Loaded>
      {isForbidden ? (
        <Notice>Your roles do not allow counting who can no longer be reached.</Notice>
      ) : (
        <Loaded remote={trial}>{({ effects }) => effects?.losses?.map((loss) => <Loss key={loss.channel} {...loss} />)}</Loaded>
      )}
      <p className="muted">It holds for every contact with the same address, for messages that wait, and after later imports.</p>
      <Unchecked />
    </ChangeDialog>
  );
}
