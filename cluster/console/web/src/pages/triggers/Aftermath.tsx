// A step cannot change a contact. This leads to those who are through a flow, where all of them can be changed at once.
import { useState } from 'react';
import { textOf, useAccess, useQuery } from '../../api';
import { Button, ContactsLink, Dialog, Loaded, Notice, Plain, Select, formatCount, useNames } from '../../ui';
import { eventsIn } from '../campaigns/report';
import { didAny, firstTime, selector, useAssignment, type Assignment } from '../campaigns/roles';
import { isRecorded, mailingOf } from './results';
import type { Definition } from './stored';

interface Props {
  name: string;
  steps: Definition[];
}

const waits = [1, 3, 7, 14, 30].map((days) => ({ id: `${days}d`, label: formatCount(days, 'day') }));

export function Aftermath(props: Props) {
  const [isOpen, setOpen] = useState(false);
  const assignment = useAssignment();
  if (!useAccess().can('count', 'read', 'ingest')) return null;
  return (
    <>
      <Button onPress={() => setOpen(true)}>Tag or unsubscribe…</Button>
      {isOpen && (
        <Dialog title="Tag or unsubscribe at the end" onClose={() => setOpen(false)}>
          <Loaded remote={assignment}>{(loaded) => <Groups {...props} assignment={loaded} />}</Loaded>
          <div className="row end">
            <Button onPress={() => setOpen(false)}>Close</Button>
          </div>
        </Dialog>
      )}
    </>
  );
}

function Groups({ name, steps, assignment }: Props & { assignment: Assignment }) {
  const names = useNames();
  const [wait, setWait] = useState('7d');
  const [mailing, last] = [mailingOf(name, steps, assignment, 0), steps.at(-1)];
  if (!mailing || !last || !isRecorded(last, assignment)) {
    return <Notice tone="warning">The last step does not record its messages, so it is not known who got them. Edit it first.</Notice>;
  }
  const { schema, roles } = mailing.assignment;
  const mails = eventsIn(mailing, roles.sent);
  const gotLast = didAny(eventsIn({ ...mailing, steps: [last.name] }, roles.sent));
  // A reaction to any other mail is a sign of life too.
  const signs = [...roles.opened, ...roles.clicked, ...roles.bought];
  const silent = [
    gotLast,
    `NOT (${didAny(mails, `WITHIN ${wait}`)})`,
    ...signs.map((role) => `DID NOT ${selector(schema, role)} SINCE ${firstTime(mails)}`),
  ].join(' AND ');
  const signWords = [...new Set(signs.map(({ event }) => `“${names.event(event)}”`))].join(', ');
  return (
    <div className="stack">
      <p>
        A step only sends. To tag or unsubscribe contacts, open a group below and choose “All members”. Save it as a segment to repeat that
        for those who come later.
      </p>
      <Group label="Got the last message" name={name} condition={gotLast} />
      {signs.length > 0 && (
        <>
          <Group label="Got it and stayed silent" name={name} condition={silent} />
          <Select label="Time to react" options={waits} value={wait} onChange={setWait} />
          <p className="muted small">
            <Plain>{`Silent is who has had that time, and no reaction since the first message. It goes by ${signWords}.`}</Plain>
          </p>
        </>
      )}
    </div>
  );
}

function Group({ label, name, condition }: { label: string; name: string; condition: string }) {
  return (
    <Loaded remote={useQuery(`COUNT ${condition}`)}>
      {({ rows }) => (
        <p role="group" aria-label={label}>
          {label}:{' '}
          <ContactsLink condition={condition} title={`${name}: ${label.toLowerCase()}`}>
            {formatCount(textOf(rows[0]?.[0]), 'contact')}
          </ContactsLink>
        </p>
      )}
    </Loaded>
  );
}
