import { useState } from 'react';
import {
  quoteName,
  quoteText,
  records,
  RequestError,
  textOf,
  useAccess,
  useAction,
  useChange,
  useClient,
  useRemote,
  useSchema,
} from '../../api';
import type { Client, Row } from '../../api';
import { clause } from '../../mail/options';
import { triggerIs, type Definition } from '../../mail/triggers';
import { Button, Dialog, ErrorNote, Loaded, Notice, Plain, Select, TextField, sentence, visibleLines } from '../../ui';
import { isEmail } from './fields';

const directions = [
  { id: ' ENTERED', label: 'entered' },
  { id: ' LEFT', label: 'left' },
];

const choicesOf = (ids: string[]) => ids.map((id) => ({ id, label: id }));

async function idOf(client: Client, typed: string, emails: string[], signal: AbortSignal): Promise<string> {
  const matches = ['id = $typed', ...emails.map((name) => `lower(${quoteName(name)}) = lower($typed)`)].join(' OR ');
  const { rows } = await client.query(`SELECT id FROM contacts WHERE ${matches} LIMIT 5`, { params: { typed }, signal });
  const ids = rows.map(([id]) => textOf(id));
  if (ids.includes(typed)) return typed;
  if (ids.length === 1 && ids[0] !== undefined) return ids[0];
  const message = ids.length === 0 ? 'no contact has this id or address' : `several contacts have this address: ${ids.join(', ')}`;
  throw new RequestError({ code: 'INVALID', message, hint: 'give the id of one, or leave the field empty' });
}

/** Indents JSON without reading its numbers, which a double would change. */
function indented(body: string): string {
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.max(depth, 0))}`;
  return body.replace(/"(?:[^"\\]|\\.)*"|[{[]\s*|\s*[}\]]|,\s*|:\s*/g, (token) => {
    const mark = token.trim();
    if (mark === '{' || mark === '[') depth++;
    if (mark === '}' || mark === ']') depth--;
    if (mark.startsWith('"')) return token;
    return mark === ':' ? ': ' : '}]'.includes(mark) ? line() + mark : mark + line();
  });
}

interface Props {
  definition: Pick<Definition, 'name'> & Partial<Pick<Definition, 'on' | 'steps'>>;
  /** The first message goes to the receiver of its channel, and so has an address. */
  hasAddress: boolean;
  /** Those of a campaign. */
  variants?: string[];
  /** The trigger has been paused since it was made, and the dialog offers to start it. */
  isUnstarted?: boolean;
  onClose: () => void;
}

/** Shows a request as it would be sent, and sends it when asked to. */
export function TestRequest({ definition: { name, on, steps = [] }, hasAddress, variants = [], isUnstarted, onClose }: Props) {
  const [client, access, attributes] = [useClient(), useAccess(), useSchema().data?.attributes ?? []];
  const [typed, setTyped] = useState('');
  const [direction, setDirection] = useState(' ENTERED');
  const [step, setStep] = useState('1');
  const [address, setAddress] = useState('');
  const [variant, setVariant] = useState(variants[0]);
  const [outcome, setOutcome] = useState<Row>();
  const sendsBoth = on?.kind === 'segment' && on.direction === 'both';
  const emails = attributes
    .filter((a) => isEmail(a.name) && a.type === 'TEXT' && (!a.personal || access.can('personal')))
    .map((a) => a.name);
  const takesAddress = hasAddress || steps[Number(step) - 2]?.channel !== undefined;
  const options = [
    ...(steps.length > 0 ? [`step = ${step}`] : []),
    ...(takesAddress && address.trim() ? [`address = ${quoteText(address.trim())}`] : []),
    ...(variant === undefined ? [] : [`variant = ${quoteText(variant)}`]),
  ];
  const preview = useRemote(JSON.stringify([typed.trim(), direction, options]), async (client, signal) => {
    const contact = typed.trim() && ` FOR ${quoteText(await idOf(client, typed.trim(), emails, signal))}`;
    const statementWith = (...more: string[]) =>
      [`TEST TRIGGER ${quoteName(name)}${sendsBoth ? direction : ''}${contact}`, ...clause('WITH', [...options, ...more])].join(' ');
    return { statement: statementWith(), request: records(await client.query(statementWith('dry_run'), { signal }))[0] ?? {} };
  });
  const send = useAction(async (statement: string) => {
    setOutcome(undefined);
    setOutcome(records(await client.query(statement))[0]);
  });
  const start = useChange(
    { statement: `RESUME TRIGGER ${quoteName(name)} FROM NOW`, settle: triggerIs(name, ({ state }) => state !== 'paused') },
    onClose,
  );
  return (
    <Dialog wide title={<Plain>{`Test ${name}`}</Plain>} onClose={onClose}>
      <div className="row fields">
        <TextField label="With the data of (id or email address)" placeholder="a made-up contact" value={typed} onChange={setTyped} />
        {sendsBoth && <Select label="As if the contact had" options={directions} value={direction} onChange={setDirection} />}
        {takesAddress && <TextField label="Send it to" placeholder="the contact’s address" value={address} onChange={setAddress} />}
        {steps.length > 0 && (
          <Select label="Step" options={choicesOf([0, ...steps].map((_, i) => String(i + 1)))} value={step} onChange={setStep} />
        )}
        {variant !== undefined && <Select label="Variant" options={choicesOf(variants)} value={variant} onChange={setVariant} />}
      </div>
      {typed.trim() !== '' && !(takesAddress && address.trim()) && (
        <Notice tone="warning">The request is marked as a test. A receiver that ignores the mark mails this contact.</Notice>
      )}
      <Loaded remote={preview}>
        {({ request }) => (
          <pre className="request-preview" tabIndex={0} role="group" aria-label="Request">
            {visibleLines(
              `${textOf(request.method)} ${textOf(request.url)}\n${textOf(request.headers)}\n\n${indented(textOf(request.body))}`,
            )}
          </pre>
        )}
      </Loaded>
      {send.error && <ErrorNote error={send.error} />}
      {send.error?.code === 'UNREACHABLE' && (
        <Notice>A test leaves no record here. Only your receiver knows whether it has arrived.</Notice>
      )}
      {start.error && <ErrorNote error={start.error} />}
      {outcome && <Outcome row={outcome} />}
      <div className="row end">
        <Button onPress={onClose}>{isUnstarted ? 'Keep it paused' : 'Close'}</Button>
        <Button
          variant={isUnstarted && outcome ? 'plain' : 'primary'}
          isDisabled={preview.pending || !preview.data}
          isPending={send.pending}
          onPress={() => preview.data && send.run(preview.data.statement)}
        >
          Send the test
        </Button>
        {isUnstarted && (
          <Button variant={outcome ? 'primary' : 'plain'} isPending={start.pending} onPress={() => start.run()}>
            Start the trigger
          </Button>
        )}
      </div>
    </Dialog>
  );
}

function Outcome({ row }: { row: Row }) {
  const isAccepted = row.outcome === 'accepted';
  return (
    <Notice tone={isAccepted ? 'good' : 'bad'}>
      <div>
        <strong>{isAccepted ? 'The receiver accepted it' : 'It failed'}</strong>
        {row.status && ` (status ${textOf(row.status)})`}. {row.error && sentence(textOf(row.error))}
        {row.answer && (
          <div className="hint">
            Its answer: <Plain>{textOf(row.answer)}</Plain>
          </div>
        )}
      </div>
    </Notice>
  );
}
