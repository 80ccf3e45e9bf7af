import { useState } from 'react';
import { quoteName, quoteText, records, textOf, useAccess, useQuery, useZone, type Client } from '../../api';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { Unchecked } from '../../mail/Channels';
import { cancelling, loadEarlier, resuming, useEarlier, type EarlierCampaign } from '../../mail/earlier';
import { StateBadge } from '../../mail/StateBadge';
import { triggerLink } from '../../mail/triggers';
import { Button, Card, ContactsLink, Notice, Plain, formatCount, formatTime, href, navigate } from '../../ui';

const everyMs = 5000;

/** The plan of a campaign that an earlier console has made, if there is one of this name. */
export function EarlierPlan({ name }: { name: string }) {
  const [access, zone] = [useAccess(), useZone()];
  const campaign = useEarlier(everyMs).data?.find((one) => one.name === name);
  // A dialog keeps its campaign, which is gone once all its plans are deleted.
  const [opened, setOpened] = useState<{ Dialog: typeof Cancel; campaign: EarlierCampaign }>();
  const actions = campaign && (
    <>
      <StateBadge state={campaign.state} />
      {campaign.paused > 0 && access.can('ingest', 'export') && (
        <Button onPress={() => setOpened({ Dialog: Resume, campaign })}>Resume…</Button>
      )}
      {campaign.state !== 'done' && access.can('erase') && (
        <Button onPress={() => setOpened({ Dialog: Cancel, campaign })}>Cancel the campaign…</Button>
      )}
    </>
  );
  return (
    <>
      {campaign && (
        <Card title="Plan" aside={actions}>
          <p>
            It was planned for{' '}
            <ContactsLink condition={`DID planned[campaign = ${quoteText(name)} AND NOT held]`} title={`Planned: ${name}`}>
              {formatCount(campaign.recipients, 'contact')}
            </ContactsLink>
            , the last of them due {formatTime(campaign.lastDue, zone).slice(0, 16)} ({zone}).
          </p>
          {campaign.state === 'lost' ? (
            <Notice tone="warning">Its trigger was deleted, or has given up what waited. Cancel it, and make a new campaign.</Notice>
          ) : (
            campaign.trigger && (
              <p className="muted">
                An earlier version of Muster made it, so it cannot be moved, and has the state of its trigger{' '}
                <a href={triggerLink(campaign.trigger)}>
                  <Plain>{campaign.trigger}</Plain>
                </a>
                . Pause it there.
              </p>
            )
          )}
          {campaign.state !== 'done' && <Unchecked only={campaign.trigger} />}
        </Card>
      )}
      {opened && <opened.Dialog campaign={opened.campaign} onClose={() => setOpened(undefined)} />}
    </>
  );
}

interface Props {
  campaign: EarlierCampaign;
  onClose: () => void;
}

function Cancel({ campaign, onClose }: Props) {
  const report = useQuery(`REPORT CAMPAIGN ${quoteName(campaign.name)} WITH (conditions)`);
  const wasSent = textOf(report.data && records(report.data)[0]?.sent_if) || 'FALSE';
  return (
    <ChangeDialog
      title={<Plain>{`Cancel ${campaign.name}?`}</Plain>}
      submitLabel="Cancel the campaign"
      cancelLabel="Keep it"
      danger
      isDisabled={report.pending}
      change={{ statement: cancelling(campaign, wasSent), settle: 'repeat' }}
      onDone={() => navigate(href(['campaigns']))}
      onClose={onClose}
    >
      <p>What has not been handed over is deleted and never goes out, even if it is due.</p>
    </ChangeDialog>
  );
}

function Resume({ campaign, onClose }: Props) {
  const statement = resuming(campaign);
  // The statement writes in batches, so one that has begun is finished.
  const settle = async (client: Client) => {
    const hasBegun = (await loadEarlier(client, false)).some(({ name, paused }) => name === campaign.name && paused < campaign.paused);
    if (hasBegun) await client.query(statement);
    return hasBegun;
  };
  return (
    <ChangeDialog
      title={<Plain>{`Resume ${campaign.name}?`}</Plain>}
      submitLabel="Resume the campaign"
      change={{ statement, settle }}
      onClose={onClose}
    >
      <p>{formatCount(campaign.paused, 'contact')} will get it at the planned time, or at once if that has passed.</p>
    </ChangeDialog>
  );
}
