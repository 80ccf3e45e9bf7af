// The numbers and the picture of paths: for each step of one path, all the ways that its contacts went on.
import { quoteName, quoteText, textOf } from '../../api';
import { Bar, Button, Plain, formatCount, formatNumber, formatShare } from '../../ui';
import { inRange } from './calendar';
import { selectorOf, type Picked } from './events';
import { Contacts, nothingFits, type Drawn } from './InsightView';
import { allOf, countEach, during, missingValue, where, type Ask } from './statement';
import type { Frame } from './totals';

interface Question extends Frame {
  start: Picked;
  isAfter: boolean;
  gap: string;
  /** The steps are the values of this property, or else the kinds of events. */
  by: { event: string; property: string } | undefined;
  kinds: { name: string; label: string }[];
  /** The steps to follow. Where it ends or does not fit, the commonest is followed. */
  path: string[];
}

const maxSteps = 3;
const maxWays = 8;

/** The contacts who have come so far. */
interface Place {
  /** The instant of a contact's step, as an expression. */
  time: string;
  conditions: string[];
  /** The kinds of events that would repeat it. */
  repeats: string[];
  count: string | null;
  label: string;
}

interface Way {
  /** Undefined for one that cannot be followed. */
  value?: string;
  label: string;
  count: string | null;
  condition: string;
}

interface Turn {
  from: Place;
  ways: Way[];
  followed: Way | undefined;
}

/** The step after a place: its value, the condition and the instant of a value, and the condition that there is no step. */
function nextOf({ isAfter, gap, by, kinds }: Question, { time, repeats }: Place) {
  const window = `WITHIN ${gap} ${isAfter ? 'AFTER' : 'BEFORE'} ${time}`;
  const nearest = (events: string) => `${isAfter ? 'first' : 'last'}(${events} ${window})`;
  if (by) {
    const event = nearest(`${quoteName(by.event)}[${quoteName(by.property)} IS NOT NULL]`);
    const value = `${event}.${quoteName(by.property)}`;
    return { value, is: (text: string) => `${value} = ${quoteText(text)}`, timeOf: () => `${event}.time`, isNone: `${value} IS NULL` };
  }
  const others = kinds.map(({ name }) => name).filter((name) => !repeats.includes(name));
  if (others.length === 0) return undefined;
  const timeOf = (...names: string[]) =>
    `${nearest(names.length > 1 ? `(${names.map(quoteName).join(', ')})` : quoteName(names.join('')))}.time`;
  const any = timeOf(...others);
  // Each later step repeats this condition, so it avoids the CASE. Of the kinds at one instant, the first in the list counts.
  const is = (name: string) => {
    const earlier = others.slice(0, others.indexOf(name));
    const isFirst = earlier.length > 0 ? [`coalesce(${timeOf(...earlier)} != ${timeOf(name)}, TRUE)`] : [];
    return allOf([`${timeOf(name)} = ${any}`, ...isFirst]);
  };
  const arms = others.map((name) => `WHEN ${timeOf(name)} THEN ${quoteText(name)}`);
  return { value: `CASE ${any} ${arms.join(' ')} END`, is, timeOf, isNone: `${any} IS NULL` };
}

