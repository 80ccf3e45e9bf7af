import { useState } from 'react';
import { quoteName, quoteText, textOf, useAccess, useChange, useQuery, useRemote, useSchema } from '../../api';
import { isUnderWay, useCampaigns, type Campaign } from '../../mail/campaigns';
import { ConsentQuestion } from '../../mail/Channels';
import { channelOptions, onlyChannel, useChannels, type Channel } from '../../mail/channels';
import { ConditionRows } from '../../mail/ConditionRows';
import { campaignLink } from '../../mail/days';
import { HoldOutField } from '../../mail/HoldOutField';
import { DurationInput, Several, type Editing } from '../../mail/inputs';
import { withOptions, type Options } from '../../mail/options';
import { Problems } from '../../mail/Problems';
import { areFinished } from '../../mail/rows';
import { listItems, requoted, unquote } from '../../mail/text';
import { useUnsaved } from '../../mail/unsaved';
import { Button, Card, Checkbox, ContactsLink, ErrorNote, Loaded, Page, Plain, Select, TextField } from '../../ui';
import { formatNumber, href, navigate, useNames, useRoute, type Option } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { ConsentApart } from '../data/sources/joining';
import { audienceOf, everybody, openDraft, problemsOf, saving, type Draft } from './draft';
import { TimingFields } from './TimingFields';
import { VariantFields } from './VariantFields';

/** The form of the draft `name`, or of a new campaign. */
export function Editor({ name }: { name?: string }) {
  const [{ params }, channels, campaigns] = [useRoute(), useChannels(), useCampaigns()];
  const opened = useRemote('draft', (client, signal) => openDraft(client, name, params, signal));
  return (
    <Page title={name === undefined ? 'New campaign' : `Edit ${name}`} parent={{ label: 'Campaigns', href: href(['campaigns']) }}>
      <ConsentQuestion />
      <ConsentApart hasLink />
      {opened.data && channels.data && campaigns.data ? (
        <Form {...opened.data} channels={channels.data} campaigns={campaigns.data} />
      ) : (
        <Loaded<unknown> remote={[opened, channels].find(({ data }) => !data) ?? campaigns}>{() => null}</Loaded>
      )}
    </Page>
  );
}

function Form({ channels, campaigns, ...opened }: { draft: Draft; stored?: Campaign; channels: Channel[]; campaigns: Campaign[] }) {
  // A change is measured against what the form began with, even if the page is renewed.
  const [stored] = useState(opened.stored);
  const { value: typed, onChange, forget } = useUnsaved(stored?.version ?? '', opened.draft);
  const [wasRefused, setRefused] = useState(false);
  const draft = { ...typed, options: withOptions(typed.options, { channel: typed.options.channel ?? onlyChannel(channels) }) };
  const options = { value: draft.options, onChange: (changed: Options) => onChange({ ...draft, options: changed }) };
  const problems = [...problemsOf(draft), ...(channels.length > 0 && !draft.options.channel ? ['Choose the channel.'] : [])];
  const leave = (to: string) => {
    forget();
    navigate(to, { replace: true });
  };
  const change = saving(draft, stored, campaigns);
  const save = useChange(change, () => leave(campaignLink(draft.name.trim())));
  return (
    <div className="with-side trigger-form">
      <div className="stack">
        <Card title="Who gets it">
          <Audience isNew={!stored} campaigns={campaigns} value={draft} onChange={onChange} />
          <VariantFields {...options} />
          <HoldOutField {...options} />
        </Card>
        <Card title="When and how">
          <TimingFields {...options} />
          <Delivery channels={channelOptions(channels)} {...options} />
          <p className="muted small">
            A campaign goes out once. For every week or every weekday,{' '}
            <a href={href(['triggers', 'new'], { repeats: '1' })}>send on a schedule</a>.
          </p>
        </Card>
      </div>
      <Card title="As of now" className="in-view" statement={change.statement}>
        {draft.segment !== '' && areFinished(draft.onlyIf) && <Numbers draft={draft} audience={audienceOf(draft, campaigns)} />}
        <p className="muted">Saving sends nothing. You review the draft next.</p>
        {wasRefused && <Problems problems={problems} />}
        {save.error && <ErrorNote error={save.error} />}
        <div className="row end">
          <Button onPress={() => leave(stored ? campaignLink(stored.name) : href(['campaigns']))}>Discard</Button>
          <Button variant="primary" isPending={save.pending} onPress={() => (problems.length > 0 ? setRefused(true) : save.run())}>
            Save the draft
          </Button>
        </div>
      </Card>
    </div>
  );
}

