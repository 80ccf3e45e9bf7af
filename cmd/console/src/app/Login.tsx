import { useState } from 'react';
import { Form } from 'react-aria-components';
import { RequestError, useAction, useClient, useRefresh, type Schemas } from '../api';
import { Button, ErrorNote, TextField } from '../ui';
import { basicLogin, keepBearer } from './session';

const noLogins = new RequestError({
  code: 'INVALID',
  message: 'this server has neither users nor tokens yet',
  hint: 'it needs no login; the page Access makes users',
});

const noToken = new RequestError({ code: 'INVALID', message: 'this is no token', hint: 'a token begins with mst_' });

export function LoginForm({ onDone }: { onDone?: () => void }) {
  const client = useClient();
  const refresh = useRefresh();
  const [withToken, setWithToken] = useState(false);
  const [user, setUser] = useState('');
  const [secret, setSecret] = useState('');
  const login = useAction(async () => {
    if (withToken && !secret.trim().startsWith('mst_')) throw noToken;
    const headers = { Authorization: withToken ? basicLogin('token', secret.trim()) : basicLogin(user, secret) };
    const { ticket } = (await (await client.request('/v1/login', { method: 'POST', headers })).json()) as Schemas['Ticket'];
    if (!ticket) throw noLogins;
    keepBearer(ticket);
    refresh();
    onDone?.();
  });
  const switchKind = () => {
    setWithToken(!withToken);
    setSecret('');
    login.reset();
  };
  const secretField = { type: 'password', isRequired: true, value: secret, onChange: setSecret };
  return (
    <Form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        login.run();
      }}
    >
      {withToken ? (
        <TextField label="Token" autoComplete="off" autoFocus {...secretField} />
      ) : (
        <>
          <TextField label="User" autoComplete="username" autoFocus isRequired value={user} onChange={setUser} />
          <TextField label="Password" autoComplete="current-password" {...secretField} />
        </>
      )}
      {login.error && <ErrorNote error={login.error} />}
      <Button type="submit" variant="primary" isPending={login.pending}>
        Log in
      </Button>
      <Button variant="link" onPress={switchKind}>
        {withToken ? 'Use a user and a password' : 'Use a token'}
      </Button>
    </Form>
  );
}
