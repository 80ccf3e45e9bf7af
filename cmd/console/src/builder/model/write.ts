// Makes the tree of a draft.

import type { Expression, Literal, Selector, Window } from './tree';
import type * as draft from './draft';
import { aggregates } from './functions';

export interface Written {
  /** The finished rows. Undefined if there is none. */
  tree: Expression | undefined;
  /** The ids of the rows that are left out of the tree. Whoever shows the tree or its count must say so, and it is not to be saved. */
  unfinished: Set<number>;
}

export function write(row: draft.Row): Written {
  const writer = new Writer();
  return { tree: writer.row(row), unfinished: writer.unfinished };
}

export const isNumber = (text: string): boolean => /^-?\d+(\.\d+)?$/.test(text);
export const isAmount = (text: string): boolean => /^\d+(\.\d+)?$/.test(text);
export const isWhole = (text: string): boolean => /^\d{1,15}$/.test(text);
export const isPercentage = (text: string): boolean => /^\d+(\.\d\d?)?$/.test(text) && Number(text) <= 100;
export const isLatitude = (text: string): boolean => isNumber(text) && Math.abs(Number(text)) <= 90;
export const isLongitude = (text: string): boolean => isNumber(text) && Math.abs(Number(text)) <= 180;

/** bucket() gives a number below 10,000. */
export const bucketsPerPercent = 100;

/** Thrown at a hole, and caught by the row that has it. */
class Unfinished extends Error {}

function need(filled: boolean): asserts filled {
  if (!filled) throw new Unfinished();
}

function filled(text: string): string {
  need(text !== '');
  return text;
}

function whole(text: string): number {
  need(isWhole(text));
  return Number(text);
}

/** A double holds the number only if that changes none of its digits. */
function amount(text: string): Literal {
  need(isAmount(text));
  return String(Number(text)) === text ? Number(text) : { number: text };
}

function duration(d: draft.Duration): Literal {
  need(isAmount(d.amount));
  return { duration: d.amount + d.unit };
}

const daysOfUnits: Record<string, [least: number, most: number]> = {
  s: [1 / 86_400, 1 / 86_400],
  m: [1 / 1440, 1 / 1440],
  h: [1 / 24, 1 / 24],
  d: [1, 1],
  w: [7, 7],
  mo: [28, 31],
  y: [365, 366],
};

/** People say "between 90 and 180 days ago", and the language wants the longer time first. 30 days are not always shorter than a month. */
function isShorter(a: draft.Duration, b: draft.Duration): boolean {
  const least = (d: draft.Duration) => Number(d.amount) * (daysOfUnits[d.unit]?.[0] ?? NaN);
  const most = (d: draft.Duration) => Number(d.amount) * (daysOfUnits[d.unit]?.[1] ?? NaN);
  return least(a) < least(b) && most(a) < most(b);
}

const isDay = (text: string) => /^\d{4}-\d\d-\d\d$/.test(text);

function literal(l: draft.Literal): Expression {
  if (l.kind === 'text') return l.text;
  if (l.kind === 'duration') return duration(l.length);
  need(isNumber(l.text));
  const digits = l.text.replace('-', '');
  const x = l.percent ? { percent: digits } : amount(digits);
  return digits === l.text ? x : { type: 'negative', x };
}

function name(path: string[]): string | string[] {
  const [first, ...rest] = path;
  need(first !== undefined);
  return rest.length === 0 ? first : path;
}

const flag = <Key extends string>(key: Key, on: boolean) => (on ? { [key]: true } : {}) as Partial<Record<Key, true>>;
const member = <Key extends string, T>(key: Key, value: T | undefined) =>
  (value === undefined ? {} : { [key]: value }) as Partial<Record<Key, T>>;
const verb = (v: draft.Verb) => ({ ...flag('not', v === 'not'), ...flag('never', v === 'never') });

class Writer {
  readonly unfinished = new Set<number>();

  row(row: draft.Row): Expression | undefined {
    if (row.kind === 'group') return this.group(row);
    try {
      return this.leaf(row);
    } catch (error) {
      if (!(error instanceof Unfinished)) throw error;
      this.unfinished.add(row.id);
      return undefined;
    }
  }

  private group(group: draft.Group): Expression | undefined {
    const terms: Expression[] = [];
    for (const row of group.rows) {
      if (row.kind === 'group' && row.rows.length === 0) this.unfinished.add(row.id);
      const term = this.row(row);
      if (term !== undefined) terms.push(term);
    }
    const x: Expression | undefined = terms.length > 1 ? { type: group.join, terms } : terms[0];
    return x !== undefined && group.not ? { type: 'not', x } : x;
  }

