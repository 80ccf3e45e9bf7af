import { CircleUser, LogIn, LogOut } from 'lucide-react';
import { useState } from 'react';
import { useAccess, type Role, type Whoami } from '../api';
import { Badge, Button, Dialog, Plain, Table, formatCount } from '../ui';
import { LoginForm } from './Login';
import { logOut } from './session';

const abilities: [Role, string][] = [
  ['count', 'Count contacts and see charts'],
  ['read', 'See single contacts and their events'],
  ['personal', 'See and use personal attributes'],
  ['export', 'Export long lists, watch segments and see triggers'],
  ['define', 'Save segments and define attributes'],
  ['ingest', 'Load and change data'],
  ['erase', 'Delete contacts and events'],
  ['admin', 'Administer the base'],
];

/** Who is logged in, with a dialog of the roles; or the way to log in, where the server does not ask for it. */
export function Account({ who, base }: { who: Whoami; base: string }) {
  const access = useAccess();
  const [open, setOpen] = useState(false);
  const close = () => setOpen(false);
  if (!who.name) {
    return (
      <>
        <Button variant="quiet" onPress={() => setOpen(true)}>
          <LogIn /> Log in
        </Button>
        {open && (
          <Dialog title="Log in" onClose={close}>
            <p className="muted">This server lets you do everything without a login. Log in to see it as a user or a token does.</p>
            <LoginForm onDone={close} />
          </Dialog>
        )}
      </>
    );
  }
  return (
    <>
      <Button variant="quiet" onPress={() => setOpen(true)}>
        <CircleUser /> <Plain>{who.name}</Plain>
      </Button>
      <Button variant="quiet" onPress={logOut}>
        <LogOut /> Log out
      </Button>
      {open && (
        <Dialog title="Your roles" onClose={close}>
          <p className="muted">
            What the {who.kind} <Plain>{who.name}</Plain> may do {base ? <Plain>{`in ${base}`}</Plain> : 'in all bases'}.
            {who.minimum && !access.can('read') ? ` Numbers of fewer than ${formatCount(who.minimum, 'contact')} are withheld.` : ''}
          </p>
          <Table
            label="Roles"
            rows={abilities}
            columns={[
              { title: 'To do this', cell: ([, text]) => text },
              { title: 'Role', cell: ([role]) => role },
              { title: 'Allowed', cell: ([role]) => (access.can(role) ? <Badge tone="good">yes</Badge> : <Badge>no</Badge>) },
            ]}
          />
          <div className="row end">
            <Button onPress={close}>Close</Button>
          </div>
        </Dialog>
      )}
    </>
  );
}