async function turnsFrom(question: Question, ask: Ask, from: Place, depth: number): Promise<Turn[]> {
  const next = depth < maxSteps ? nextOf(question, from) : undefined;
  if (!next) return [];
  const having = (test: string) => allOf([...from.conditions, test]);
  const answer = await ask(
    `SELECT ${next.value} AS step, count(*)\nFROM contacts${where(from.conditions)}\nGROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${maxWays + 1}`,
  );
  const steps = answer.rows.filter(([cell]) => cell !== null);
  const commonest = steps.slice(0, maxWays).map(([cell, count]) => {
    const text = textOf(cell);
    const label = (question.by ? text : question.kinds.find(({ name }) => name === text)?.label) || '(empty)';
    return { value: text, label, count: textOf(count), condition: having(next.is(text)) };
  });
  const isOther = commonest.length > 0 ? `NOT IN (${commonest.map((way) => quoteText(way.value)).join(', ')})` : 'IS NOT NULL';
  const mayHaveOthers = steps.length >= maxWays || missingValue(answer) === null;
  const rest = [
    ...(mayHaveOthers ? [{ label: 'All others', test: `${next.value} ${isOther}` }] : []),
    { label: question.isAfter ? 'Nothing more' : 'Nothing before', test: next.isNone },
  ];
  const counts = await countEach(
    ask,
    rest.map(({ test }) => test),
    from.conditions,
  );
  const remaining = rest.map(({ label, test }, i) => ({ label, count: counts[i] ?? null, condition: having(test) }));
  const followed = commonest.find((way) => way.value === question.path[depth]) ?? commonest[0];
  const turn = { from, followed, ways: [...commonest, ...remaining.filter(({ count }) => count !== '0')] };
  if (!followed) return [turn];
  const { count, condition, label } = followed;
  const place = { time: next.timeOf(followed.value), conditions: [condition], repeats: [followed.value], count, label };
  return [turn, ...(await turnsFrom(question, ask, place, depth + 1))];
}

const shareOf = (way: Way, { from }: Turn) => (way.count === null || from.count === null ? NaN : Number(way.count) / Number(from.count));

function Ways({ turn, title, onFollow }: { turn: Turn; title: string; onFollow: (value: string) => void }) {
  return (
    <div role="group" aria-label={title}>
      <h3>
        <Plain>{title}</Plain>
      </h3>
      <ul>
        {turn.ways.map((way) => {
          const { value, label, count, condition } = way;
          return (
            <li key={condition} className={way === turn.followed ? 'followed' : undefined}>
              {value === undefined ? (
                <span className="muted">{label}</span>
              ) : (
                <Button variant="link" aria-pressed={way === turn.followed} onPress={() => onFollow(value)}>
                  <Plain>{label}</Plain>
                </Button>
              )}
              <span className="nowrap">
                <Contacts {...{ count, condition }} title={`${title}: ${label}`} />{' '}
                <span className="muted small">({formatShare(shareOf(way, turn))})</span>
              </span>
              <Bar share={shareOf(way, turn)} />
            </li>
          );
        })}
      </ul>
    </div>
  );
}

export async function drawPaths(question: Question, ask: Ask, follow: (path: string[]) => void): Promise<Drawn> {
  const { start, range, among, isAfter } = question;
  const events = `${selectorOf(start)} ${during(range)}`;
  const [count = null] = await countEach(ask, [`DID ${events}`], among.ofContact);
  if (count === '0') return nothingFits;
  const time = `${isAfter ? 'first' : 'last'}(${events}).time`;
  const conditions = [`DID ${events}`, ...among.ofContact];
  const turns = await turnsFrom(question, ask, { time, conditions, repeats: start.draft.names, count, label: start.label }, 0);
  const [first] = turns;
  if (!first) return { picture: <p className="muted">There is no other kind of event. Under “Steps”, choose a property.</p> };
  const titleOf = ({ from }: Turn, i: number) => `${i + 1}. ${isAfter ? 'After' : 'Before'} ${from.label}`;
  const path = turns.flatMap(({ followed }) => followed?.value ?? []);
  const [top] = first.ways;
  const lead =
    top?.value === undefined
      ? ''
      : ` The commonest step ${isAfter ? 'after' : 'before'} it is ${top.label}, for ${formatNumber(top.count ?? 0)} of them (${formatShare(shareOf(top, first))}).`;
  return {
    conclusion: count === null ? undefined : `${formatCount(count, 'contact')} did ${start.label} ${inRange(range)}.${lead}`,
    picture: (
      <div className="paths">
        {turns.map((turn, i) => (
          <Ways key={i} turn={turn} title={titleOf(turn, i)} onFollow={(value) => follow([...path.slice(0, i), value])} />
        ))}
      </div>
    ),
    sheet: {
      head: ['Step', 'Event', 'Contacts'],
      texts: 2,
      rows: turns.flatMap((turn, i) => turn.ways.map((way) => [titleOf(turn, i), way.label, way.count])),
    },
  };
}
