import { useState } from 'react';
import { numberOf, quoteText, records, textOf, useAccess, useQuery, useRemote, useZone } from '../../api';
import { Button, Card, Loaded, Notice, Plain, formatCount, formatTime } from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { allOf } from '../triggers/conditions';
import { LackingConsent } from '../triggers/LackingConsent';
import { triggerLink } from '../triggers/stored';
import { testOf, versionName, versions } from './abTest';
import { refusalsOf } from './consent';
import { useKeptTiming } from './kept';
import { CancelDialog, canMove, PauseDialog, TimeDialog } from './Move';
import { partsOf, readStanding, triggerOf } from './replan';
import { contactsOf, useCampaigns, type Campaign } from './report';
import { typeOf, type Assignment } from './roles';
import { atOnce, isSpread, timingWords } from './timing';
import { minuteIn } from './TimingFields';

interface Props {
  assignment: Assignment;
  campaign: Campaign;
  everyMs: number | undefined;
}

/** The plan of a campaign, and what has become of it. */
export function Planned({ assignment, campaign, everyMs }: Props) {
  const { schema } = assignment;
  const { name, planned = '0', isScheduled, waiting, paused, lastDue } = campaign;
  const zone = useZone();
  const own = `campaign = ${quoteText(name)}`;
  const [isPlanned, isHeld] = [`DID planned[${own} AND NOT held]`, `DID planned[${own} AND held]`];
  // The recipients are fixed when the campaign is planned, and some say no afterwards.
  const isWilling = allOf([isPlanned, ...refusalsOf(assignment).map(({ term }) => term)]);
  const hasVia = typeOf(schema, 'planned', 'via') === 'TEXT';
  const isSent = contactsOf({ assignment, name, days: 1 }).sent;
  const isDue = canMove(schema) ? `DID planned[${partsOf([name]).live} AND NOT held AND due <= now()]` : isPlanned;
  const isMissed = isSent ? `${isDue} AND NOT (${isSent})` : 'FALSE';
  const columns = [
    ...Object.entries({ held: isHeld, willing: isWilling, missed: isMissed }).map(([as, is]) => `count(*) FILTER (WHERE ${is}) AS ${as}`),
    `${hasVia ? `max(first(planned[${own}]).via)` : "''"} AS via`,
  ];
  const plan = useQuery(`SELECT ${columns.join(', ')} FROM contacts WHERE DID planned[${own}]`, { everyMs });
  const row = (plan.data && records(plan.data)[0]) ?? {};
  const [held = 0, willing = 0, missed = 0] = [row.held, row.willing, row.missed].map((cell) => numberOf(cell) ?? 0);
  const trigger = triggerOf(textOf(row.via ?? ''));
  const timing = useKeptTiming(schema, testOf(name) ?? name).data;
  const unwilling = Number(planned) - willing;
  const isUnsent = campaign.numbers.sent === undefined;
  const isExported = isUnsent && !trigger;
  const contacts = (count: string | number, condition: string, who: string) => (
    <ContactsLink condition={condition} title={`${who}: ${name}`}>
      {formatCount(count, 'contact')}
    </ContactsLink>
  );
  const actions = plan.data && waiting + paused > 0 && <Actions {...{ assignment, campaign, trigger }} />;
  return (
    <Card title="Plan" aside={actions} statement={plan.data?.statement}>
      {paused > 0 && (
        <Notice tone="warning">
          {isScheduled && waiting === 0
            ? 'This campaign is paused. No mail of it goes out until it is resumed, and then you can choose another time.'
            : `This campaign is paused for ${formatCount(paused, 'contact')}, who get nothing until it is resumed.`}
        </Notice>
      )}
      <Loaded remote={plan}>
        {() => (
          <>
            <p>
              The mail is for {isExported ? contacts(willing, isWilling, 'To be mailed') : contacts(planned, isPlanned, 'Planned')}
              {held > 0 && <>, and the hold-out has {contacts(held, isHeld, 'Held out')}</>}.{' '}
              {isExported && unwilling > 0 && `That leaves out ${formatCount(unwilling, 'planned contact')} who must not get mail by now. `}
              {trigger ? (
                <>
                  The trigger{' '}
                  <a href={triggerLink(trigger)}>
                    <Plain>{trigger}</Plain>
                  </a>{' '}
                  hands the mails over. Its page shows what waits or was held back.
                </>
              ) : (
                isUnsent && paused === 0 && 'To send it with your mail tool, open the contacts that it is for and export them.'
              )}
            </p>
            {timing && isSpread(timing) && paused === 0 && <p>It goes out {timingWords(timing, zone)}.</p>}
            {waiting > 0 && (!isScheduled || lastDue !== campaign.began) && (
              <p>
                Not due yet: {formatCount(waiting, 'contact')}, the last of them {formatTime(lastDue, zone).slice(0, 16)} ({zone}).
              </p>
            )}
            {!isExported && !isScheduled && missed > 0 && (
              <p>
                Due, but not sent: {contacts(missed, isMissed, 'Not sent')}.{' '}
                {trigger && 'They were skipped, for example by a cap or for lack of consent, or they still wait.'}
              </p>
            )}
          </>
        )}
      </Loaded>
      {trigger && waiting + paused > 0 && <LackingConsent only={trigger} />}
    </Card>
  );
}

/** What can be done about the mails that are still to go out. The versions of a test change together, or they could not be compared. */
function Actions({ assignment, campaign, trigger }: Omit<Props, 'everyMs'> & { trigger: string }) {
  const { schema } = assignment;
  const [access, zone] = [useAccess(), useZone()];
  const [open, setOpen] = useState<'cancel' | 'move' | 'pause' | 'resume'>();
  const test = testOf(campaign.name);
  const names = test === undefined ? [campaign.name] : versions.map((version) => versionName(test, version));
  const mayChange = access.can('erase', 'ingest', 'export') && canMove(schema);
  const key = JSON.stringify([names, campaign.waiting, campaign.paused, campaign.lastDue]);
  const standing = useRemote(mayChange ? key : null, (client, signal) => readStanding(client, names, signal)).data;
  const all = useCampaigns(assignment, 1, test === undefined ? [] : names).data ?? [campaign];
  const total = (of: 'waiting' | 'paused') => all.reduce((sum, one) => sum + one[of], 0);
  const kept = useKeptTiming(schema, test ?? campaign.name);
  const present = kept.data && isSpread(kept.data) ? kept.data : { ...atOnce, kind: 'at' as const, time: minuteIn(campaign.lastDue, zone) };
  const dialog = { assignment, target: { names, trigger }, onClose: () => setOpen(undefined) };
  const isReady = standing !== undefined && kept.data !== undefined;
  return (
    <>
      {isReady && campaign.paused > 0 && <Button onPress={() => setOpen('resume')}>Resume…</Button>}
      {isReady && campaign.waiting > 0 && <Button onPress={() => setOpen('pause')}>Pause…</Button>}
      {isReady && campaign.paused === 0 && <Button onPress={() => setOpen('move')}>Change the time…</Button>}
      {access.can('erase') && <Button onPress={() => setOpen('cancel')}>Cancel the campaign…</Button>}
      {standing && open === 'pause' && <PauseDialog {...dialog} standing={standing} />}
      {standing && (open === 'move' || open === 'resume') && (
        <TimeDialog {...dialog} {...{ standing, present }} kind={open} count={total(open === 'move' ? 'waiting' : 'paused')} />
      )}
      {open === 'cancel' && <CancelDialog {...dialog} count={total('waiting') + total('paused')} />}
    </>
  );
}