  private leaf(row: Exclude<draft.Row, draft.Group>): Expression {
    switch (row.kind) {
      case 'test':
        return this.test(row);
      case 'behaviour':
        return this.behaviour(row);
      case 'sequence':
        return this.sequence(row);
      case 'response':
        return this.response(row);
      case 'possession':
        return { type: 'has_object', ...flag('no', row.no), selector: this.selector(row.objects) };
      case 'membership':
        return this.membership(row);
      case 'reach':
        return reach(row);
      case 'rank':
        return this.rank(row);
      case 'split':
        return split(row);
      case 'radius':
        return this.radius(row);
      case 'verbatim':
        return row.tree;
    }
  }

  private test(t: draft.Test): Expression {
    const x = this.operand(t.subject);
    switch (t.operator) {
      case 'is':
      case 'is not':
      case 'has any':
      case 'has all':
      case 'has none':
        return amongValues(x, t);
      case 'between':
      case 'not between':
        return { type: 'between', ...flag('not', t.operator !== 'between'), x, low: this.operand(t.value), high: this.operand(t.high) };
      case 'in list':
      case 'not in list':
        return { type: 'in', ...flag('not', t.operator !== 'in list'), x, list: filled(t.list) };
      case 'known':
      case 'unknown':
        return { type: 'is_null', ...flag('not', t.operator === 'known'), x };
      case 'true':
        return x;
      case 'false':
        return { type: 'not', x };
      case 'not true':
        return { type: 'is_distinct', x, y: true };
      case 'when':
        return { type: 'in_window', x, window: this.neededWindow(t.timeframe) };
      default: {
        const op = t.operator.replace('NOT ', '') as draft.Comparison | draft.TextComparison;
        return { type: 'compare', op, ...flag('not', op !== t.operator), x, y: this.operand(t.value) };
      }
    }
  }

  private operand(o: draft.Operand | undefined): Expression {
    need(o !== undefined);
    switch (o.kind) {
      case 'text':
        return filled(o.text);
      case 'number':
      case 'duration':
        return literal(o);
      case 'field':
        return o.part === undefined ? { name: name(o.path) } : { type: 'call', function: o.part, args: [{ name: name(o.path) }] };
      case 'aggregate':
        return this.aggregate(o);
      case 'population':
        return { type: 'population', function: o.function, x: this.operand(o.of) };
      case 'calculation':
        return { type: 'arithmetic', op: o.op, x: this.operand(o.x), y: this.operand(o.y) };
    }
  }

  private aggregate(a: draft.Aggregate): Expression {
    const form = aggregates.get(a.function);
    need(form !== undefined && (form.takes === undefined || a.property.length > 0));
    return {
      type: 'aggregate',
      function: a.function,
      selector: this.selector(a.events),
      ...member(form.picks ? 'pick' : 'property', form.takes && a.property),
      ...member('window', form.timeless ? undefined : this.window(a.timeframe)),
    };
  }

  private selector(e: draft.Events): Selector {
    need(e.any || e.names.length > 0);
    return { ...(e.any ? { any: true } : { events: e.names }), ...member('where', this.group(e.where)) };
  }

  private neededWindow(t: draft.Timeframe): Window {
    const window = this.window(t);
    need(window !== undefined);
    return window;
  }

  private window(t: draft.Timeframe): Window | undefined {
    const range = this.range(t);
    return range && { ...range, ...member('zone', t.zone === undefined ? undefined : filled(t.zone)) };
  }

  private range(t: draft.Timeframe): Window | undefined {
    const { kind } = t;
    switch (kind) {
      case 'ever':
        return undefined;
      case 'within':
      case 'within_next':
      case 'before_ago':
        return { kind, duration: duration(t.length) };
      case 'between_ago': {
        const [far, near] = isShorter(t.length, t.until) ? [t.until, t.length] : [t.length, t.until];
        return { kind, duration: duration(far), until: duration(near) };
      }
      case 'within_after':
      case 'within_before':
        return { kind, duration: duration(t.length), x: this.operand(t.anchor) };
      case 'since':
      case 'before':
        return { kind, x: filled(t.from) };
      case 'today':
      case 'yesterday':
        return { kind: 'during', period: { kind, unit: 'day' } };
      case 'this':
        return { kind: 'during', period: { kind, unit: t.unit } };
      case 'last':
        return { kind: 'during', period: { kind, unit: t.unit, n: whole(t.periods) } };
      case 'range': {
        const days = [filled(t.from), filled(t.to)] as [string, string];
        const [x, y] = days.every(isDay) ? days.sort() : days;
        return { kind: 'during', period: { kind, unit: 'day', x, y } };
      }
      case 'each_of':
        return { kind, each: { n: whole(t.periods), unit: t.unit } };
    }
  }

