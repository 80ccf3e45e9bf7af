// What the insights share. Their choices are kept in the link, so that Back, a reload and a colleague get the same picture.
import type { ReactNode } from 'react';
import { quoteName, useRemote, type Answer, type Schema } from '../../api';
import { Card, Empty, Loaded, Select, href, navigate, useRoute, type Option } from '../../ui';
import { Warnings } from '../../ui/Warnings';

export type EventType = Schema['event_types'][number];
export type Attribute = Schema['attributes'][number];
export type Some<T> = readonly [T, ...T[]];

export interface InsightProps {
  events: Some<EventType>;
  /** Those that the caller may use. */
  attributes: Attribute[];
  /** Each with the id that stands behind IN SEGMENT. */
  segments: Option[];
}

export function useParams() {
  const { path, params } = useRoute();
  const set = (name: string, value: string) => navigate(href(['insights', ...path], { ...Object.fromEntries(params), [name]: value }));
  return { params, set };
}

/**
 * Returns the chosen option and its field. The link only picks among the options, so none of its text reaches a statement.
 * If it names none, the choice is the option with the id `usual`, or else the first.
 */
export function useChoice<T extends Some<Option>>(name: string, label: string, options: T, usual?: string): [T[number], ReactNode] {
  const { params, set } = useParams();
  const chosen = options.find(({ id }) => id === params.get(name)) ?? options.find(({ id }) => id === usual) ?? options[0];
  return [chosen, <Select key={name} label={label} options={options} value={chosen.id} onChange={(id) => set(name, id)} />];
}

/** The option that stands for none. No quoted name is written like its id. */
export const nothing: Option = { id: '*', label: 'Nothing' };

function mapSome<T, U>([first, ...rest]: Some<T>, convert: (item: T) => U): Some<U> {
  return [convert(first), ...rest.map(convert)];
}

export const eventOptions = (events: Some<EventType>) =>
  mapSome(events, ({ name, properties }) => ({ id: name, label: name, quoted: quoteName(name), properties }));

/** The first of some things whose name fits the first pattern that any name fits. */
export function named<T extends { name: string }>(things: readonly T[], ...patterns: RegExp[]): T | undefined {
  return patterns.flatMap((pattern) => things.filter(({ name }) => pattern.test(name)))[0];
}

export const purchaseNames = [/^(purchases?|orders?)$/i, /purchase|order|sale|buy|payment|convers/i];

/** Returns the conditions that narrow an insight to a segment: none or one. */
export function useAmong(segments: Option[]): [string[], ReactNode] {
  const [{ id }, field] = useChoice('segment', 'Among', [{ id: '*', label: 'All contacts' }, ...segments]);
  return [id === '*' ? [] : [`IN SEGMENT ${id}`], field];
}

const periods = [
  { id: '7', label: 'Last 7 days', days: 7 },
  { id: '30', label: 'Last 30 days', days: 30 },
  { id: '90', label: 'Last 90 days', days: 90 },
  { id: '365', label: 'Last 365 days', days: 365 },
  { id: 'all', label: 'All time', days: null },
] as const;

/** `window` is empty, or begins with a blank. */
export function usePeriod(usual = '90'): [{ days: number | null; window: string }, ReactNode] {
  const [{ days }, field] = useChoice('period', 'Period', periods, usual);
  return [{ days, window: days === null ? '' : ` WITHIN ${days}d` }, field];
}

/** The attributes or properties that can part contacts or events into a few groups. */
export function splitting<T extends { type: string; personal?: boolean }>(columns: T[]): T[] {
  return columns.filter(({ type, personal }) => (type === 'TEXT' || type === 'BOOL') && !personal);
}

export const inSentence = (label: string) => label.charAt(0).toLowerCase() + label.slice(1);

export const where = (conditions: string[]) => (conditions.length === 0 ? '' : `\nWHERE ${conditions.join(' AND ')}`);
export const among = (conditions: string[]) => (conditions.length === 0 ? '' : `\nAMONG ${conditions.join(' AND ')}`);

/** What a group without a row stands for: none, unless the caller has a minimum and the server says that it left small groups out. */
export function missingValue(answer: Answer): '0' | null {
  return answer.warnings.some(({ message }) => message.includes('left out')) ? null : '0';
}

export function NoEvents() {
  return <Empty title="Nothing fits these choices">Try a longer period, or other events or contacts.</Empty>;
}

interface InsightViewProps {
  title: string;
  fields: ReactNode;
  statements: string[];
  /** Draws the answers. It may depend only on what the statements say, since it is called once for them. */
  draw: (answers: Answer[]) => ReactNode;
  /** Stands in the picture's place while there are no statements. */
  instead?: ReactNode;
  /** How to read the picture. */
  note: ReactNode;
}

export function InsightView({ title, fields, statements, draw, instead, note }: InsightViewProps) {
  const text = statements.join(';\n\n') || null;
  // The picture is made with the choices that were asked for, so an old answer never meets new labels.
  const drawn = useRemote(text, async (client, signal) => {
    const answers = await Promise.all(statements.map((statement) => client.query(statement, { signal })));
    return { picture: draw(answers), warnings: answers.flatMap((answer) => answer.warnings) };
  });
  return (
    <>
      <Card>
        <div className="insight-fields">{fields}</div>
      </Card>
      <Card title={title} statement={text}>
        {text === null && instead}
        <Loaded remote={drawn}>
          {({ picture, warnings }) => (
            <>
              <Warnings warnings={warnings} />
              {picture}
            </>
          )}
        </Loaded>
        <p className="muted small">{note}</p>
      </Card>
    </>
  );
}
