// A total or an average passes over the events that lack its property, such as the orders of a shop that calls the amount otherwise.
import { quoteName, textOf, useQuery } from '../../api';
import type { Aggregate, Group } from '../../builder/model/draft';
import { Notice, Plain, formatCount, formatNumber, useNames } from '../../ui';

interface Summed {
  event: string;
  property: string;
}

/** Says nothing if all events of the type have the property. */
export function LackingValues({ event, property }: Summed) {
  const names = useNames();
  const { data, pending } = useQuery(`SELECT count(*), count(*) FILTER (WHERE ${quoteName(property)} IS NULL) FROM ${quoteName(event)}`);
  const [all = '', lacking = ''] = data?.rows[0]?.map(textOf) ?? [];
  if (pending || !Number(lacking)) return null;
  const some = `${formatNumber(lacking)} of all ${formatCount(all, 'event')} “${names.event(event)}” ${lacking === '1' ? 'has' : 'have'}`;
  return (
    <Notice tone="warning">
      <Plain>{`${some} no ${names.property(event, property)}. A total or an average of it leaves them out.`}</Plain>
    </Notice>
  );
}

function summedIn(part: unknown): Summed[] {
  if (typeof part !== 'object' || part === null) return [];
  const { kind, function: name, events, property = [] } = part as Partial<Aggregate>;
  const isSummed = kind === 'aggregate' && (name === 'sum' || name === 'avg') && property.length > 0;
  const own = isSummed && events ? events.names.map((event) => ({ event, property: property.join('.') })) : [];
  return [...own, ...Object.values(part).flatMap(summedIn)];
}

export function LackingInTotals({ rows }: { rows: Group }) {
  const distinct = new Map(summedIn(rows).map((summed) => [JSON.stringify(summed), summed]));
  return [...distinct].map(([key, summed]) => <LackingValues key={key} {...summed} />);
}
