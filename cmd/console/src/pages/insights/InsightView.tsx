// The frame of every insight: its form, and under it the conclusion and the picture.
import { useContext, useRef, useState, type ReactNode } from 'react';
import { useRemote, type Answer } from '../../api';
import { Button, Card, ContactsLink, Empty, LinkButton, Loaded, MenuButton, Notice, download, formatNumber, visible } from '../../ui';
import { csvOf, type Sheet } from '../../ui/csv';
import { MovingDaysContext, type MovingDays } from '../../ui/movingDays';
import { cautionsOf, type Measured } from './cautions';
import { PinnedContext } from './form';
import { SaveInsight } from './SaveInsight';
import type { Ask } from './statement';

export interface Drawn {
  /** What the numbers say, in a sentence or two. */
  conclusion?: string;
  picture: ReactNode;
  /** The numbers, for the download. */
  sheet?: Sheet;
}

export const nothingFits: Drawn = {
  picture: <Empty title="Nothing fits these choices">Try a longer period, or other events or contacts.</Empty>,
};

/** A number of contacts that leads to them. Null is one that the caller's minimum hides. */
export function Contacts({ count, condition, title }: { count: string | number | null; condition: string; title: string }) {
  if (count === null) return '–';
  return Number(count) === 0 ? '0' : <ContactsLink {...{ condition, title }}>{formatNumber(count)}</ContactsLink>;
}

interface InsightViewProps<Question> {
  title: string;
  /** The lines of the form. */
  children: ReactNode;
  /** All that the picture depends on, as plain data. Undefined while something is missing. */
  question: Question | undefined;
  draw: (question: Question, ask: Ask) => Promise<Drawn>;
  /** The values that the picture adds up or averages. */
  measured?: Measured;
  /** The period, if it moves with the calendar. */
  moving?: MovingDays;
  /** Stands in the picture's place while there is no question. */
  instead: ReactNode;
  /** The parts of the form that have rows. */
  filters: { unfinished: number[] }[];
  /** How to read the picture. */
  note: ReactNode;
}

/** The rows as they are edited are no part of a question: their finished conditions are. */
const keyOf = (question: unknown) =>
  JSON.stringify(question, (name, value: unknown) => (name === 'where' || name === 'unfinished' ? undefined : value));

export function InsightView<Question>(props: InsightViewProps<Question>) {
  const { title, children, question, draw, measured, moving, instead, filters, note } = props;
  const pin = useContext(PinnedContext);
  const form = useRef<HTMLFormElement>(null);
  const [saving, setSaving] = useState<[string, string][]>();
  // The picture is made with the choices that were asked for, so an old answer never meets new labels.
  const drawn = useRemote(question === undefined ? null : keyOf(question), async (client, signal) => {
    const answers: Answer[] = [];
    const ask = async (statement: string) => {
      const answer = await client.query(statement, { signal });
      answers.push(answer);
      return answer;
    };
    const [result, cautions] = await Promise.all([
      question === undefined ? nothingFits : draw(question, ask),
      measured ? cautionsOf(measured, ask) : [],
    ]);
    return { ...result, cautions, statements: answers.map(({ statement }) => statement).join(';\n\n') };
  });
  const isFinished = filters.every(({ unfinished }) => unfinished.length === 0);
  const sheet = isFinished && !drawn.pending ? drawn.data?.sheet : undefined;
  const downloadAs = (decimalComma: boolean) => () => {
    if (sheet)
      download(new Blob([csvOf(sheet, decimalComma)], { type: 'text/csv' }), `${title.replace(/[^\p{L}\p{N}]+/gu, ' ').trim()}.csv`);
  };
  const save = () => form.current && setSaving([...new FormData(form.current)] as [string, string][]);
  const actions = (
    <>
      <MenuButton
        label="Download"
        isDisabled={!sheet}
        items={[
          { label: 'CSV', description: 'Numbers as 1234.50', onAction: downloadAs(false) },
          { label: 'CSV with decimal commas', description: 'Numbers as 1234,50', onAction: downloadAs(true) },
        ]}
      />
      {pin ? (
        <LinkButton href={pin.link}>Open</LinkButton>
      ) : (
        <Button variant="primary" isDisabled={!isFinished || question === undefined} onPress={save}>
          Save
        </Button>
      )}
    </>
  );
  return (
    <>
      {!pin && (
        <Card>
          <form ref={form} className="insight-form" onSubmit={(event) => event.preventDefault()}>
            {children}
          </form>
        </Card>
      )}
      <Card title={pin?.name ?? title} className="insight" aside={actions} statement={drawn.data?.statements}>
        {pin && pin.name !== title && <p className="muted">{visible(title)}</p>}
        {!isFinished && <Notice tone="warning">A condition is unfinished, and these numbers are without it. Finish or remove it.</Notice>}
        {question === undefined && instead}
        <Loaded remote={drawn}>
          {({ conclusion, picture, cautions }) => (
            <MovingDaysContext value={moving}>
              {cautions.map((caution) => (
                <Notice key={caution} tone="warning">
                  {visible(caution)}
                </Notice>
              ))}
              {conclusion && <p className="conclusion">{visible(conclusion)}</p>}
              {picture}
            </MovingDaysContext>
          )}
        </Loaded>
        <p className="muted small">{note}</p>
      </Card>
      {saving && <SaveInsight title={title} choices={new URLSearchParams(saving).toString()} onClose={() => setSaving(undefined)} />}
    </>
  );
}
