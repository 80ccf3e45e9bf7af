import { Select, href, navigate, useRoute } from '../../ui';

const periods = [
  { id: '30', label: 'Last 30 days' },
  { id: '90', label: 'Last 90 days' },
  { id: '365', label: 'Last 12 months' },
  { id: 'all', label: 'All time' },
];
const usualPeriod = '365';
const dayMs = 86_400_000;

export interface Period {
  id: string;
  /** The option `since` of REPORT. */
  since: string;
  /** Whether an instant, in milliseconds since 1970, is before the period. */
  isBefore: (at: number, clock: number) => boolean;
}

/** Whose mails the page reports. The address has it, so a link shows the same numbers. */
export function usePeriod(): Period {
  const given = useRoute().params.get('period');
  const id = periods.find((period) => period.id === given)?.id ?? usualPeriod;
  if (id === 'all') return { id, since: "'1970-01-02'", isBefore: () => false };
  return { id, since: `now() - ${id}d`, isBefore: (at, clock) => at < clock - Number(id) * dayMs };
}

export function PeriodField() {
  const { page, path, params } = useRoute();
  const choose = (period: string) => navigate(href([page, ...path], { ...Object.fromEntries(params), period }), { replace: true });
  return <Select label="Sent in" options={periods} value={usePeriod().id} onChange={choose} />;
}
