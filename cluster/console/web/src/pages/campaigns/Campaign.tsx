import { useState } from 'react';
import { useAccess, useZone } from '../../api';
import { Card, LinkButton, Loaded, Notice, Page, formatTime, href } from '../../ui';
import { DaysField, useDays } from './days';
import { Lift } from './Lift';
import { Links } from './Links';
import { Planned } from './Planned';
import { DownloadRecipients } from './Recipients';
import { reportStatement, useCampaigns } from './report';
import { Results } from './Results';
import type { Assignment } from './roles';
import { Versions } from './Versions';

/** A page that is opened just after a send follows it. */
const freshMs = 3_600_000;
const freshEveryMs = 3000;

export function CampaignPage({ assignment, name }: { assignment: Assignment; name: string }) {
  const [days, zone, mayPlan] = [useDays(), useZone(), useAccess().can('ingest')];
  const [everyMs, setEveryMs] = useState<number>();
  const campaigns = useCampaigns(assignment, days, [name], everyMs);
  const campaign = campaigns.data?.[0];
  if (campaign && !everyMs && Math.abs(Date.now() - Date.parse(campaign.began)) < freshMs) setEveryMs(freshEveryMs);
  const mailing = { assignment, name, days };
  const when = campaign && `${campaign.numbers.sent ? 'First sent' : 'Due'} ${formatTime(campaign.began, zone).slice(0, 16)} (${zone})`;
  const actions = campaign && (
    <div className="row fields">
      {!campaign.isScheduled && <DaysField />}
      {mayPlan && campaign.planned !== undefined && <LinkButton href={href(['campaigns', 'new'], { copy: name })}>Duplicate</LinkButton>}
    </div>
  );
  return (
    <Page
      title={name || '(no name)'}
      description={campaign?.paused ? 'Paused' : when}
      parent={{ label: 'Campaigns', href: href(['campaigns']) }}
      actions={actions}
    >
      <Loaded remote={campaigns}>
        {() =>
          campaign ? (
            <>
              {campaign.planned !== undefined && <Planned {...{ assignment, campaign, everyMs }} />}
              <Versions {...{ assignment, name, days, everyMs }} />
              {campaign.numbers.sent && (
                <Card title="Results" statement={reportStatement(assignment, days, [name])}>
                  <Results mailing={mailing} numbers={campaign.numbers} />
                  <DownloadRecipients mailing={mailing} />
                </Card>
              )}
              {!campaign.isScheduled && <Lift mailing={mailing} everyMs={everyMs} />}
              {campaign.numbers.sent && <Links mailing={mailing} />}
            </>
          ) : (
            <Notice>No mail of a campaign of this name is planned or recorded.</Notice>
          )
        }
      </Loaded>
    </Page>
  );
}
