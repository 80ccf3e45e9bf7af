import { useRemote, type Answer, type Remote } from '../../api';
import { withOptions, type Options } from '../../mail/options';
import type { Draft, Write } from './draft';

export function useDryRun(write: Write | undefined): Remote<Answer> {
  return useRemote(write ? JSON.stringify(write) : null, (client, signal) =>
    client.query(write?.statement ?? '', { params: write?.params, signal }),
  );
}

/** The server tries no trigger that records as an event type which is not made yet, or whose steps read that. */
export const recording = (draft: Draft, { record, record_holdout }: Options): Draft => ({
  ...draft,
  steps: draft.steps.map((step) => (record === draft.options.record ? step : { ...step, skippedBy: [] })),
  options: withOptions(draft.options, { record, record_holdout: draft.options.holdout && record_holdout }),
});
