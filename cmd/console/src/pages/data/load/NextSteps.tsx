import { CalendarClock, ChartLine, Contact, Plug, Users, type LucideIcon } from 'lucide-react';
import { useState } from 'react';
import { numberOf, quoteName, useAccess, useRemote } from '../../../api';
import { Button, Card, ContactsLink, Plain, formatCount, href, useNames } from '../../../ui';
import { Confirm } from '../../../ui/Confirm';
import { ListForm } from '../../segments/lists/FromList';
import { Tile } from '../Tile';

/** Where to go after a load of events of a type, or with null of contacts. */
export function NextSteps({ event, file }: { event: string | null; file: File }) {
  const access = useAccess();
  const [isListed, setListed] = useState(false);
  const steps: [boolean, LucideIcon, string, string, string[]][] = [
    [access.can('count'), Users, 'Build a segment', 'Pick contacts by who they are and what they did.', ['segments', 'new']],
    [access.can('count') && event !== null, ChartLine, 'See it over time', 'Trends, funnels and cohorts.', ['insights']],
    [access.can('read'), Contact, 'Look at the contacts', 'Each with attributes and a timeline.', ['contacts']],
    [
      access.can('define', 'ingest', 'read'),
      Plug,
      'Keep it up to date',
      'Connect your shop, site or mail provider.',
      ['data', 'sources', 'new'],
    ],
  ];
  const offered = steps.filter(([isOffered]) => isOffered);
  if (offered.length === 0) return null;
  if (isListed) return <ListForm file={file} />;
  const mayList = event === null && access.can('define', 'read') && /\.(csv|tsv|txt)$/i.test(file.name);
  return (
    <Card title="What next?">
      <div className="data-tiles">
        {offered.map(([, icon, title, text, place]) => (
          <Tile key={title} icon={icon} title={title} text={text} href={href(place)} />
        ))}
      </div>
      {mayList && (
        <div className="data-offer row data-spread">
          <span>As a list, the contacts of this file can be mailed, exported or tagged together.</span>
          <Button onPress={() => setListed(true)}>Keep them as a list…</Button>
        </div>
      )}
      {event !== null && access.can('ingest', 'read', 'export') && <FirstSeen event={event} />}
    </Card>
  );
}

/** A contact that a load creates is new today, however old its events are. */
function FirstSeen({ event }: { event: string }) {
  const name = useNames().event(event);
  const [isAsked, setAsked] = useState(false);
  const first = `first(${quoteName(event)}).time`;
  const older = useRemote(event, async (client, signal) => {
    // An UPDATE has no dry run, so it could not be shown what triggers would send.
    if ((await client.query('SHOW TRIGGERS', { signal })).rows.length > 0) return 0;
    return numberOf((await client.query(`COUNT ${first} < created_at`, { signal })).rows[0]?.[0]);
  });
  if (!older.data) return null;
  const contacts = formatCount(older.data, 'contact');
  return (
    <div className="data-offer row data-spread">
      <span className="data-named">
        <CalendarClock size={18} aria-hidden />
        <span>
          The first “<Plain>{name}</Plain>” of <ContactsLink condition={`${first} < created_at`}>{contacts}</ContactsLink> is older than the
          day on which Muster came to know them, so they look newer than they are.
        </span>
      </span>
      <Button onPress={() => setAsked(true)}>Date them back…</Button>
      {isAsked && (
        <Confirm
          title="Date contacts back"
          statement={`UPDATE contacts SET created_at = ${first} WHERE ${first} < created_at`}
          submitLabel={`Date ${contacts} back`}
          onClose={() => setAsked(false)}
        >
          <p>
            Each then counts as created at the time of their first “<Plain>{name}</Plain>”.
          </p>
        </Confirm>
      )}
    </div>
  );
}
