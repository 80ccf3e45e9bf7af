import type { ComponentProps } from 'react';
import { Trend } from '../../ui/charts';
import { useParams } from './form';

/** The view is in the link, and changing it asks nothing anew. */
export function Chart({ view: usual, ...props }: ComponentProps<typeof Trend>) {
  const { params, set } = useParams();
  const view = (['lines', 'bars', 'table'] as const).find((id) => id === params.get('chart')) ?? usual;
  return <Trend {...props} height={320} view={view} onView={(chart) => set({ chart })} />;
}
