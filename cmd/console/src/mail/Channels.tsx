import { useState } from 'react';
import { textOf, useAccess, useQuery } from '../api';
import { Button, Card, ContactsLink, Loaded, Notice, Plain, Table, formatNumber, useNames, visible } from '../ui';
import type { TableColumn } from '../ui';
import { ChannelDialog } from './ChannelDialog';
import { channelNamed, reachableBy, useChannels, type Channel } from './channels';
import { Condition } from './Condition';
import './mail.css';
import { triggerLink, useTriggers } from './triggers';

export function Reachable({ channel }: { channel: string }) {
  const { data, pending } = useQuery(`COUNT ${reachableBy(channel)}`);
  const count = data?.rows[0]?.[0];
  return (
    <span aria-busy={pending}>
      {count ? (
        <ContactsLink condition={reachableBy(channel)} title={`Reachable by ${channel}`}>
          {formatNumber(textOf(count))}
        </ContactsLink>
      ) : (
        '–'
      )}
    </span>
  );
}

/** Asks for consent as long as the base has no channel. */
export function ConsentQuestion() {
  const [channels, mayDeclare] = [useChannels(), useAccess().can('define', 'export')];
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {channels.data?.length === 0 && (
        <Notice tone="warning">
          <div>
            <strong>Which column says who has agreed to mail?</strong> No campaign goes out until that is answered
            {mayDeclare ? '.' : ' by somebody with the roles define and export.'}
          </div>
          {mayDeclare && (
            <Button variant="primary" onPress={() => setOpen(true)}>
              Choose the column…
            </Button>
          )}
        </Notice>
      )}
      {isOpen && <ChannelDialog isFirst onClose={() => setOpen(false)} />}
    </>
  );
}

/** The declared channels, or the question for the first. */
export function Channels() {
  const [channels, names, mayDeclare] = [useChannels(), useNames(), useAccess().can('define', 'export')];
  const [opened, setOpened] = useState<{ stored?: Channel }>();
  const columns: TableColumn<Channel>[] = [
    {
      title: 'Channel',
      cell: ({ name }) => (
        <strong>
          <Plain>{name}</Plain>
        </strong>
      ),
    },
    { title: 'Address', cell: ({ address }) => <Plain>{names.attribute(address)}</Plain> },
    { title: 'Consent', cell: ({ consent }) => <Condition text={consent} /> },
    { title: 'Receiver', cell: ({ receiver }) => <Plain>{receiver || 'none'}</Plain> },
    { title: 'Reachable', numeric: true, cell: ({ name }) => <Reachable channel={name} /> },
    {
      title: 'Change',
      hideTitle: true,
      cell: (stored) =>
        mayDeclare &&
        stored.consent && (
          <Button variant="link" aria-label={`Change ${visible(stored.name)}`} onPress={() => setOpened({ stored })}>
            Change…
          </Button>
        ),
    },
  ];
  const add = mayDeclare && <Button onPress={() => setOpened({})}>Add a channel…</Button>;
  return (
    <>
      <ConsentQuestion />
      <Loaded remote={channels}>
        {(all) =>
          all.length > 0 && (
            <Card title="Who may be reached" aside={add} statement="SHOW CHANNELS">
              <Table label="Channels" columns={columns} rows={all} rowKey={({ name }) => name} />
            </Card>
          )
        }
      </Loaded>
      {opened && <ChannelDialog {...opened} isFirst={false} onClose={() => setOpened(undefined)} />}
    </>
  );
}

/** Names the triggers that are on no declared channel: all of them, or `only` one. */
export function Unchecked({ only }: { only?: string }) {
  const [channels, triggers] = [useChannels().data, useTriggers({ isAsked: useAccess().can('export') }).data ?? []];
  const unchecked = triggers
    .map(({ definition }) => definition)
    .filter(({ name, options }) => name === (only ?? name) && !channelNamed(channels, options.channel));
  if (!channels || unchecked.length === 0) return null;
  return (
    <Notice tone="warning">
      <div>
        On no channel, and so not stopped by an unsubscribe:{' '}
        {unchecked.map(({ name }, i) => (
          <span key={name}>
            {i > 0 && ', '}
            <a className="contacts-link" aria-label={`Choose a channel for ${visible(name)}`} href={triggerLink(name, 'edit')}>
              <Plain>{name}</Plain>
            </a>
          </span>
        ))}
        . Give each trigger that sends marketing a channel.
      </div>
    </Notice>
  );
}