function Audience({ isNew, campaigns, value: draft, onChange }: Editing<Draft> & { isNew: boolean; campaigns: Campaign[] }) {
  const segments = useSegmentOptions().data ?? [];
  const sent = campaigns.flatMap(({ name, row }) => (row.sent_at ? { id: name, label: name } : []));
  const others = segments.filter(({ id }) => id !== draft.segment);
  const set = (changes: Partial<Draft>) => onChange({ ...draft, ...changes });
  const several = (key: 'alsoTo' | 'notTo' | 'without', title: string, label: string, options: Option[]) =>
    options.length + draft[key].length > 0 && (
      <div className="field" role="group" aria-label={title}>
        <span className="label">{title}</span>
        <Several {...{ label, options }} value={draft[key]} onChange={(chosen) => set({ [key]: chosen })} />
      </div>
    );
  return (
    <>
      <div className="row fields">
        <TextField
          label="Name"
          placeholder="Spring sale"
          autoFocus={isNew}
          isReadOnly={!isNew}
          value={draft.name}
          onChange={(name) => set({ name })}
        />
        <Select
          label="Segment"
          options={[...segments, { id: everybody, label: 'All contacts' }]}
          value={draft.segment || null}
          onChange={(segment) => set({ segment })}
        />
      </div>
      <div className="row fields">
        {draft.segment !== everybody && several('alsoTo', 'Also send to', 'Include more', others)}
        {several('notTo', 'Do not send to', 'Exclude some', others)}
        {several('without', 'Leave out those who got', 'Add a campaign', sent)}
      </div>
      {campaigns.some((one) => draft.without.includes(one.name) && isUnderWay(one)) && (
        <p className="muted small">A campaign that has not ended counts with all its recipients, even those whose mail still waits.</p>
      )}
      {draft.test && (
        <p className="muted small">
          <Plain>{`It goes to those who were not in the test “${draft.test}”.`}</Plain>
        </p>
      )}
      <ConditionRows label="Only contacts who match" value={draft.onlyIf} onChange={(onlyIf) => set({ onlyIf })} />
    </>
  );
}

const noFallback = { fallback: undefined, fallback_after: undefined, fallback_body: undefined };

function Delivery({ channels, value: options, onChange }: Editing<Options> & { channels: Option[] }) {
  const [names, attributes, mayUsePersonal] = [useNames(), useSchema().data?.attributes ?? [], useAccess().can('personal')];
  const set = (changes: Partial<Options>) => onChange(withOptions(options, changes));
  const body = (option: string, label: string) => (
    <TextField
      label={label}
      rows={3}
      placeholder={'{"to": {address}, "template": {campaign}}'}
      value={unquote(options[option] ?? '')}
      onChange={(typed) => set({ [option]: typed ? quoteText(typed) : undefined })}
    />
  );
  const fallbacks = [{ id: '-', label: 'none' }, ...channels.filter(({ id }) => id !== options.channel)];
  const data = attributes.flatMap(({ name, personal }) =>
    personal && !mayUsePersonal ? [] : { id: quoteName(name), label: names.attribute(name) },
  );
  return (
    <>
      <div className="row fields">
        <Select
          label="Channel"
          options={channels}
          value={options.channel ?? null}
          onChange={(channel) => set({ channel, ...(channel === options.fallback && noFallback) })}
        />
        {channels.length > 1 && (
          <Select
            label="Fall-back for those out of its reach"
            options={fallbacks}
            value={options.fallback ?? '-'}
            onChange={(id) => set(id === '-' ? noFallback : { fallback: id })}
          />
        )}
      </div>
      {options.fallback && (
        <div className="row">
          <Checkbox isSelected={'fallback_after' in options} onChange={(isOn) => set({ fallback_after: isOn ? '2d' : undefined })}>
            Also for those who do not open or click in time
          </Checkbox>
          {options.fallback_after && (
            <DurationInput label="Time to open" value={options.fallback_after} onChange={(after) => set({ fallback_after: after })} />
          )}
        </div>
      )}
      <div className="field" role="group" aria-label="Data to send">
        <span className="label">Data to send, beside address, campaign and variant</span>
        <Several
          label="Add data"
          options={data}
          value={listItems(options.fields?.slice(1, -1) ?? '').map(requoted)}
          onChange={(fields) => set({ fields: fields.length > 0 ? `(${fields.join(', ')})` : undefined })}
        />
      </div>
      <details className="request">
        <summary>The form of the request</summary>
        <div className="stack">
          {body('body', 'Own body (JSON)')}
          {options.fallback && body('fallback_body', 'Own body of the fall-back (JSON)')}
        </div>
      </details>
    </>
  );
}

function Numbers({ draft, audience }: { draft: Draft; audience: string }) {
  const reachable = [draft.options.channel, draft.options.fallback]
    .flatMap((channel) => (channel ? `REACHABLE BY ${channel}` : []))
    .join(' OR ');
  const figures = Object.entries({ Audience: audience, ...(reachable && { Reachable: `${audience} AND (${reachable})` }) });
  const counts = useQuery(
    `SELECT ${figures.map(([, condition], i) => `count(*) FILTER (WHERE ${condition}) AS count_${i}`).join(', ')} FROM contacts`,
  );
  return (
    <Loaded remote={counts}>
      {({ rows }) => (
        <dl className="figures">
          {figures.map(([label, condition], i) => (
            <div key={label}>
              <dt className="label">{label}</dt>
              <dd>
                <ContactsLink condition={condition} title={label}>
                  {formatNumber(textOf(rows[0]?.[i])) || '…'}
                </ContactsLink>
              </dd>
            </div>
          ))}
        </dl>
      )}
    </Loaded>
  );
}
