// The frame of every insight: its form, and under it the conclusion and the picture.
import { useCallback, useContext, useRef, useState, type ReactNode } from 'react';
import { useRemote, type Answer } from '../../api';
import { Button, Card, ContactsLink, Empty, LinkButton, Loaded, MenuButton, Notice, download, formatNumber, visible } from '../../ui';
import { csvOf, type Sheet } from '../../ui/csv';
import { MovingDaysContext, type MovingDays } from '../../ui/movingDays';
import { cautionsOf, type Measured } from './cautions';
import { PinnedContext, useParams } from './form';
import { GoneContext, GoneNotice } from './Gone';
import { choiceInWords } from './references';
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

/** Stands for an insight that the base has no events for. A saved one says which event it needs. */
export function Impossible({ children }: { children: ReactNode }) {
  const pin = useContext(PinnedContext);
  const { params, isSaved } = useParams();
  const needed = isSaved ? ['event', 'step1'].filter((key) => params.get(key)).map((key) => choiceInWords(params, key)) : [];
  return (
    <Card title={pin?.name}>
      {needed.length > 0 && <GoneNotice all={needed} />}
      {children}
    </Card>
  );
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
  const { title, children, draw, measured, moving, instead, filters, note } = props;
  const [gone, setGone] = useState<string[]>([]);
  const reportGone = useCallback((words: string) => {
    setGone((all) => [...all, words]);
    return () => setGone((all) => all.toSpliced(all.indexOf(words), 1));
  }, []);
  const isWhole = gone.length === 0;
  const question = isWhole ? props.question : undefined;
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
      <GoneContext value={reportGone}>
        {/* A tile has its fields too, since they know what is gone. */}
        {pin ? (
          <div hidden>{children}</div>
        ) : (
          <Card>
            <form ref={form} className="insight-form" onSubmit={(event) => event.preventDefault()}>
              {children}
            </form>
          </Card>
        )}
      </GoneContext>
      <Card
        title={pin?.name ?? (isWhole ? title : 'Something is missing')}
        className="insight"
        aside={actions}
        statement={drawn.data?.statements}
      >
        {isWhole && pin && pin.name !== title && <p className="muted">{visible(title)}</p>}
        {isWhole && !isFinished && (
          <Notice tone="warning">A condition is unfinished, and these numbers are without it. Finish or remove it.</Notice>
        )}
        {!isWhole && <GoneNotice all={gone}>{pin ? 'Open it to choose again.' : 'Choose again above.'}</GoneNotice>}
        {isWhole && question === undefined && instead}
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
        {isWhole && <p className="muted small">{note}</p>}
      </Card>
      {saving && <SaveInsight title={title} choices={new URLSearchParams(saving).toString()} onClose={() => setSaving(undefined)} />}
    </>
  );
}
