// The two versions of a trigger's A/B test side by side.
import { quoteText, records, useRemote, type Row } from '../../api';
import { Card, Loaded, Table, type TableColumn } from '../../ui';
import { standing } from '../campaigns/abTest';
import { Contacts, money, percent, shareOf } from '../campaigns/numbers';
import { eventsIn, reactionsOf, triggerStatement, withAmounts, type Mailing, type Reaction } from '../campaigns/report';
import { didAny, roleTitles } from '../campaigns/roles';
import { resultsEveryMs } from './results';
import { randomTerm, splitIn } from './split';
import type { Definition } from './stored';

type Line = 'sent' | Reaction | 'revenue';

export function Versions({ definition, mailing }: { definition: Definition; mailing: Mailing }) {
  const split = splitIn(definition.fields);
  return split && 'since' in split && <Compared since={split.since} mailing={mailing} />;
}

function Compared({ since, mailing }: { since: string; mailing: Mailing }) {
  const { assignment } = mailing;
  // An open does not tell which of a contact's mails it is of.
  const isFresh = `NOT ${didAny(eventsIn(mailing, assignment.roles.sent), `BEFORE ${quoteText(since)}`)}`;
  const versionOf = (version: string, term: string): Mailing => ({
    ...mailing,
    name: `${mailing.name}, version ${version}`,
    among: `${term} AND ${isFresh}`,
  });
  const [a, b] = [versionOf('A', randomTerm(since)), versionOf('B', `NOT (${randomTerm(since)})`)];
  const statements = [a, b].map(triggerStatement);
  const remote = useRemote(
    JSON.stringify(statements),
    (client, signal) => Promise.all(statements.map(async (statement) => records(await client.query(statement, { signal }))[0] ?? {})),
    { everyMs: resultsEveryMs },
  );
  const lines: Line[] = ['sent', ...reactionsOf(assignment)];
  if (withAmounts(assignment.roles.bought).length > 0) lines.push('revenue');
  const column = (title: string, version: Mailing, numbers: Row): TableColumn<Line> => ({
    title,
    numeric: true,
    cell: (of) => (
      <>
        {of === 'revenue' ? money(numbers.revenue_per_mail) : <Contacts mailing={version} {...{ numbers, of }} />}
        {of !== 'sent' && (
          <p className="muted small">{of === 'revenue' ? `${money(numbers.revenue)} in all` : percent(shareOf({ numbers }, of))}</p>
        )}
      </>
    ),
  });
  const content = ([ofA = {}, ofB = {}]: Row[]) => {
    const score = (numbers: Row, of: Reaction) => ({ sent: Number(numbers.sent), reached: Number(numbers[of]) });
    const verdictOn = (of: Line) => {
      if (of === 'sent' || of === 'unsubscribed') return '';
      return of === 'revenue' ? 'Not tested against chance' : standing(score(ofA, of), score(ofB, of), true);
    };
    const columns: TableColumn<Line>[] = [
      { title: 'Result', cell: (of) => (of === 'revenue' ? 'Revenue per mail' : roleTitles[of]) },
      column('Version A', a, ofA),
      column('Version B', b, ofB),
      { title: 'Verdict', cell: verdictOn },
    ];
    return <Table label="Versions" columns={columns} rows={lines} />;
  };
  return (
    <Card title="A/B test" statement={statements.join(';\n\n')}>
      <Loaded remote={remote}>{content}</Loaded>
      <p className="muted small">
        Contacts who had a mail of this trigger before the test are left out. To end the test, edit the trigger and send one version.
      </p>
    </Card>
  );
}
