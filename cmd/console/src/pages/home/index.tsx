import { Plus, Upload } from 'lucide-react';
import { useRemote, useAccess, useSchema, type Schema } from '../../api';
import { ownDoings, unexplained, useRoles } from '../../mail/roles';
import { LinkButton, Loaded, Notice, Page, Select, href, navigate, useRoute } from '../../ui';
import { periodWithData } from './audience';
import './home.css';
import { Deeds, Reach, SomeSegments } from './lists';
import { Mail } from './Mail';
import { Headlines, WeekByWeek } from './Overview';
import { WhatIsIt } from './WhatIsIt';

const lengths = ['7', '30', '90', '365'].map((id) => ({ id, label: `Last ${id} days` }));

export default function HomePage() {
  const access = useAccess();
  const schema = useSchema();
  const asked = useRoute().params.get('days');
  const days = lengths.find(({ id }) => id === asked)?.id ?? '30';
  const actions = (
    <>
      <Select label="Period" hideLabel options={lengths} value={days} onChange={(to) => navigate(href(['home'], { days: to }))} />
      {access.can('ingest') && (
        <LinkButton href={href(['data', 'load'])}>
          <Upload /> Load a file
        </LinkButton>
      )}
      <LinkButton variant="primary" href={href(['segments', 'new'])}>
        <Plus /> New segment
      </LinkButton>
    </>
  );
  return (
    <Page title="Home" actions={actions}>
      {access.can('read') && <Mail days={days} />}
      <Loaded remote={schema}>{(data) => <Audience schema={data} days={Number(days)} />}</Loaded>
    </Page>
  );
}

function Audience({ schema, days }: { schema: Schema; days: number }) {
  const found = useRemote(String(days), (client, signal) => periodWithData(client, schema, days, signal));
  const roles = useRoles();
  if (!roles.data) return <Loaded remote={roles}>{() => null}</Loaded>;
  const open = unexplained(roles.data, schema);
  // Leaving is a contact's own doing, but no sign of life.
  const doings = ownDoings(roles.data).filter(({ event, role }) => role !== 'unsubscribed' && !open.includes(event));
  return (
    <Loaded remote={found}>
      {(period) => (
        <>
          {period.lastDay && <Notice>Nothing has happened since {period.lastDay}, so this page looks back from that day.</Notice>}
          <Headlines {...{ doings, period }} isPartial={open.length > 0} />
          {open.length > 0 && <WhatIsIt events={open} />}
          <div className="with-side">
            <div className="stack">
              {doings.length > 0 && <WeekByWeek {...{ doings, period }} />}
              {schema.event_types.length > 0 ? (
                <Deeds {...{ schema, period }} />
              ) : (
                <Notice>
                  <span>
                    To see who is active, add what your contacts do, such as orders or visits, under <a href={href(['data'])}>Data</a>.
                  </span>
                </Notice>
              )}
            </div>
            <div className="stack">
              <Reach />
              <SomeSegments schema={schema} />
            </div>
          </div>
        </>
      )}
    </Loaded>
  );
}
