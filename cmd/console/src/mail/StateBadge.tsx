import { Badge, type Tone } from '../ui';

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
