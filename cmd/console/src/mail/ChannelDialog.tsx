import { useRef, useState } from 'react';
import {
  quoteName,
  quoteText,
  textOf,
  useQuery,
  useRemote,
  type Change,
  type Client,
  type Declaration,
  type Schema,
  type Warning,
} from '../api';
import { Dialog, Loaded, Notice, Plain, Select, TextField, formatCount, formatNumber, useNames } from '../ui';
import { Agreeing } from './Agreeing';
import { CarryOver, asksToCarryOver } from './CarryOver';
import { ChangeDialog } from './ChangeDialog';
import { channelNamed, loadChannels, type Channel } from './channels';
import { agreeing, firstStore, hasNotRefused, needsNoConsent, ownAttributeOf, type Everybody } from './consent';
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

/** Creates and fills a new attribute. Nothing reads it before the channel is saved. */
function declarationOf(everybody: Everybody): Declaration {
  const name = quoteName(everybody.attribute);
  return {
    statements: [`CREATE ATTRIBUTE ${name} BOOL`, agreeing(everybody)],
    undo: `DROP ATTRIBUTE ${name}`,
    leftover: `the attribute “${everybody.attribute}” was created all the same, and no channel reads it`,
  };
}

function changeOf(draft: Draft, secret: string, everybody: Everybody, stored?: Channel): Change {
  const { url, headerName, headerValue } = draft;
  const name = quoteName(nameOf(draft));
  const isSigned = getsSecret(draft, stored);
  const options = {
    ...draft.options,
    ...(isSigned && { secret: '$secret' }),
    ...(headerValue && { headers: `(${quoteText(headerName)} = $header)` }),
  };
  const statementOf = (consent: string, ...manner: string[]) =>
    [
      `${stored ? 'ALTER' : 'CREATE'} CHANNEL ${name} ADDRESS ${quoteName(draft.address)} CONSENT (${consent})`,
      ...(url ? [`${url.startsWith('kafka:') ? 'PRODUCE' : 'POST'} $url`] : []),
      ...(stored ? differences(stored.options, options) : []),
      ...clause('WITH', [...(stored ? [] : assignments(options)), ...manner]),
    ].join('\n');
  const params = { ...(url && { url }), ...(isSigned && { secret }), ...(headerValue && { header: headerValue }) };
  const statement = statementOf(consentText(draft.consent, everybody.attribute));
  const saved = async (client: Client) => channelNamed(await loadChannels(client), name);
  if (draft.consent.kind !== 'everybody' || everybody.isStored) {
    // SHOW CHANNELS keeps the URL and the headers secret, so only a repeat makes sure of a change.
    return { statement, params, settle: stored ? 'repeat' : async (client) => (await saved(client)) !== undefined };
  }
  return {
    statement,
    params,
    // A mistake in the form is found before any contact is written.
    check: async (client) => void (await client.withholding(() => true).query(statementOf('TRUE', 'dry_run'), { params })),
    declarations: [declarationOf(everybody)],
    settle: async (client) => unquote((await saved(client))?.consent ?? '') === everybody.attribute,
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
  const [remaining, setRemaining] = useState<(Warning | Everybody | 'secret')[]>([]);
  const set = (changes: Partial<Draft>) => setDraft({ ...draft, ...changes });
  const attribute = ownAttributeOf(nameOf(draft), channels, schema);
  const everybody = {
    attribute,
    where: draft.address && hasNotRefused(draft.address, attribute, channels, schema),
    isStored: attributes.some(({ name }) => name === attribute),
  };
  const condition = consentText(draft.consent, attribute);
  const counted = draft.consent.kind === 'everybody' ? everybody.where : draft.consent.kind === 'service' ? '' : condition;
  const agreed = useQuery(counted ? `SELECT count(*) FILTER (WHERE ${counted}) AS agreed, count(*) FROM contacts` : null);
  const show = (dialogs: typeof remaining) => (dialogs.length > 0 ? setRemaining(dialogs) : onClose());
  const agreesLater = draft.consent.kind === 'everybody' && everybody.isStored;
  const finish = () =>
    show([...(agreesLater ? [everybody] : []), ...(getsSecret(draft, stored) ? ['secret' as const] : []), ...refusedElsewhere.current]);
  const takesWarning = (warning: Warning) => {
    const isTaken = asksToCarryOver(warning);
    if (isTaken) refusedElsewhere.current.push(warning);
    return isTaken;
  };
  const [next, ...later] = remaining;
  if (next === 'secret') return <SecretDialog title="The channel is ready" secret={secret} onClose={() => show(later)} />;
  if (next && 'where' in next) return <Agreeing everybody={next} onClose={() => show(later)} />;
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