  private behaviour(b: draft.Behaviour): Expression {
    const selector = this.selector(b.events);
    if (b.verb === 'first' || b.verb === 'last') {
      return { type: 'nth', ...member('n', b.verb === 'first' ? 1 : undefined), selector, window: this.neededWindow(b.timeframe) };
    }
    const without = b.without && { selector: this.selector(b.without.events), ...member('window', this.window(b.without.timeframe)) };
    return {
      type: 'did',
      ...verb(b.verb),
      selector,
      ...member('frequency', b.verb === 'did' ? frequency(b.frequency) : undefined),
      ...member('window', this.window(b.timeframe)),
      ...member('without', without),
    };
  }

  private sequence(s: draft.Sequence): Expression {
    const steps = s.steps.map((step, i) => {
      const selector = this.selector(step.events);
      if (i === 0) return { selector };
      const window: Window | undefined = step.within && { kind: 'within', duration: duration(step.within) };
      return { ...flag('not', step.relation === 'not'), ...flag('next', step.relation === 'next'), selector, ...member('window', window) };
    });
    const spanning = s.spanning && duration(s.spanning);
    return { type: 'sequence', ...verb(s.verb), steps, ...member('spanning', spanning), ...member('window', this.window(s.timeframe)) };
  }

  private response(r: draft.Response): Expression {
    const n = member('n', r.mode === 'at_least' ? whole(r.n) : undefined);
    const [selector, of] = [this.selector(r.events), this.selector(r.of)];
    return { type: 'last_of', selector, mode: r.mode, ...n, last: whole(r.last), of, on: filled(r.on) };
  }

  private membership(m: draft.Membership): Expression {
    const segment = { name: filled(m.path[0] ?? ''), ...member('part', m.path[1]) };
    const names = [segment];
    switch (m.relation) {
      case 'in':
        return { type: 'in_segment', names };
      case 'not in':
        return { type: 'not', x: { type: 'in_segment', names } };
      case 'for':
        return { type: 'in_segment', names, for: duration(m.length) };
      case 'was':
        return {
          type: 'in_segment',
          names,
          as_of: { type: 'arithmetic', op: '-', x: { type: 'call', function: 'now' }, y: duration(m.length) },
        };
      case 'entered':
      case 'left':
        return { type: 'transition', ...flag('left', m.relation === 'left'), segment, window: this.neededWindow(m.timeframe) };
    }
  }

  private radius(r: draft.Radius): Expression {
    need(isLatitude(r.north) && isLongitude(r.east));
    const place = [r.north, r.east].map((text) => literal({ kind: 'number', text, percent: false }));
    const args = [this.operand(r.latitude), this.operand(r.longitude), ...place];
    return { type: 'compare', op: r.op, x: { type: 'call', function: 'distance_km', args }, y: amount(r.km) };
  }

  private rank(r: draft.Rank): Expression {
    const size = { ...flag('bottom', r.bottom), n: amount(r.n), ...flag('percent', r.percent) };
    return { type: 'in_top', ...size, by: this.operand(r.by), ...member('among', this.group(r.among)) };
  }
}

function amongValues(x: Expression, t: draft.Test): Expression {
  const values = t.values.map(literal);
  const [first] = values;
  need(first !== undefined);
  const single = values.length === 1 && !t.listed;
  if (t.operator === 'is' || t.operator === 'is not') {
    const not = t.operator === 'is not';
    return single ? { type: 'compare', op: not ? '<>' : '=', x, y: first } : { type: 'in', ...flag('not', not), x, values };
  }
  if (t.operator === 'has any' && single) return { type: 'has', x, mode: 'one', values };
  const mode = t.operator === 'has any' ? 'any' : t.operator === 'has all' ? 'all' : 'none';
  return { type: 'has', x, mode, values, bracketed: true };
}

function frequency(f: draft.Frequency) {
  if (f.bound === undefined) return undefined;
  if (f.bound === 'between') return { bound: f.bound, n: whole(f.n), m: whole(f.m) };
  return { bound: f.bound, n: whole(f.n), ...flag('days', f.days) };
}

function reach({ not, channel }: draft.Reach): Expression {
  const x: Expression = { type: 'reachable', channel };
  return not ? { type: 'not', x } : x;
}

function split(s: draft.Split): Expression {
  need(isPercentage(s.percent));
  const x: Expression = { type: 'call', function: 'bucket', args: [filled(s.name)] };
  return { type: 'compare', op: s.outside ? '>=' : '<', x, y: Math.round(Number(s.percent) * bucketsPerPercent) };
}
