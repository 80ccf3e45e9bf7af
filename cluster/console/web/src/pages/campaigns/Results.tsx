import { quoteName, quoteText, textOf, type Row } from '../../api';
import { formatCount } from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { Contacts, HowCounted, money, percent, shareOf } from './numbers';
import { contactsOf, reactionTo, reactionsOf, type Mailing } from './report';
import { anyOf, mailReports, roleTitles } from './roles';

/** What a campaign or a trigger has brought. */
export function Results({ mailing, numbers }: { mailing: Mailing; numbers: Row }) {
  const noun = textOf(numbers.sent) === '1' ? 'contact' : 'contacts';
  const whoGotIt = numbers.mails === undefined ? noun : `${noun}, ${formatCount(textOf(numbers.mails), 'mail')}`;
  return (
    <>
      <dl className="figures">
        {(['sent', ...reactionsOf(mailing.assignment)] as const).map((of) => (
          <div key={of}>
            <dt className="label">{roleTitles[of]}</dt>
            <dd>
              <Contacts {...{ mailing, numbers, of }} />
            </dd>
            <dd className="muted small">{of === 'sent' ? whoGotIt : percent(shareOf({ numbers }, of))}</dd>
          </div>
        ))}
        {numbers.revenue !== undefined && (
          <div>
            <dt className="label">Revenue</dt>
            <dd>{money(numbers.revenue)}</dd>
            <dd className="muted small">{money(numbers.revenue_per_mail)} per mail</dd>
          </div>
        )}
      </dl>
      <FollowUp mailing={mailing} />
      <HowCounted {...mailing} />
    </>
  );
}

const followUps = [
  { label: 'Did not open', from: 'sent', without: 'opened' },
  { label: 'Opened, but did not click', from: 'opened', without: 'clicked' },
  { label: 'Clicked, but did not buy', from: 'clicked', without: 'bought' },
] as const;

const troubles = { bounced: 'Bounced', complained: 'Marked it as spam' };

/** The contacts to whom a second mail usually goes, and those for whom a provider has reported trouble. */
function FollowUp({ mailing }: { mailing: Mailing }) {
  const contacts = contactsOf(mailing);
  const groups = followUps.filter(({ from, without }) => contacts[from] && contacts[without]);
  const reports = mailReports(mailing.assignment.schema);
  const names = (mailing.steps ?? [mailing.name]).map(quoteText).join(', ');
  const reported = (kind: string) =>
    anyOf(reports.map((event) => `DID ${quoteName(event)}[kind = ${quoteText(kind)} AND campaign IN (${names})]`));
  if (groups.length + reports.length === 0) return null;
  return (
    <div className="row campaign-follow-up">
      <span className="label">Follow up</span>
      {groups.map(({ label, from, without }) => (
        <ContactsLink
          key={label}
          condition={`${contacts[from]} AND NOT ${reactionTo(mailing, without)}`}
          title={`${label}: ${mailing.name}`}
        >
          {label}
        </ContactsLink>
      ))}
      {reports.length > 0 &&
        Object.entries(troubles).map(([kind, label]) => (
          <ContactsLink key={kind} condition={reported(kind)} title={`${label}: ${mailing.name}`}>
            {label}
          </ContactsLink>
        ))}
    </div>
  );
}
