// What can be done to a stored campaign. Each is one statement.
import { useState } from 'react';
import { quoteName, records, textOf, useZone } from '../../api';
import { campaignIs, type Campaign } from '../../mail/campaigns';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { channelNamed, useChannels } from '../../mail/channels';
import { Condition } from '../../mail/Condition';
import { guardSentences } from '../../mail/guards';
import { differences } from '../../mail/options';
import { Loaded, Notice, Plain, formatCount, href, navigate, useNames } from '../../ui';
import { TestRequest } from '../triggers/TestRequest';
import { Outlook, totalOf, useOutlook } from './Outlook';
import { problemsOfTiming } from './timing';
import { TimingFields } from './TimingFields';
import { variantsOf } from './variants';

interface Props {
  campaign: Campaign;
  onClose: () => void;
}

/** In a living base a few contacts come and go while the review is read. */
const tolerancePercent = 1;

const asking = (verb: string, { name }: Campaign) => <Plain>{`${verb} ${name}?`}</Plain>;
const statementOf = (verb: string, { name }: Campaign) => `${verb} CAMPAIGN ${quoteName(name)}`;

function Send({ campaign, onClose }: Props) {
  const [outlook, channels, names, zone] = [useOutlook(campaign.name), useChannels(), useNames(), useZone()];
  const channel = channelNamed(channels.data, campaign.options.channel);
  const recipients = outlook.data ? totalOf(outlook.data, 'recipients') : 0;
  const version = outlook.data && records(outlook.data)[0]?.version;
  const statement = `${statementOf('SEND', campaign)} WITH (if_version = ${textOf(version)}, if_recipients = ${recipients}, tolerance = ${tolerancePercent})`;
  const limits = guardSentences(channel?.options ?? {}, names, zone);
  const isLater =
    campaign.options.at &&
    outlook.data &&
    records(outlook.data).every(({ first_due }) => !first_due || Date.parse(textOf(first_due)) > Date.now());
  const onlyLists = channel?.receiver === '' && !channelNamed(channels.data, campaign.options.fallback)?.receiver;
  const verb = onlyLists ? 'List' : isLater ? 'Schedule for' : 'Send to';
  return (
    <ChangeDialog
      wide
      title={asking('Send', campaign)}
      submitLabel={`${verb} ${formatCount(recipients, 'contact')}`}
      isDisabled={outlook.pending || !channel || recipients === 0}
      change={{ statement, settle: campaignIs(campaign.name, ({ state }) => state !== 'draft') }}
      onClose={onClose}
    >
      <p>
        <Condition text={campaign.audience} />
      </p>
      <Loaded remote={outlook}>{(answer) => <Outlook answer={answer} options={campaign.options} />}</Loaded>
      {onlyLists && (
        <Notice tone="warning">The channel has no receiver, so nothing goes out. The contacts are listed for you to export.</Notice>
      )}
      {limits.length > 0 && (
        <Notice>
          <Plain>{`The channel may send later or fewer. ${limits.join('. ')}.`}</Plain>
        </Notice>
      )}
      <p className="muted">Whoever matches only later gets nothing. Consent is checked again when each mail goes out.</p>
    </ChangeDialog>
  );
}

function Pause({ campaign, onClose }: Props) {
  return (
    <ChangeDialog
      title={asking('Pause', campaign)}
      submitLabel="Pause the campaign"
      change={{ statement: statementOf('PAUSE', campaign), settle: 'repeat' }}
      onClose={onClose}
    >
      <p>All that has not been handed over waits until you resume it. Other campaigns go on.</p>
    </ChangeDialog>
  );
}

function Resume({ campaign, onClose }: Props) {
  const wasPaused = campaign.state === 'paused';
  const settle = wasPaused ? campaignIs(campaign.name, ({ state }) => state !== 'paused') : 'repeat';
  return (
    <ChangeDialog
      title={asking('Resume', campaign)}
      submitLabel="Resume the campaign"
      change={{ statement: statementOf('RESUME', campaign), settle }}
      onClose={onClose}
    >
      <p>Mails that are overdue or have failed go out at once, and the others at their time.</p>
    </ChangeDialog>
  );
}

function Move({ campaign, onClose }: Props) {
  const [seen] = useState(campaign);
  const [options, setOptions] = useState(seen.options);
  const changes = differences(seen.options, options);
  const statement = [statementOf('ALTER', seen), ...changes, `WITH (if_version = ${seen.version})`].join(' ');
  return (
    <ChangeDialog
      title={asking('Move', campaign)}
      submitLabel={options.at || seen.state === 'paused' ? 'Change the time' : 'Send now'}
      isDisabled={changes.length === 0 || problemsOfTiming(options).length > 0}
      change={{ statement, settle: campaignIs(seen.name, (now) => now.version !== seen.version && now.options.at === options.at) }}
      onClose={onClose}
    >
      <TimingFields value={options} onChange={setOptions} />
      <p className="muted">This moves all that has not been handed over. The recipients, the hold-out and a pause stay.</p>
    </ChangeDialog>
  );
}

function Cancel({ campaign, onClose }: Props) {
  return (
    <ChangeDialog
      title={asking('Cancel', campaign)}
      submitLabel="Cancel the campaign"
      cancelLabel="Keep it"
      danger
      change={{ statement: statementOf('CANCEL', campaign), settle: 'repeat' }}
      onClose={onClose}
    >
      <p>What has not been handed over never goes out, even if it is due. This cannot be undone.</p>
    </ChangeDialog>
  );
}

function Delete({ campaign, onClose }: Props) {
  return (
    <ChangeDialog
      title={asking('Delete', campaign)}
      submitLabel="Delete"
      danger
      change={{ statement: `DROP CAMPAIGN IF EXISTS ${quoteName(campaign.name)}`, settle: 'repeat' }}
      onDone={() => navigate(href(['campaigns']))}
      onClose={onClose}
    >
      <p>The draft is deleted for everybody.</p>
    </ChangeDialog>
  );
}

function Test({ campaign, onClose }: Props) {
  return (
    <TestRequest definition={{ name: `campaign ${campaign.name}` }} hasAddress variants={variantsOf(campaign.options)} onClose={onClose} />
  );
}

export const dialogs = { Send, Test, Pause, Resume, Move, Cancel, Delete };
