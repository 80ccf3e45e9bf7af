import { useState } from 'react';
import { quoteName, quoteText, textOf, useQuery, useRemote, useSchema, type Change, type Client } from '../api';
import { Dialog, Loaded, Notice, Plain, Select, TextField, formatCount, formatNumber, useNames } from '../ui';
import { ChangeDialog } from './ChangeDialog';
import { channelNamed, loadChannels, type Channel } from './channels';
import { ConsentFields, consentText, type Consent } from './ConsentFields';
import { GuardSwitch, SendingHours } from './GuardSwitch';
import { QuotaInput, including } from './inputs';
import { assignments, clause, differences, type Options } from './options';
import { rowsOf } from './rows';
import { SecretDialog, newSecret } from './Secret';
import { unquote } from './text';
import { useTriggers } from './triggers';

interface Draft {
  name: string;
  address: string;
  consent: Consent;
  /** Empty if the receiver stays as it is. */
  url: string;
  headerName: string;
  headerValue: string;
  options: Options;
}

/** A channel gets its signing secret with its first webhook. */
const getsSecret = ({ url }: Draft, stored?: Channel) => url.startsWith('http') && !stored?.receiver;

function changeOf(draft: Draft, secret: string, stored?: Channel): Change {
  const { url, headerName, headerValue } = draft;
  const name = quoteName(draft.name.trim().toLowerCase());
  const isSigned = getsSecret(draft, stored);
  const options = {
    ...draft.options,
    ...(isSigned && { secret: '$secret' }),
    ...(headerValue && { headers: `(${quoteText(headerName)} = $header)` }),
  };
  const lines = [
    `${stored ? 'ALTER' : 'CREATE'} CHANNEL ${name} ADDRESS ${quoteName(draft.address)} CONSENT (${consentText(draft.consent)})`,
    ...(url ? [`${url.startsWith('kafka:') ? 'PRODUCE' : 'POST'} $url`] : []),
    ...(stored ? differences(stored.options, options) : clause('WITH', assignments(options))),
  ];
  const exists = async (client: Client) => channelNamed(await loadChannels(client), name) !== undefined;
  return {
    statement: lines.join('\n'),
    params: { ...(url && { url }), ...(isSigned && { secret }), ...(headerValue && { header: headerValue }) },
    // SHOW CHANNELS keeps the URL and the headers secret, so only a repeat makes sure of a change.
    settle: stored ? 'repeat' : exists,
  };
}

interface Props {
  /** Undefined for a new channel. */
  stored?: Channel;
  isFirst: boolean;
  onClose: () => void;
}

/** Declares a channel, or changes one. */
export function ChannelDialog(props: Props) {
  const condition = props.stored?.consent ?? '';
  const consent = useRemote(condition, async (client, signal): Promise<Consent> => {
    if (condition === '') return { kind: 'open' };
    return condition === 'TRUE' ? { kind: 'everybody' } : { kind: 'rows', rows: await rowsOf(client, condition, signal) };
  });
  if (consent.data) return <Form {...props} consent={consent.data} />;
  return (
    consent.error && (
      <Dialog title="Who may be reached?" onClose={props.onClose}>
        <Loaded remote={consent}>{() => null}</Loaded>
      </Dialog>
    )
  );
}

function Form({ stored, isFirst, consent, onClose }: Props & { consent: Consent }) {
  const [names, attributes] = [useNames(), useSchema().data?.attributes ?? []];
  const [draft, setDraft] = useState<Draft>({
    name: isFirst ? 'mail' : '',
    address: '',
    options: {},
    ...stored,
    consent,
    url: '',
    headerName: 'Authorization',
    headerValue: '',
  });
  const [secret] = useState(newSecret);
  const [showsSecret, setShowsSecret] = useState(false);
  const set = (changes: Partial<Draft>) => setDraft({ ...draft, ...changes });
  const condition = consentText(draft.consent);
  const agreed = useQuery(condition ? `SELECT count(*) FILTER (WHERE ${condition}) AS agreed, count(*) FROM contacts` : null);
  if (showsSecret) return <SecretDialog title="The channel is ready" secret={secret} onClose={onClose} />;

  const addresses = attributes
    .filter(({ type }) => type === 'TEXT' || type === 'INT')
    .map(({ name }) => ({ id: name, label: names.attribute(name) }));
  const guards = { value: draft.options, onChange: (options: Options) => set({ options }) };
  return (
    <ChangeDialog
      wide
      title="Who may be reached?"
      submitLabel="Save the channel"
      isDisabled={!draft.name.trim() || !draft.address || !condition}
      change={changeOf(draft, secret, stored)}
      onDone={getsSecret(draft, stored) ? () => setShowsSecret(true) : onClose}
      onClose={onClose}
    >
      <div className="row fields">
        <TextField
          label="Name of the channel"
          placeholder="sms"
          isReadOnly={stored !== undefined}
          value={draft.name}
          onChange={(name) => set({ name })}
        />
        <Select
          label="Column with the address"
          options={including(addresses, draft.address)}
          value={draft.address || null}
          onChange={(address) => set({ address })}
        />
      </div>
      <ConsentFields value={draft.consent} onChange={(consent) => set({ consent })} />
      <Loaded remote={agreed}>
        {({ rows: [row = []] }) => (
          <p>
            <strong>{formatNumber(textOf(row[0]))}</strong> of {formatCount(textOf(row[1]), 'contact')} have agreed. Each message is checked
            when it goes out.
          </p>
        )}
      </Loaded>
      <Governed channel={draft.name.trim().toLowerCase()} />
      <TextField
        label="Address (URL)"
        placeholder={stored?.receiver ? `${stored.receiver} (unchanged)` : 'https://'}
        description="The webhook of your mail tool, which is kept secret. Without one, you export each campaign yourself."
        value={draft.url}
        onChange={(url) => set({ url: url.trim() })}
      />
      {(draft.url || stored?.receiver) && (
        <div className="header-row">
          <TextField label="Header name" value={draft.headerName} onChange={(name) => set({ headerName: name.trim() })} />
          <TextField
            label="Header value"
            autoComplete="off"
            placeholder={stored?.receiver ? 'A value replaces all stored headers' : 'Its API key, if it needs one'}
            value={draft.headerValue}
            onChange={(headerValue) => set({ headerValue })}
          />
        </div>
      )}
      <SendingHours {...guards} />
      <GuardSwitch
        {...guards}
        guard="cap"
        initial="3 PER 7d"
        hint="It counts all campaigns and triggers on this channel. What is over it is held back."
      >
        {(cap) => (
          <div className="row">
            At most <QuotaInput label="Cap" {...cap} />
          </div>
        )}
      </GuardSwitch>
    </ChangeDialog>
  );
}

function Governed({ channel }: { channel: string }) {
  const triggers = (useTriggers().data ?? []).map(({ definition }) => definition);
  const names = triggers.filter(({ options }) => options.channel && unquote(options.channel) === channel).map(({ name }) => `“${name}”`);
  return (
    names.length > 0 && (
      <Notice>
        <Plain>{`This also holds for the triggers ${names.join(', ')}, and for their waiting messages.`}</Plain>
      </Notice>
    )
  );
}
