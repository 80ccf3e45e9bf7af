import { useState } from 'react';
import { quoteName, records, textOf, useAction, useClient, useQuery, useRefresh, type Role } from '../../api';
import { Checkbox, CodeOnly, FormDialog, Select, Statement, TextField } from '../../ui';

export type Kind = 'token' | 'user';

const roles: { role: Role; allows: string }[] = [
  { role: 'count', allows: 'counts and insights' },
  { role: 'read', allows: 'also single contacts' },
  { role: 'export', allows: 'also long lists and triggers' },
  { role: 'personal', allows: 'personal attributes' },
  { role: 'define', allows: 'segments and types' },
  { role: 'ingest', allows: 'writing data' },
  { role: 'erase', allows: 'deleting data' },
  { role: 'monitor', allows: 'the cluster; on all bases only' },
  { role: 'admin', allows: 'everything' },
];

const lifetimes = [
  { id: 'none', label: 'Never' },
  { id: '1d', label: 'In a day' },
  { id: '30d', label: 'In 30 days' },
  { id: '90d', label: 'In 90 days' },
  { id: '365d', label: 'In a year' },
] as const;

const minimums = [
  { id: 'none', label: 'None' },
  { id: '10', label: '10 contacts' },
  { id: '50', label: '50 contacts' },
  { id: '100', label: '100 contacts' },
] as const;

interface CreateProps {
  kind: Kind;
  /** Gets the server's message, which has a token's secret. */
  onCreated: (message: string) => void;
  onClose: () => void;
}

export function Create({ kind, onCreated, onClose }: CreateProps) {
  const client = useClient();
  const refresh = useRefresh();
  const bases = useQuery('SHOW BASES').data;
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const [granted, setGranted] = useState<Role[]>(['count']);
  const [scope, setScope] = useState(client.base ? quoteName(client.base) : '*');
  const [expires, setExpires] = useState<(typeof lifetimes)[number]['id']>('none');
  const [minimum, setMinimum] = useState<(typeof minimums)[number]['id']>('none');

  const onlyCounts = granted.includes('count') && !granted.some((role) => role === 'read' || role === 'export' || role === 'admin');
  const options = [expires !== 'none' && `expires = ${expires}`, onlyCounts && minimum !== 'none' && `minimum = ${minimum}`].filter(
    Boolean,
  );
  const statement = [
    kind === 'token' ? `CREATE TOKEN ${quoteName(name.trim())}` : `CREATE USER ${quoteName(name.trim())} PASSWORD $password`,
    granted.length > 0 && `ROLES ${granted.join(', ')} ON ${scope}`,
    options.length > 0 && `WITH (${options.join(', ')})`,
  ]
    .filter(Boolean)
    .join(' ');
  const action = useAction(async () => {
    const { message = '' } = await client.query(statement, { params: kind === 'user' ? { password } : undefined });
    onClose();
    onCreated(message);
    refresh();
  });

  const scopes = (bases ? records(bases) : []).map(({ base }) => ({ id: quoteName(textOf(base)), label: textOf(base) }));
  const toggle = (role: Role, on: boolean) => setGranted(on ? [...granted, role] : granted.filter((other) => other !== role));
  return (
    // Closing it while the request is under way would not stop the request.
    <FormDialog title={`New ${kind}`} submitLabel="Create" action={action} onClose={() => action.pending || onClose()}>
      <TextField label="Name" value={name} onChange={setName} isRequired autoFocus autoComplete="off" />
      {kind === 'user' && (
        <TextField
          label="Password"
          type="password"
          autoComplete="new-password"
          description="At least 8 characters"
          value={password}
          onChange={setPassword}
          isRequired
        />
      )}
      <fieldset className="roles">
        <legend className="label">Roles</legend>
        {roles.map(({ role, allows }) => (
          <Checkbox key={role} isSelected={granted.includes(role)} onChange={(on) => toggle(role, on)}>
            <span className="role">{role}</span> <span className="muted">{allows}</span>
          </Checkbox>
        ))}
      </fieldset>
      <div className="row fields terms">
        <Select label="On" options={[{ id: '*', label: 'All bases' }, ...scopes]} value={scope} onChange={setScope} />
        <Select label="Expires" options={lifetimes} value={expires} onChange={setExpires} />
        {onlyCounts && <Select label="Hide numbers below" options={minimums} value={minimum} onChange={setMinimum} />}
      </div>
      <CodeOnly>{name.trim() && <Statement text={statement} />}</CodeOnly>
    </FormDialog>
  );
}
