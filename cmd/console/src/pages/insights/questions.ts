// The questions that most people begin with, as far as the base's names show how to ask them.
import { isNumeric, quoteName, type Schema } from '../../api';
import { ownDoings, unexplained, type EventRole } from '../../mail/roles';
import { named, purchaseNames, splitting } from './form';
import { orderIn, revenueIn } from './measure';
import { firstOrAgain } from './split';

export interface Question {
  label: string;
  description: string;
  /** The insight, and the parameters of its link. */
  kind: string;
  choices: Record<string, string>;
}

type Entry = Question | false | undefined;

const ask = (label: string, description: string, kind: string, choices: Question['choices']): Question => ({
  label,
  description,
  kind,
  choices,
});

const hasRevenue = ({ properties }: Schema['event_types'][number]) =>
  revenueIn(properties.filter(({ type }) => isNumeric(type))) !== undefined;

function ofActivity(schema: Schema, roles: EventRole[]): Entry[] {
  const events = schema.event_types.filter(({ name }) => ownDoings(roles).some(({ event }) => event === name));
  const open = unexplained(roles, schema);
  const activity =
    named(events, /^(page_?)?(view|visit)/i, /session|log.?in|active/i, ...purchaseNames) ??
    events.find(({ name }) => !open.includes(name));
  if (!activity) return [];
  const event = activity.name;
  const active = { event, measure: 'contacts' };
  return [
    ask('Daily active users', 'Against the time before', 'trend', { ...active, period: '30', grain: 'day', past: 'before' }),
    ask('Weekly active users', 'In the last 90 days', 'trend', { ...active, period: '90', grain: 'week' }),
    ask('Monthly active users', 'In the last 12 months', 'trend', { ...active, period: '12 months', grain: 'month' }),
    ask('Stickiness', 'On how many days they come, and DAU ÷ MAU', 'frequency', { event, unit: 'day', period: '30' }),
    events.length > 1 && ask('Conversion and time to convert', 'Who comes how far, and how fast', 'funnel', { show: 'times' }),
    ask('What people do next', 'Their paths', 'paths', { event }),
  ];
}

function ofSales({ event_types: events, attributes }: Schema): Entry[] {
  const paid = events.filter(hasRevenue);
  const purchase = named(paid, ...purchaseNames);
  if (!purchase) return [];
  const event = purchase.name;
  const revenue = { event, measure: 'sum' };
  const monthly = { period: '12 months', grain: 'month' };
  const order = orderIn(purchase.properties);
  const lines = named(paid, /(order|purchase).?(line|item)|line.?item|ordered.?product/i) ?? purchase;
  const product = named(splitting(lines.properties), /^(product|item)(.?(name|title))?$/i, /^(title|name|description|sku)$/i);
  const channels = [/channel/i, /^(utm.?)?source$/i];
  const [ownChannel, contactChannel] = [named(splitting(purchase.properties), ...channels), named(splitting(attributes), ...channels)];
  const channel = ownChannel ? quoteName(ownChannel.name) : contactChannel && `contact.${quoteName(contactChannel.name)}`;
  return [
    ask('Revenue by month', 'Against the year before', 'trend', { ...revenue, ...monthly, past: 'year' }),
    ask('Average order value', 'By month', 'trend', {
      event,
      measure: 'avg',
      ...(order && { 'measure.per': quoteName(order.name) }),
      ...monthly,
    }),
    ask('New and returning buyers', 'Revenue of first and of repeat purchases', 'trend', { ...revenue, ...monthly, split: firstOrAgain }),
    ask('Repeat purchase rate', 'Who bought once, twice or more', 'frequency', { event, ...(order && { unit: `property ${order.name}` }) }),
    product &&
      ask('Top products', 'By revenue', 'trend', { event: lines.name, measure: 'sum', grain: 'all', split: quoteName(product.name) }),
    channel !== undefined && ask('Revenue by channel', 'By where buyers came from', 'trend', { ...revenue, grain: 'all', split: channel }),
  ];
}

export const questionsOf = (schema: Schema, roles: EventRole[]): Question[] =>
  [...ofSales(schema), ...ofActivity(schema, roles)].flatMap((entry) => entry || []);
