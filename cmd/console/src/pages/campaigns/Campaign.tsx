import { useState } from 'react';
import { quoteName, quoteText, textOf, useAccess, useSchema, useZone } from '../../api';
import { isUnderWay, useCampaigns, type Campaign } from '../../mail/campaigns';
import { ConsentQuestion } from '../../mail/Channels';
import { channelNamed, useChannels } from '../../mail/channels';
import { Condition } from '../../mail/Condition';
import { durationWords } from '../../mail/guards';
import { lastErrorOf } from '../../mail/lastError';
import { Report } from '../../mail/Report';
import { propertiesOf } from '../../mail/roles';
import { CampaignState } from '../../mail/StateBadge';
import { unquote } from '../../mail/text';
import { useRising } from '../../mail/useRising';
import { Button, Card, ContactsLink, ErrorNote, Figures, LinkButton, Loaded, Notice, Page, Plain } from '../../ui';
import { formatNumber, formatTime, href, useWording } from '../../ui';
import { dialogs } from './dialogs';
import { Links } from './Links';
import { Outlook, useOutlook } from './Outlook';
import { DownloadRecipients } from './Recipients';
import { timingWords } from './timing';
import { Failed, HeldBack } from './Undelivered';
import { restOf, sharesOf, variantWords } from './variants';

const everyMs = 2000;
/** The results of a campaign that is younger may still lack its last mails. */
const freshMs = 60_000;

/** The page of a stored campaign, or of one that is known only by its events. */
export function CampaignPage({ name }: { name: string }) {
  const campaigns = useCampaigns(everyMs);
  const campaign = campaigns.data?.find((one) => one.name === name);
  return (
    <Page title={name} parent={{ label: 'Campaigns', href: href(['campaigns']) }} actions={campaign && <Actions campaign={campaign} />}>
      {campaigns.error && <ErrorNote error={campaigns.error} />}
      {campaign && (
        <div className="with-side">
          {campaign.state === 'draft' ? <Draft campaign={campaign} /> : <Progress campaign={campaign} />}
          <Definition campaign={campaign} />
        </div>
      )}
      {campaign && <Failed campaign={campaign} />}
      {campaign && <HeldBack campaign={campaign} />}
      {campaigns.data && (!campaign || campaign.row.sent_at) && <Results name={name} campaign={campaign} />}
    </Page>
  );
}

