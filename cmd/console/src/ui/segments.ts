import { quoteName, records, textOf, useRemote, type Remote } from '../api';
import type { Option } from './fields';

/** The segments and the parts of waterfalls. An id is what stands behind IN SEGMENT, and a label is the name that answers give. */
export function useSegmentOptions(): Remote<Option[]> {
  return useRemote('segment options', async (client, signal) => {
    const [schema, waterfalls] = await Promise.all([client.schema(signal), client.query('SHOW WATERFALLS', { signal })]);
    const parts = records(waterfalls).map((row) => [textOf(row.waterfall), textOf(row.part)]);
    const segments = schema.segment_conditions.flatMap(({ name }) => {
      const own = parts.filter(([waterfall]) => waterfall === name);
      return own.length > 0 ? own : [[name]];
    });
    return segments.map((names) => ({ id: names.map(quoteName).join('.'), label: names.join('.') }));
  });
}

export type Kind = 'plain' | 'live' | 'static';

/** By the words of the server's answers. */
export const kindsOfAnswers: Record<string, Kind> = { condition: 'plain', live: 'live', static: 'static' };

export const kindWords: Record<Kind, string> = { plain: 'Dynamic', live: 'Live', static: 'Fixed list' };

/** Why a contact entered or left a live segment. */
export const causeWords: Record<string, string> = {
  write: 'their data changed',
  time: 'time passed',
  load: 'a file was loaded',
  merge: 'contacts were merged',
  delete: 'they were deleted',
  definition: 'the conditions changed',
  refresh: 'other contacts changed',
};
