import { useRef, useState } from 'react';
import { quoteName, quoteText, textOf, useQuery, useRemote, type Change, type Client, type Schema, type Warning } from '../api';
import { Dialog, Loaded, Notice, Plain, Select, TextField, formatCount, formatNumber, useNames } from '../ui';
import { CarryOver, asksToCarryOver } from './CarryOver';
import { ChangeDialog } from './ChangeDialog';
import { channelNamed, loadChannels, type Channel } from './channels';
import { agreeing, firstStore, hasNotRefused, needsNoConsent, ownAttributeOf } from './consent';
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

const nameOf = ({ name }: Draft) => name.trim().toLowerCase();

/** Where "everybody here has agreed" is stored, and of whom it is said. */
interface Everybody {
  attribute: string;
  where: string;
}

function changeOf(draft: Draft, secret: string, { attribute, where }: Everybody, stored?: Channel): Change {
  const { url, headerName, headerValue } = draft;
  const name = quoteName(nameOf(draft));
  const isSigned = getsSecret(draft, stored);
  const options = {
    ...draft.options,
    ...(isSigned && { secret: '$secret' }),
    ...(headerValue && { headers: `(${quoteText(headerName)} = $header)` }),
  };
  const lines = [
    `${stored ? 'ALTER' : 'CREATE'} CHANNEL ${name} ADDRESS ${quoteName(draft.address)} CONSENT (${consentText(draft.consent, attribute)})`,
    ...(url ? [`${url.startsWith('kafka:') ? 'PRODUCE' : 'POST'} $url`] : []),
    ...(stored ? differences(stored.options, options) : clause('WITH', assignments(options))),
  ];
  const exists = async (client: Client) => channelNamed(await loadChannels(client), name) !== undefined;
  const readsAttribute = async (client: Client) => unquote(channelNamed(await loadChannels(client), name)?.consent ?? '') === attribute;
  const isOfEverybody = draft.consent.kind === 'everybody';
  return {
    declarations: isOfEverybody ? agreeing(attribute, where) : [],
    statement: lines.join('\n'),
    params: { ...(url && { url }), ...(isSigned && { secret }), ...(headerValue && { header: headerValue }) },
    // SHOW CHANNELS keeps the URL and the headers secret, so only a repeat makes sure of a change. But a later "everybody" is other people.
    settle: isOfEverybody ? readsAttribute : stored ? 'repeat' : exists,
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
  const { stored, isFirst, onClose } = props;
  const opened = useRemote(stored?.consent ?? '', async (client, signal): Promise<Opened> => {
    const [schema, channels] = await Promise.all([client.schema(signal), loadChannels(client, signal)]);
    if (!stored) return { schema, channels, consent: isFirst ? consentOfLoads(schema) : { kind: 'open' } };
    if (needsNoConsent(stored)) return { schema, channels, consent: { kind: 'service' } };
    return { schema, channels, consent: { kind: 'rows', rows: await rowsOf(client, stored.consent, signal) } };
  });
  if (opened.data) return <Form {...props} {...opened.data} />;
  return (
    opened.error && (
      <Dialog title="Who may be reached?" onClose={onClose}>
        <Loaded remote={opened}>{() => null}</Loaded>
      </Dialog>
    )
  );
}

interface Opened {
  schema: Schema;
  channels: Channel[];
  consent: Consent;
}

/** The first channel begins with what the user has answered at each load. */
function consentOfLoads({ attributes }: Schema): Consent {
  const { attribute } = firstStore;
  const isAnswered = attributes.some(({ name, type }) => name === attribute && type === 'BOOL');
  return isAnswered ? { kind: 'column', attribute, tests: [quoteName(attribute)] } : { kind: 'open' };
}

function Form({ stored, isFirst, consent, schema, channels, onClose }: Props & Opened) {
  const [names, { attributes }] = [useNames(), schema];
  const [onlyEmail, secondEmail] = attributes.filter(({ name, type }) => type === 'TEXT' && /mail[ _-]?(address)?$/i.test(name));
  const [draft, setDraft] = useState<Draft>({
    name: isFirst ? 'mail' : '',
    address: isFirst && onlyEmail && !secondEmail ? onlyEmail.name : '',
    options: {},
    ...stored,
    consent,
    url: '',
    headerName: 'Authorization',
    headerValue: '',
  });
  const [secret] = useState(newSecret);
  const refusedElsewhere = useRef<Warning[]>([]);
  // The dialogs that are still to be shown once the channel is saved.
  const [remaining, setRemaining] = useState<(Warning | 'secret')[]>([]);
  const set = (changes: Partial<Draft>) => setDraft({ ...draft, ...changes });
  const attribute = ownAttributeOf(nameOf(draft), channels, schema);
  const everybody = { attribute, where: draft.address && hasNotRefused(draft.address, attribute, channels, schema) };
  const condition = consentText(draft.consent, attribute);
  const counted = draft.consent.kind === 'everybody' ? everybody.where : draft.consent.kind === 'service' ? '' : condition;
  const agreed = useQuery(counted ? `SELECT count(*) FILTER (WHERE ${counted}) AS agreed, count(*) FROM contacts` : null);
  const show = (dialogs: typeof remaining) => (dialogs.length > 0 ? setRemaining(dialogs) : onClose());
  const finish = () => show([...(getsSecret(draft, stored) ? ['secret' as const] : []), ...refusedElsewhere.current]);
  const takesWarning = (warning: Warning) => {
    const isTaken = asksToCarryOver(warning);
    if (isTaken) refusedElsewhere.current.push(warning);
    return isTaken;
  };
  const [next, ...later] = remaining;
  if (next === 'secret') return <SecretDialog title="The channel is ready" secret={secret} onClose={() => show(later)} />;
  if (next) return <CarryOver key={next.message} warning={next} onClose={() => show(later)} />;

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
      change={{ ...changeOf(draft, secret, everybody, stored), takesWarning }}
      onDone={finish}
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
            {draft.consent.kind === 'everybody' && ' Contacts who have no address, or have said no to another channel, are left out.'}
          </p>
        )}
      </Loaded>
      <Governed channel={nameOf(draft)} />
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
