// What the mails of a trigger or a flow have brought, counted as a campaign's.
import { useState } from 'react';
import { quoteName, records, useAccess, useAction, useClient, useQuery, useRefresh, useRemote } from '../../api';
import { Button, Card, Empty, ErrorNote, Loaded, Plain } from '../../ui';
import '../campaigns/campaigns.css';
import type { Draw } from '../campaigns/comparison';
import { DaysField, useDays } from '../campaigns/days';
import { Lift } from '../campaigns/Lift';
import { reactionsOf, triggerStatement, type Mailing } from '../campaigns/report';
import { Results } from '../campaigns/Results';
import { useAssignment, usualRecord, type Assignment } from '../campaigns/roles';
import { recordDeclaration } from './draft';
import { units } from './guards';
import { drawOf, mailingOf, resultsEveryMs as everyMs } from './results';
import type { Definition } from './stored';
import { Versions } from './Versions';

/** Or the page would say that no mail is recorded long after it has counted some as delivered. */
const untilFirstMailMs = 3000;

/** `steps` are one trigger, or all of a flow. */
export function Report({ name, steps }: { name: string; steps: Definition[] }) {
  const [remote, days] = [useAssignment(), useDays()];
  const [first] = steps;
  if (!first) return null;
  const content = (assignment: Assignment) => {
    const mailing = mailingOf(name, steps, assignment, days);
    if (!mailing) return steps.length === 1 && <Unrecorded definition={first} assignment={assignment} />;
    return <Recorded first={first} mailing={mailing} isFlow={steps.length > 1} />;
  };
  return <Loaded remote={remote}>{content}</Loaded>;
}

function Recorded({ first, mailing, isFlow }: { first: Definition; mailing: Mailing; isFlow: boolean }) {
  const [hadMails, setHadMails] = useState(false);
  const report = useQuery(triggerStatement(mailing), { everyMs: hadMails ? everyMs : untilFirstMailMs });
  const draw = useRemote(JSON.stringify(first), (client, signal) => drawOf(client, first, signal));
  const { assignment, name } = mailing;
  const needsName = reactionsOf(assignment).some((of) => assignment.roles[of].some(({ campaign }) => campaign !== ''));
  const hasMails = report.data !== undefined && records(report.data)[0]?.mails !== '0';
  if (hasMails && !hadMails) setHadMails(true);
  const advice = isFlow
    ? 'under the name of the step. So give each mail that name there'
    : `for the campaign “${name}”. So give the mail that name there`;
  return (
    <>
      <Card title={isFlow ? 'Results of all steps' : 'Results'} aside={hasMails && <DaysField />} statement={report.data?.statement}>
        <Loaded remote={report}>
          {(answer) =>
            hasMails ? <Results mailing={mailing} numbers={records(answer)[0] ?? {}} /> : <p className="muted">No mail is recorded yet.</p>
          }
        </Loaded>
        {needsName && (
          <p className="muted small">
            <Plain>{`Opens, clicks and unsubscribes count if your mail tool reports them ${advice}.`}</Plain>
          </p>
        )}
      </Card>
      {!isFlow && <Versions definition={first} mailing={mailing} />}
      <Loaded remote={draw}>{(found) => (found || hasMails) && <Verdict mailing={mailing} draw={found ?? undefined} />}</Loaded>
    </>
  );
}

function Verdict({ mailing, draw }: { mailing: Mailing; draw: Draw | undefined }) {
  const [now] = useState(Date.now);
  // From a common start the days must reach beyond today, also while the page stays open.
  const days = draw?.startOfMembers ? Math.max(0, Math.ceil((now - Date.parse(draw.since)) / units.d.ms)) + mailing.days : mailing.days;
  return <Lift mailing={{ ...mailing, days }} draw={draw} everyMs={everyMs} />;
}

function Unrecorded({ definition: { name, on, options }, assignment }: { definition: Definition; assignment: Assignment }) {
  const [client, refresh, mayRecord] = [useClient(), useRefresh(), useAccess().can('define', 'export', 'ingest')];
  const record = useAction(async () => {
    const declaration = recordDeclaration({ record: options.record ?? usualRecord }, assignment.schema);
    if (declaration) await client.query(declaration);
    if (!options.record) await client.query(`ALTER TRIGGER ${quoteName(name)} SET (record = ${usualRecord})`);
    refresh();
  });
  if (on.kind === 'segment' && on.direction === 'both') return null;
  return (
    <Card title="Results">
      <Empty title="Its messages are not recorded under its name">
        <p>With an event for each message, you see here who opened, clicked and bought.</p>
        {mayRecord && (
          <Button isPending={record.pending} onPress={() => record.run()}>
            Record them from now on
          </Button>
        )}
      </Empty>
      {record.error && <ErrorNote error={record.error} />}
    </Card>
  );
}
