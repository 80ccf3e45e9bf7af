import { useState } from 'react';
import { quoteName, useAccess, useAction, useClient, useRefresh, type Row, type Schema } from '../../../api';
import { Button, Card, CopyButton, ErrorNote, LinkButton, Notice, Plain, TextField } from '../../../ui';
import { Confirm } from '../../../ui/Confirm';
import { Arrival } from './Arrival';
import { sourceStatement, type Definition } from './definition';
import { addressOf } from './providers';
import { keyIn, listLink } from './sources';

interface Props {
  row: Row;
  definition: Definition;
  /** Known only right after it was made. */
  sourceKey?: string;
  onKey: (key?: string) => void;
  schema: Schema;
}

/** What to give the provider, and whether its messages arrive. */
export function Connect({ row, definition, sourceKey, onKey, schema }: Props) {
  const { provider, name } = definition;
  const mayChange = useAccess().can('define', 'ingest');
  const [isRotating, setRotating] = useState(false);
  return (
    <>
      <Card
        title={`1. Set up ${provider.family === 'tracking' || provider.family === 'webhook' ? 'the sender' : provider.label}`}
        aside={<Plain>{name}</Plain>}
      >
        {sourceKey === undefined ? (
          <Notice>
            <div>The key of this source was shown when it was made, and cannot be shown again.</div>
            {mayChange && <Button onPress={() => setRotating(true)}>Make a new key…</Button>}
          </Notice>
        ) : (
          <Address definition={definition} sourceKey={sourceKey} />
        )}
        <ul className="data-notes">
          {provider.steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ul>
        {provider.secret !== undefined && mayChange && <Secret definition={definition} />}
      </Card>
      <Arrival row={row} schema={schema} />
      <div className="row">
        <LinkButton href={listLink()}>Back to the sources</LinkButton>
      </div>
      {isRotating && (
        <Confirm
          title="Make a new key"
          statement={`ROTATE KEY OF SOURCE ${quoteName(name)}`}
          submitLabel="Make a new key"
          onDone={(message) => onKey(keyIn(message))}
          onClose={() => setRotating(false)}
        >
          <p>The present key works for 24 more hours. Whatever still uses it after that is refused.</p>
        </Confirm>
      )}
    </>
  );
}

function Copyable({ label, text }: { label: string; text: string }) {
  return (
    <div className="field" role="group" aria-label={label}>
      <span className="label">{label}</span>
      <div className="statement">
        <pre>{text}</pre>
        <CopyButton text={text} />
      </div>
    </div>
  );
}

function Address({ definition: { provider, name }, sourceKey }: { definition: Definition; sourceKey: string }) {
  const [typed, setTyped] = useState(location.origin);
  const isUsable = /^https?:\/\/[\w.:[\]/-]+$/.test(typed.trim()) && URL.canParse(typed.trim());
  const server = new URL(isUsable ? typed.trim() : location.origin);
  const address = addressOf(provider, server, name, sourceKey);
  const isTracking = provider.family === 'tracking';
  const message = JSON.stringify({ userId: 'test', event: 'Test' });
  return (
    <>
      <Copyable label="Address" text={address} />
      {isTracking && <Copyable label="Write key" text={sourceKey} />}
      <Notice tone="warning">
        {isTracking
          ? 'Copy the key now: it is shown only this once.'
          : 'Copy the address now, and keep it secret. It holds a key that is shown only this once.'}
      </Notice>
      <TextField
        label="Where the sender reaches this server"
        className="data-wide"
        description={
          !isUsable
            ? 'Write it like https://muster.example.'
            : /^(localhost|127\.|\[::1\])/.test(server.hostname)
              ? 'Only programs on the server’s own machine reach this. Ask whoever runs it for the public address.'
              : 'Change it if the server has another address or port for sources.'
        }
        value={typed}
        onChange={setTyped}
      />
      {isTracking && (
        <details className="data-developer">
          <summary>For the developer</summary>
          <div className="stack">
            <Copyable
              label="In a page, with @segment/analytics-next"
              text={`const analytics = AnalyticsBrowser.load({ writeKey: '${sourceKey}', cdnURL: '${address}' });\nanalytics.page();`}
            />
            <Copyable
              label="A first message, for the contact “test”"
              text={`curl -u '${sourceKey}:' '${address}/v1/track' --data '${message}'`}
            />
          </div>
        </details>
      )}
    </>
  );
}

/** Most providers show their secret only once they have the address, so it is asked for here and not when the source is made. */
function Secret({ definition }: { definition: Definition }) {
  const client = useClient();
  const refresh = useRefresh();
  const { provider, isSigned } = definition;
  const [secret, setSecret] = useState('');
  const save = useAction(async () => {
    await client.query(sourceStatement(definition, false, true), { params: { secret: secret.trim() } });
    refresh();
  });
  if (isSigned) return <Notice tone="good">Only messages that {provider.label} has signed are taken.</Notice>;
  const need = provider.needsSecret
    ? 'Messages are refused until Muster has it.'
    : 'It is optional: with it, only signed messages are taken.';
  return (
    <form
      className="data-offer stack"
      onSubmit={(event) => {
        event.preventDefault();
        save.run();
      }}
    >
      <p>
        Then paste {provider.secret}. {need}
      </p>
      <div className="row fields">
        <TextField label="Signing secret" className="data-wide" type="password" autoComplete="off" value={secret} onChange={setSecret} />
        <Button type="submit" isDisabled={secret.trim() === ''} isPending={save.pending}>
          Save the secret
        </Button>
      </div>
      {save.error && <ErrorNote error={save.error} />}
    </form>
  );
}
