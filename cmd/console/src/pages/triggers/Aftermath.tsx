// A step cannot change a contact. This leads to those who are through a flow, where all of them can be changed at once.
import { useState } from 'react';
import { textOf, useAccess, useQuery } from '../../api';
import { useRoles, withRole, type EventRole } from '../../mail/roles';
import type { Definition } from '../../mail/triggers';
import { Button, ContactsLink, Dialog, Loaded, Plain, Select, formatCount, useNames } from '../../ui';
import { mailsOf } from './record';

interface Props {
  definition: Definition;
}

const waits = [1, 3, 7, 14, 30].map((days) => ({ id: `${days}d`, label: formatCount(days, 'day') }));

export function Aftermath(props: Props) {
  const [isOpen, setOpen] = useState(false);
  const roles = useRoles();
  if (!useAccess().can('count', 'read', 'ingest')) return null;
  return (
    <>
      <div>
        <Button onPress={() => setOpen(true)}>Tag or unsubscribe…</Button>
      </div>
      {isOpen && (
        <Dialog title="Tag or unsubscribe at the end" onClose={() => setOpen(false)}>
          <Loaded remote={roles}>{(loaded) => <Groups {...props} roles={loaded} />}</Loaded>
          <div className="row end">
            <Button onPress={() => setOpen(false)}>Close</Button>
          </div>
        </Dialog>
      )}
    </>
  );
}

function Groups({ definition, roles }: Props & { roles: EventRole[] }) {
  const names = useNames();
  const [wait, setWait] = useState('7d');
  const { name, steps } = definition;
  const mails = mailsOf(definition);
  const gotLast = `DID ${steps.length > 0 ? mailsOf(definition, `step = ${steps.length + 1}`) : mails}`;
  // A reaction to any other mail is a sign of life too.
  const signs = withRole(roles, 'opened', 'clicked', 'bought');
  const silent = [
    gotLast,
    `DID NOT ${mails} WITHIN ${wait}`,
    ...signs.map(({ selector }) => `DID NOT ${selector} SINCE first(${mails}).time`),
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
