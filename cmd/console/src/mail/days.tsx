import { Select, formatCount, href, navigate, useRoute } from '../ui';

const spans = [1, 2, 3, 4, 5, 7, 14, 30].map((days) => ({ id: String(days), label: formatCount(days, 'day') }));
const usualDays = 7;

/** For how many days after a mail a purchase counts. The address has it, so a link shows the same numbers. */
export function useDays(): number {
  const given = useRoute().params.get('days');
  return spans.some(({ id }) => id === given) ? Number(given) : usualDays;
}

export function campaignLink(name: string, days = usualDays): string {
  return href(['campaigns', 'report', name], days === usualDays ? {} : { days: String(days) });
}

export function DaysField() {
  const { page, path, params } = useRoute();
  const choose = (days: string) => navigate(href([page, ...path], { ...Object.fromEntries(params), days }), { replace: true });
  return <Select label="Count purchases for" options={spans} value={String(useDays())} onChange={choose} />;
}
