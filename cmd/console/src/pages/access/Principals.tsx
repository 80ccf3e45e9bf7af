import { useState } from 'react';
import { quoteName, records, textOf, useAccess, useRemote, useZone, type Row } from '../../api';
import {
  Button,
  Card,
  Dialog,
  Empty,
  Loaded,
  Notice,
  Plain,
  Statement,
  Table,
  Value,
  formatBytes,
  sentence,
  visible,
  type TableColumn,
} from '../../ui';
import { Confirm } from '../../ui/Confirm';
import { Create, type Kind } from './Create';

const words = {
  token: { title: 'Tokens', list: 'SHOW TOKENS', purpose: 'A program logs in with a token.' },
  user: { title: 'Users', list: 'SHOW USERS', purpose: 'A person logs in with a name and a password.' },
};

function limitsOf({ minimum, rate, memory, time }: Row): string {
  const limits = [
    minimum && `numbers from ${textOf(minimum)} contacts on`,
    rate && `${textOf(rate)} requests a second`,
    memory && `${formatBytes(Number(memory))} a statement`,
    time && `${textOf(time)} a statement`,
  ];
  return limits.filter(Boolean).join(', ') || '–';
}

function Roles({ grants }: { grants: Row[] }) {
  if (grants.length === 0) return '–';
  return grants.map(({ roles, base }, i) => (
    <div key={i}>
      {textOf(roles)} <span className="muted">on</span> {base === '*' ? 'all bases' : <Plain>{textOf(base)}</Plain>}
    </div>
  ));
}

/** The secret lives in this dialog alone, so a click beside it does not close it. */
function Secret({ secret, onClose }: { secret: string; onClose: () => void }) {
  return (
    <Dialog title="Copy the token now" onClose={() => undefined}>
      <p>It is shown only this once. The server keeps nothing from which it could be shown again.</p>
      <Statement text={secret} />
      <div className="row end">
        <Button variant="primary" onPress={onClose}>
          I have copied it
        </Button>
      </div>
    </Dialog>
  );
}

/** The tokens or the users, with their roles. */
export function Principals({ kind }: { kind: Kind }) {
  const { title, list, purpose } = words[kind];
  const zone = useZone();
  const self = useAccess().name;
  const [creating, setCreating] = useState(false);
  const [dropping, setDropping] = useState<string>();
  const [secret, setSecret] = useState<string>();
  const [message, setMessage] = useState<string>();
  const listed = useRemote(list, async (client, signal) => {
    const [principals, grants] = await Promise.all([client.query(list, { signal }), client.query('SHOW GRANTS', { signal })]);
    return { principals: records(principals), grants: records(grants) };
  });

  const columns = (grants: Row[]): TableColumn<Row>[] => [
    { title: 'Name', cell: (row) => <Plain>{textOf(row[kind])}</Plain> },
    { title: 'Roles', cell: (row) => <Roles grants={grants.filter(({ name, roles }) => name === row[kind] && roles)} /> },
    { title: 'Limits', cell: limitsOf },
    { title: `Created (${zone})`, cell: (row) => <Value cell={row.created} type="TIMESTAMP" /> },
    { title: `Expires (${zone})`, cell: (row) => (row.expires ? <Value cell={row.expires} type="TIMESTAMP" /> : 'never') },
    {
      title: 'Delete',
      hideTitle: true,
      numeric: true,
      cell: (row) => (
        <Button variant="link" aria-label={`Delete ${visible(textOf(row[kind]))}`} onPress={() => setDropping(textOf(row[kind]))}>
          Delete…
        </Button>
      ),
    },
  ];
  const onCreated = (said: string) => {
    const [, told = said, shownOnce] = /^(.*); its secret is shown only now: (\S+)$/s.exec(said) ?? [];
    setMessage(told);
    setSecret(shownOnce);
  };
  return (
    <>
      {message && <Notice tone="good">{sentence(message)}</Notice>}
      <Card
        title={title}
        statement={`${list};\nSHOW GRANTS`}
        aside={<Button variant="primary" onPress={() => setCreating(true)}>{`New ${kind}`}</Button>}
      >
        <Loaded remote={listed}>
          {({ principals, grants }) =>
            principals.length === 0 ? (
              <Empty title={`There are no ${kind}s yet`}>{purpose}</Empty>
            ) : (
              <Table label={title} columns={columns(grants)} rows={principals} rowKey={(row) => textOf(row[kind])} />
            )
          }
        </Loaded>
      </Card>
      {creating && <Create kind={kind} onCreated={onCreated} onClose={() => setCreating(false)} />}
      {secret && <Secret secret={secret} onClose={() => setSecret(undefined)} />}
      {dropping !== undefined && (
        <Confirm
          title={<Plain>{`Delete ${dropping}?`}</Plain>}
          statement={`DROP ${kind.toUpperCase()} ${quoteName(dropping)}`}
          submitLabel="Delete"
          danger
          onDone={setMessage}
          onClose={() => setDropping(undefined)}
        >
          <p>Its running requests end, and it cannot log in again.{dropping === self && ' You are logged in with it yourself.'}</p>
        </Confirm>
      )}
    </>
  );
}
