import type { Remote } from '../../../api';
import type { Channel } from '../../../mail/channels';
import { Condition } from '../../../mail/Condition';
import { needsNoConsent } from '../../../mail/consent';
import { Card, Checkbox, Loaded, Notice, Plain, Select, visible } from '../../../ui';
import { Answers } from '../../../ui/Answers';
import { answerTo, type Asking, type Question, type Values } from './asking';
import { agreementsOf, type Answer, type Meaning, type Plan } from './plan';

type ByColumn = Extract<Answer, { kind: 'column' }>;

const meanings: { id: Meaning; label: string; description: string }[] = [
  { id: 'yes', label: 'agreed', description: 'It replaces no earlier opt-out.' },
  { id: 'no', label: 'said no', description: 'It withdraws an earlier consent.' },
  { id: 'neither', label: 'was not asked', description: 'It changes nothing.' },
];

/** Asks whether the people of a file have agreed. */
export function Agreed({ plan, onChange, asking }: { plan: Plan; onChange: (plan: Plan) => void; asking: Asking }) {
  const { questions, values, unasked } = asking;
  if (questions.length + unasked.length === 0) return null;
  const answer = ({ store }: Question, given: Answer) => {
    const others = agreementsOf(plan).filter(({ attribute }) => attribute !== store.attribute);
    onChange({ ...plan, agreements: [...others, { ...store, answer: given }] });
  };
  return (
    <Card title="Consent">
      {questions.map((question) => (
        <OneQuestion key={question.store.attribute} {...{ question, plan, values }} onAnswer={(given) => answer(question, given)} />
      ))}
      <Unasked channels={unasked} />
    </Card>
  );
}

/** Says what the channels do whose consent is no stored answer. */
export function Unasked({ channels }: { channels: Channel[] }) {
  return channels.map((channel) => (
    <Notice key={channel.name} tone="warning">
      {needsNoConsent(channel) ? (
        <div>
          The channel “<Plain>{channel.name}</Plain>” needs no consent, so it reaches these people whether they have agreed or not.
        </div>
      ) : (
        <div>
          The channel “<Plain>{channel.name}</Plain>” reaches these people if they meet its own condition:{' '}
          <Condition text={channel.consent} />
        </div>
      )}
    </Notice>
  ));
}

interface QuestionProps {
  question: Question;
  plan: Plan;
  values: Remote<Values>;
  onAnswer: (answer: Answer) => void;
}

function OneQuestion({ question, plan, values, onAnswer }: QuestionProps) {
  const { channels, ownColumn, isRequired } = question;
  const answer = answerTo(question, plan) ?? (isRequired ? undefined : { kind: 'none' });
  const wasAll = answer?.kind === 'formerlyAll';
  const options: { id: Answer['kind']; label: string; description: string }[] = [
    { id: 'all', label: wasAll ? 'All have agreed, as last time' : 'All have agreed', description: 'Whoever has opted out stays out.' },
    { id: 'none', label: 'None, or I do not know', description: 'New contacts are not mailed. Whoever has agreed before stays in.' },
    { id: 'column', label: 'A column says who', description: 'You say what its values mean.' },
  ];
  if (ownColumn !== undefined) {
    options.push({ id: 'stored', label: `Store “${visible(ownColumn)}” as it is`, description: 'A yes also replaces an earlier no.' });
  }
  const topic = channels.length > 0 ? channels.map((name) => `“${visible(name)}”`).join(' and ') : 'mail';
  return (
    <>
      <Answers
        question={`Have these people agreed to ${topic}?`}
        options={options}
        value={answer?.kind}
        onChange={(kind) => onAnswer(kind === 'column' ? { kind, column: ownColumn, meanings: [] } : { kind })}
      />
      {answer?.kind === 'column' && <ColumnAnswer answer={answer} columns={plan.columns} values={values} onAnswer={onAnswer} />}
    </>
  );
}

function ColumnAnswer({
  answer,
  columns,
  values,
  onAnswer,
}: { answer: ByColumn; columns: string[] } & Omit<QuestionProps, 'question' | 'plan'>) {
  const { column } = answer;
  const setMeaning = (value: string, meaning: Meaning) =>
    onAnswer({ ...answer, meanings: [...answer.meanings.filter(([other]) => other !== value), [value, meaning]] });
  const each = (all: string[]) => (
    <>
      <div className="row fields">
        {all.map((value) => (
          <Select
            key={value}
            label={`“${visible(value)}” means`}
            className="data-narrow"
            options={meanings}
            value={answer.meanings.find(([other]) => other === value)?.[1] ?? null}
            onChange={(meaning) => setMeaning(value, meaning)}
          />
        ))}
      </div>
      <p className="muted">An empty cell changes nothing.</p>
    </>
  );
  const any = (
    <Checkbox isSelected={answer.isAnyYes ?? false} onChange={(isAnyYes) => onAnswer({ ...answer, isAnyYes })}>
      Each row with a value has agreed, as with the date of a sign-up
    </Checkbox>
  );
  return (
    <>
      <Select
        label="Column with the answer"
        className="data-narrow"
        options={columns.map((name) => ({ id: name, label: name }))}
        value={column ?? null}
        onChange={(chosen) => onAnswer({ kind: 'column', column: chosen, meanings: [] })}
      />
      {column !== undefined && (
        <Loaded remote={values}>
          {(found) => {
            const all = found.get(column);
            return all === null || answer.isAnyYes ? any : all && each(all);
          }}
        </Loaded>
      )}
    </>
  );
}
