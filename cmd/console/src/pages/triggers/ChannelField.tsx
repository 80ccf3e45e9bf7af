import { quoteName } from '../../api';
import { ConsentQuestion } from '../../mail/Channels';
import { channelNamed, channelOptions, useChannels } from '../../mail/channels';
import { Condition } from '../../mail/Condition';
import type { Editing } from '../../mail/inputs';
import { withOptions } from '../../mail/options';
import { Select } from '../../ui';
import type { Draft } from './draft';

const none = '-';

/** With `canNarrow` the trigger can be made the fall-back of another channel. */
export function ChannelField({ canNarrow, value: draft, onChange }: Editing<Draft> & { canNarrow: boolean }) {
  const channels = useChannels().data ?? [];
  const channel = channelNamed(channels, draft.options.channel);
  const others = channelOptions(channels.filter((other) => other !== channel));
  const choose = (id: string) =>
    onChange({
      ...draft,
      isUnchecked: id === none,
      options: withOptions(draft.options, { channel: id === none ? undefined : id }),
      conditions: { ...draft.conditions, outOfReachOf: undefined },
    });
  return (
    <>
      {!draft.isUnchecked && <ConsentQuestion />}
      <div className="row fields">
        <Select
          label="Channel"
          options={[...channelOptions(channels), { id: none, label: 'None: it is no marketing' }]}
          value={channel ? quoteName(channel.name) : draft.isUnchecked ? none : null}
          onChange={choose}
        />
        {channel && canNarrow && others.length > 0 && (
          <Select
            label="Only as the fall-back of"
            options={[{ id: none, label: 'none' }, ...others]}
            value={draft.conditions.outOfReachOf ?? none}
            onChange={(id) => onChange({ ...draft, conditions: { ...draft.conditions, outOfReachOf: id === none ? undefined : id } })}
          />
        )}
      </div>
      {channel && (
        <p className="muted small">
          Unless they have unsubscribed, it reaches: <Condition text={channel.consent} />
        </p>
      )}
    </>
  );
}
