import { textOf, type Row } from '../api';
import { Badge, formatNumber, type Tone } from '../ui';

const states: Record<string, [Tone, string]> = {
  active: ['good', 'Active'],
  paused: ['warning', 'Paused'],
  retrying: ['warning', 'Receiver fails'],
  stalled: ['bad', 'Segment is stuck'],
  draft: ['neutral', 'Draft'],
  planning: ['good', 'Being planned'],
  scheduled: ['good', 'Scheduled'],
  sending: ['good', 'Sending'],
  done: ['neutral', 'Done'],
  cancelled: ['neutral', 'Cancelled'],
};

/** The state of a trigger or a campaign. */
export function StateBadge({ state }: { state: string }) {
  const [tone, words] = states[state] ?? ['neutral', state];
  return <Badge tone={tone}>{words}</Badge>;
}

/** The state of a row of SHOW CAMPAIGNS, and how many of its mails have failed. */
export function CampaignState({ row: { state, retrying, failed } }: { row: Row }) {
  return (
    <>
      <StateBadge state={retrying === true ? 'retrying' : textOf(state)} />
      {Number(failed) > 0 && (
        <>
          {' '}
          <Badge tone="bad">{formatNumber(textOf(failed))} failed</Badge>
        </>
      )}
    </>
  );
}