function Actions({ campaign }: { campaign: Campaign }) {
  const access = useAccess();
  const [open, setOpen] = useState<keyof typeof dialogs>();
  const { name, state, options, row } = campaign;
  const maySend = access.can('define', 'export', 'ingest');
  const hasReceiver = Boolean(channelNamed(useChannels().data, options.channel)?.receiver);
  const mayTest = maySend && hasReceiver && (state === 'draft' || isUnderWay(campaign));
  const offer = (dialog: keyof typeof dialogs, label: string) => <Button onPress={() => setOpen(dialog)}>{label}</Button>;
  const Opened = open && dialogs[open];
  if (!access.can('define')) return <CampaignState row={row} />;
  return (
    <>
      <CampaignState row={row} />
      <LinkButton href={href(['campaigns', 'new'], { copy: name })}>Duplicate</LinkButton>
      {mayTest && offer('Test', 'Send a test…')}
      {state === 'draft' && (
        <>
          {offer('Delete', 'Delete…')}
          <LinkButton href={href(['campaigns', 'edit', name])}>Edit</LinkButton>
          {maySend && (
            <Button variant="primary" isDisabled={!options.channel} onPress={() => setOpen('Send')}>
              Review and send…
            </Button>
          )}
        </>
      )}
      {maySend && state !== 'cancelled' && (state === 'paused' || Number(row.failed) > 0) && offer('Resume', 'Resume…')}
      {isUnderWay(campaign) && (
        <>
          {state !== 'paused' && offer('Pause', 'Pause…')}
          {maySend && offer('Move', 'Change the time…')}
          {offer('Cancel', 'Cancel the campaign…')}
        </>
      )}
      {Opened && <Opened campaign={campaign} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function Draft({ campaign: { name, version, options } }: { campaign: Campaign }) {
  return (
    <Card title="If it were sent now">
      <ConsentQuestion />
      {options.channel ? (
        <DraftOutlook key={version} name={name} options={options} />
      ) : (
        <p>This draft cannot be sent yet. Edit it, and choose its channel.</p>
      )}
    </Card>
  );
}

function DraftOutlook({ name, options }: Pick<Campaign, 'name' | 'options'>) {
  return <Loaded remote={useOutlook(name)}>{(answer) => <Outlook answer={answer} options={options} />}</Loaded>;
}

const counters = {
  recipients: 'Recipients',
  held_out: 'Held out',
  waiting: 'Waiting',
  sent: 'Handed over',
  held_back: 'Held back',
  failed: 'Failed',
};

function Progress({ campaign: { name, state, options, row } }: { campaign: Campaign }) {
  const [zone, mayDefine] = [useZone(), useAccess().can('define')];
  const shown = { ...counters, ...(options.fallback && { fallback_sent: 'Fall-back' }) };
  const dues = new Set([row.first_due, row.last_due].map((due) => formatTime(textOf(due), zone).slice(0, 16)));
  // A plan from an earlier release has no duplicates, and lacks their property.
  const hasDuplicates = propertiesOf(useSchema().data, 'campaign_plan').some((property) => property.name === 'duplicate');
  const planned = (test: string) =>
    `DID campaign_plan[campaign = ${quoteText(name)} AND ${test}${hasDuplicates ? ' AND duplicate IS NULL' : ''}]`;
  const shares = sharesOf(options);
  const [error, word] = [lastErrorOf(row), useWording()];
  return (
    <Card title="Delivery" statement={`SHOW CAMPAIGN ${quoteName(name)}`}>
      <Figures figures={Object.entries(shown).map(([column, label]) => ({ label, value: formatNumber(textOf(row[column])) || '–' }))} />
      {state === 'cancelled' && <p>It was cancelled, so nothing more goes out.</p>}
      {row.first_due && state !== 'cancelled' && (
        <p>
          {state === 'done' ? 'It was due' : 'Due'} {[...dues].join(' to ')} ({zone}).
        </p>
      )}
      {error && <Notice tone="warning">Last problem: {word(error).message}</Notice>}
      {row.sent_at && (
        <div className="row campaign-follow-up">
          <span className="label">See or export</span>
          {[options.channel, options.fallback].map(
            (channel) =>
              channel && (
                <ContactsLink
                  key={channel}
                  title={`Recipients: ${name}`}
                  condition={`${planned(`NOT held AND channel = ${quoteText(unquote(channel))}`)} AND REACHABLE BY ${channel}`}
                >
                  <Plain>{`Recipients whom ${unquote(channel)} still reaches`}</Plain>
                </ContactsLink>
              ),
          )}
          {Number(row.held_back) + Number(row.failed) > 0 && !isUnderWay({ state }) && (
            <ContactsLink
              title={`Got nothing: ${name}`}
              condition={`${planned('NOT held')} AND DID NOT ${options.record ?? 'sent'}[campaign = ${quoteText(name)}]`}
            >
              Recipients who got nothing
            </ContactsLink>
          )}
          {options.holdout && (
            <ContactsLink title={`Held out: ${name}`} condition={planned('held')}>
              The hold-out
            </ContactsLink>
          )}
        </div>
      )}
      {restOf(options) > 0 && mayDefine && (
        <div className="row">
          {shares
            .map((share) => unquote(share.name))
            .map((winner) => (
              <LinkButton key={winner} href={href(['campaigns', 'new'], { copy: name, winner })}>
                <Plain>{`Send ${winner} to the rest…`}</Plain>
              </LinkButton>
            ))}
        </div>
      )}
    </Card>
  );
}

function Definition({ campaign: { audience, options } }: { campaign: Campaign }) {
  const { holdout, channel = '…', fallback, fallback_after: after } = options;
  const lines = [
    variantWords(options),
    holdout && `Holds out ${holdout} %`,
    timingWords(options, useZone()),
    `By ${unquote(channel)}${fallback ? `, or else by ${unquote(fallback)}` : ''}${after ? `, also after ${durationWords(after)} without an open` : ''}`,
  ];
  return (
    <Card title="What it does">
      <ol className="trigger-steps">
        <li>
          <Condition text={audience} />
        </li>
        {lines.map(
          (line) =>
            line && (
              <li key={line}>
                <Plain>{line}</Plain>
              </li>
            ),
        )}
      </ol>
    </Card>
  );
}

function Results({ name, campaign }: { name: string; campaign: Campaign | undefined }) {
  const { options = {}, row = {} } = campaign ?? {};
  const isSending = useRising(
    Number(row.sent ?? 0) + Number(row.fallback_sent ?? 0),
    Date.now() - Date.parse(textOf(row.sent_at)) < freshMs,
  );
  const splits = [
    ...(options.variant || options.split ? [{ id: 'VARIANT', label: 'Variant' }] : []),
    ...(options.fallback ? [{ id: 'CHANNEL', label: 'Channel' }] : []),
  ];
  return (
    <Report subject={`CAMPAIGN ${quoteName(name)}`} {...{ splits, isSending }}>
      {(results) => (
        <>
          <Links name={name} sent={textOf(results.sent_if)} />
          <DownloadRecipients row={results} />
        </>
      )}
    </Report>
  );
}
