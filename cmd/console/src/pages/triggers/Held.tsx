// The messages of a trigger that wait or were held back.
import { quoteName, records, textOf, useQuery, useRemote, useSchema, useZone, type Remote, type Row } from '../../api';
import { reasonWords } from '../../mail/guards';
import { totalOf, type Definition, type Stored, type Tally } from '../../mail/triggers';
import { Badge, Loaded, formatCount, formatNumber, type TableColumn } from '../../ui';
import { everyMs, List, stepColumns, time } from './Messages';
import { dueOf, loadOutlooks, type Outlook } from './outlook';

/** The conditions take more to evaluate than the lists to read. */
const outlookEveryMs = 10_000;

export function Held({ trigger: { definition, waitingFor, heldBack, heldBackBy } }: { trigger: Stored }) {
  const waiting = totalOf(waitingFor);
  const held = useQuery(waiting || heldBack ? `SHOW HELD OF TRIGGER ${quoteName(definition.name)}` : null, { everyMs });
  return (
    <Loaded remote={held}>
      {(answer) => {
        const inState = (state: string, tally: Tally) => ({
          definition,
          tally,
          statement: answer.statement,
          rows: records(answer).filter((row) => row.state === state && tally.some(([why]) => why === row.reason)),
        });
        return (
          <>
            {waiting > 0 && <Waiting {...inState('waiting', waitingFor)} />}
            {Boolean(heldBack) && <HeldBack {...inState('held back', heldBackBy)} />}
          </>
        );
      }}
    </Loaded>
  );
}

interface Props {
  definition: Definition;
  tally: Tally;
  statement: string;
  rows: Row[];
}

const keysOf = (messages: Row[]) => messages.map(({ key }) => textOf(key));

function Waiting({ definition, ...list }: Props) {
  const { on, options, steps } = definition;
  const [zone, schema] = [useZone(), useSchema().data];
  const { rows, tally } = list;
  const isChecked = on.kind === 'event' && on.where !== '' && steps.length === 0;
  const due = isChecked && schema ? dueOf(on, schema) : undefined;
  const outlooks = useRemote(
    due && rows.length > 0 ? JSON.stringify([on, keysOf(rows)]) : null,
    async (client, signal) => (on.kind === 'event' && due ? loadOutlooks(client, on, due, rows, signal) : new Map<string, Outlook>()),
    { everyMs: outlookEveryMs },
  );
  const isLimited = ['once', 'every', 'cap', 'expires', 'channel', 'holdout'].some((guard) => guard in options);
  const badges = {
    meets: <Badge tone="good">{isLimited ? 'Meets the conditions' : 'Would go out'}</Badge>,
    fails: <Badge>Would not go out</Badge>,
    unknown: <Badge tone="warning">Not known</Badge>,
  };
  const outlook: TableColumn<Row> = {
    title: 'As things stand',
    cell: ({ key }) => {
      const found = outlooks.data?.get(textOf(key));
      return found ? badges[found] : '…';
    },
  };
  const columns: TableColumn<Row>[] = [
    { title: 'Why', cell: (row) => reasonWords(textOf(row.reason)) },
    ...stepColumns(definition),
    time(`Until (${zone})`, 'until'),
    ...(due && !outlooks.error ? [outlook] : []),
  ];
  const lead = due ? (
    <Forecast outlooks={outlooks} isLimited={isLimited} isPart={rows.length < totalOf(tally)} />
  ) : (
    <p>Which of them would go out cannot be told, because this trigger computes when each is due. Its conditions are checked then.</p>
  );
  return <List title="Waiting" total={totalOf(tally)} columns={columns} lead={isChecked && lead} {...list} />;
}

function Forecast({ outlooks, isLimited, isPart }: { outlooks: Remote<Map<string, Outlook>>; isLimited: boolean; isPart: boolean }) {
  if (outlooks.error) return <p>Which of them would go out cannot be told: {outlooks.error.message}.</p>;
  return (
    <Loaded remote={outlooks}>
      {(found) => {
        const count = (wanted: Outlook) => [...found.values()].filter((outlook) => outlook === wanted).length;
        const unknown = count('unknown');
        return (
          <p>
            As things stand, <strong>{formatNumber(count('meets'))}</strong> of {isPart && 'the next '}
            {formatCount(found.size, 'message')} {isLimited ? 'would meet the conditions' : 'would go out'}.{' '}
            {unknown > 0 && `For ${formatNumber(unknown)} it is not known: the event was deleted, or cannot be told from another. `}
            The conditions are checked again when each is due.
            {isLimited && ' Only then is it known whether consent, a hold-out or a limit holds one back.'}
          </p>
        );
      }}
    </Loaded>
  );
}

function HeldBack({ definition, tally, rows, statement }: Props) {
  const columns = [
    { title: 'Why', cell: (row: Row) => reasonWords(textOf(row.reason)) },
    ...stepColumns(definition),
    time(`When (${useZone()})`, 'held_at'),
  ];
  return <List title="Held back" total={totalOf(tally)} {...{ tally, rows, statement, columns }} />;
}
