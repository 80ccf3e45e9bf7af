import { records, textOf, useRemote, type Client, type Remote, type Row } from '../api';
import type { Options } from './options';

/** A row of SHOW CAMPAIGNS. */
export interface Campaign {
  name: string;
  state: string;
  version: string;
  audience: string;
  options: Options;
  /** Its counters and times. */
  row: Row;
}

export async function loadCampaigns(client: Client, signal?: AbortSignal): Promise<Campaign[]> {
  const answer = await client.query('SHOW CAMPAIGNS', { signal });
  const columns = answer.columns.map(({ name }) => name);
  // Each column between these two is an option, so those without a control survive an edit.
  const options = columns.slice(columns.indexOf('audience') + 1, columns.indexOf('held_back_by'));
  return records(answer).map((row) => ({
    name: textOf(row.campaign),
    state: textOf(row.state),
    version: textOf(row.version),
    audience: textOf(row.audience),
    options: Object.fromEntries(options.filter((name) => row[name] !== null).map((name) => [name, textOf(row[name])])),
    row,
  }));
}

export const useCampaigns = (everyMs?: number): Remote<Campaign[]> => useRemote('campaigns', loadCampaigns, { everyMs });

/** Some of its mails are still to go out. */
export const isUnderWay = ({ state }: { state: string }): boolean => ['planning', 'scheduled', 'sending', 'paused'].includes(state);

/** Returns the question whether the campaign of a name passes a test now. */
export const campaignIs = (name: string, test: (campaign: Campaign) => boolean) => async (client: Client) =>
  (await loadCampaigns(client)).some((one) => one.name === name && test(one));
