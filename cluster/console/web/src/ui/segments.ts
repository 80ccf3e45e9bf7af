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
