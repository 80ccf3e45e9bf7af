import { quoteName, quoteText, records, textOf, useRemote, type Client, type Remote } from '../api';
import type { Option } from '../ui';
import { withOptions, type Options } from './options';
import { unquote } from './text';

/** A row of SHOW CHANNELS. */
export interface Channel {
  name: string;
  address: string;
  consent: string;
  /** Empty if it has none. */
  receiver: string;
  options: Options;
}

export async function loadChannels(client: Client, signal?: AbortSignal): Promise<Channel[]> {
  return records(await client.query('SHOW CHANNELS', { signal })).map((row) => ({
    name: textOf(row.channel),
    address: textOf(row.address),
    consent: textOf(row.consent),
    receiver: textOf(row.receiver),
    options: withOptions(
      {},
      {
        hours: row.hours ? quoteText(textOf(row.hours)) : undefined,
        zone: row.zone ? quoteName(textOf(row.zone)) : undefined,
        cap: row.cap ? textOf(row.cap) : undefined,
      },
    ),
  }));
}

export const useChannels = (): Remote<Channel[]> => useRemote('channels', loadChannels);

/** Finds the channel that the value of an option names. */
export const channelNamed = (all: Channel[] | undefined, written = ''): Channel | undefined =>
  all?.find(({ name }) => name === unquote(written).toLowerCase());

/** An id is the name as a statement has it. */
export const channelOptions = (all: Channel[] = []): Option[] => all.map(({ name }) => ({ id: quoteName(name), label: name }));

/** Among several channels the user chooses. */
export const onlyChannel = (all: Channel[] = []): string | undefined => (all.length === 1 ? channelOptions(all)[0]?.id : undefined);

export const reachableBy = (channel: string): string => `REACHABLE BY ${quoteName(channel)}`;
