// What makes a sum or a mean other than it seems: events without the value, test orders, and several currencies.
import { records, textOf } from '../../api';
import { formatCount, formatNumber } from '../../ui';
import { inRange } from './calendar';
import { sharedProperties } from './events';
import { allOf, during, overEvents, type Ask } from './statement';
import type { Frame, Metric } from './totals';

export interface Measured extends Frame {
  metrics: readonly Pick<Metric, 'events' | 'measure'>[];
}

async function cautionsOfOne({ events, measure }: Measured['metrics'][number], { range, among }: Frame, ask: Ask): Promise<string[]> {
  const { needs = [] } = measure;
  if (needs.length === 0) return [];
  const isOfMoney = measure.kind !== 'distinct';
  const has = (name: string, type: string) => sharedProperties(events.types).some((own) => own.name === name && own.type === type);
  const statement = overEvents({
    events,
    conditions: [`time ${during(range)}`, ...among.ofEvent],
    aggregates: (column) => {
      const isCounted = allOf(needs.map(({ value }) => `(${column(value)}) IS NOT NULL`));
      return [
        'count(*) AS all_counted',
        ...needs.map(({ value }, i) => `count(*) FILTER (WHERE (${column(value)}) IS NULL) AS lacking_${i}`),
        ...(isOfMoney && has('test', 'BOOL') ? [`count(*) FILTER (WHERE ${isCounted} AND ${column('test')}) AS tests`] : []),
        ...(isOfMoney && has('currency', 'TEXT')
          ? [`count(DISTINCT ${column('currency')}) FILTER (WHERE ${isCounted}) AS currencies`]
          : []),
      ];
    },
  });
  const [row = {}] = records(await ask(statement));
  const [all, tests, currencies] = [textOf(row.all_counted), textOf(row.tests), textOf(row.currencies)];
  const ofAll = (some: string) => `${formatNumber(some)} of the ${formatCount(all, 'event')} “${events.label}” ${inRange(range)}`;
  const advice = measure.missesRevenue ? ' Choose the measure Revenue to take the amount from either property.' : '';
  return [
    ...needs.map(({ label }, i) => {
      const some = textOf(row[`lacking_${i}`]);
      return Number(some) > 0 && `${ofAll(some)} ${some === '1' ? 'has' : 'have'} no ${label}, so this number leaves them out.${advice}`;
    }),
    Number(tests) > 0 && `${ofAll(tests)} ${tests === '1' ? 'is a test order' : 'are test orders'}, which this number includes.`,
    Number(currencies) > 1 && `The amounts are in ${currencies} currencies, and are not converted. Filter or split by Currency.`,
  ].filter((caution) => caution !== false);
}

export async function cautionsOf({ metrics, ...frame }: Measured, ask: Ask): Promise<string[]> {
  return [...new Set((await Promise.all(metrics.map((metric) => cautionsOfOne(metric, frame, ask)))).flat())];
}
