import type { ReactNode } from 'react';
import { quoteText } from '../../api';
import { Code } from '../../mail/Code';
import { titles } from '../../mail/guards';
import { DurationInput, RemoveButton, Several, including, type Editing } from '../../mail/inputs';
import { withOptions, type Options } from '../../mail/options';
import { unquote } from '../../mail/text';
import type { Definition } from '../../mail/triggers';
import { Button, Card, Checkbox, Plain, Select, TextField, visible } from '../../ui';
import { readable } from '../../ui/names';
import type { Draft, Header } from './draft';
import { useFieldOffers } from './fields';
import { canShareReceiver } from './opening';

interface Props extends Editing<Draft> {
  /** What the server shows of the address that the trigger has. */
  stored?: string;
  /** The original of a copy, whose receiver it can share. */
  previous?: Definition;
  /** The receiver of its channel, which serves if it gets none of its own. */
  ofChannel?: string;
  children: ReactNode;
}

/** Where a trigger sends, and what. */
export function Receiver({ stored, previous, ofChannel, children, value: draft, onChange }: Props) {
  const isShared = draft.sameReceiverAs !== undefined;
  const isTopic = (draft.url.trim() || stored)?.startsWith('kafka:') === true;
  const usesChannel = Boolean(ofChannel) && !stored && draft.url.trim() === '';
  const advice = stored
    ? 'The whole address is kept secret. Leave this empty to keep it.'
    : 'The webhook address of your mail tool or of another system. It is kept secret.';
  return (
    <Card title="Receiver">
      {children}
      {previous && canShareReceiver(previous) && (
        <div className="guard">
          <Checkbox
            isSelected={isShared}
            onChange={(isOn) => onChange({ ...draft, url: '', sameReceiverAs: isOn ? previous.name : undefined })}
          >
            {`The same receiver as “${visible(previous.name)}”`}
          </Checkbox>
          <p className="description">
            <Plain>{`${previous.receiver}, with the same address, headers and signing secret.`}</Plain>
          </p>
        </div>
      )}
      {!isShared && (
        <TextField
          label="Address (URL)"
          placeholder={stored ? `${stored} (unchanged)` : ofChannel ? `${ofChannel} (the channel’s)` : 'https://'}
          description={advice}
          value={draft.url}
          onChange={(url) => onChange({ ...draft, url })}
        />
      )}
      <Fields value={draft} onChange={onChange} />
      {!isShared && ((!isTopic && !usesChannel) || draft.headers.length > 0) && (
        <Headers value={draft.headers} onChange={(headers) => onChange({ ...draft, headers })} />
      )}
      <Request isTopic={isTopic} value={draft.options} onChange={(options) => onChange({ ...draft, options })} />
    </Card>
  );
}

function Fields({ value: draft, onChange }: Editing<Draft>) {
  const { options, implied, idOf } = useFieldOffers()(draft.on);
  const shown = draft.fields.length > 0 ? draft.fields.map(idOf) : implied;
  // A field that stays keeps its spelling.
  const spelled = (id: string) => draft.fields.find((field) => idOf(field) === id) ?? id;
  return (
    <div className="field" role="group" aria-label="Data to send">
      <span className="label">Data to send, beside the contact's id</span>
      <Several
        label="Add data"
        options={options}
        other={(field) => (/^\w+$/.test(field) ? readable(field) : <Code text={field} instead="a computed value" />)}
        value={shown}
        onChange={(ids) => onChange({ ...draft, fields: ids.map(spelled) })}
      />
    </div>
  );
}

function Headers({ value: headers, onChange }: Editing<Header[]>) {
  return (
    <div className="field" role="group" aria-label="Headers">
      <span className="label">Headers, such as the receiver's API key. Their values are kept secret</span>
      {headers.map((header, i) => (
        <div key={i} className="header-row">
          <TextField
            hideLabel
            label="Header name"
            placeholder="Authorization"
            isReadOnly={header.isStored}
            value={header.name}
            onChange={(name) => onChange(headers.with(i, { ...header, name }))}
          />
          <TextField
            hideLabel
            label="Header value"
            autoComplete="off"
            placeholder={header.isStored ? '•••••••• (unchanged)' : 'Bearer …'}
            value={header.value}
            onChange={(value) => onChange(headers.with(i, { ...header, value }))}
          />
          <RemoveButton what={`the header ${header.name}`} onPress={() => onChange(headers.toSpliced(i, 1))} />
        </div>
      ))}
      <div className="row">
        <Button variant="link" onPress={() => onChange([...headers, { name: '', value: '', isStored: false }])}>
          Add a header
        </Button>
      </div>
    </div>
  );
}

const methods = ['POST', 'PUT', 'PATCH', 'DELETE'].map((id) => ({ id, label: id }));
const withControls = new Set([...Object.keys(titles), 'zone', 'channel', 'record_holdout', 'batch', 'retry', 'method', 'path', 'body']);

/** The options that few need. */
function Request({ isTopic, value: options, onChange }: Editing<Options> & { isTopic: boolean }) {
  const set = (changes: Partial<Options>) => onChange(withOptions(options, changes));
  const text = (name: string) => ({
    value: unquote(options[name] ?? ''),
    onChange: (typed: string) => set({ [name]: typed ? quoteText(typed) : undefined }),
  });
  const kept = Object.entries(options).filter(([name]) => !withControls.has(name));
  const method = text('method');
  return (
    <details className="request">
      <summary>Retries, batches and the form of the request</summary>
      <div className="stack">
        <div className="row">
          When the receiver fails, keep trying for
          <DurationInput label="Keep trying for" value={options.retry ?? '1h'} onChange={(retry) => set({ retry })} />
        </div>
        <div className="row">
          Put up to
          <TextField
            hideLabel
            label="Messages in one request"
            className="amount"
            placeholder="100"
            value={options.batch ?? ''}
            onChange={(typed) => /^\d*$/.test(typed) && set({ batch: typed || undefined })}
          />
          messages into one request
        </div>
        {!isTopic && (
          <>
            <div className="header-row">
              <Select label="Method" options={including(methods, method.value)} value={method.value || 'POST'} onChange={method.onChange} />
              <TextField label="Path after the address" placeholder="/members/{contact}" {...text('path')} />
            </div>
            <TextField
              label="Own body (JSON)"
              rows={3}
              placeholder={'{"to": {email}, "template": "reminder"}'}
              description="A name in braces stands for that data. Without a body of your own, Muster sends its usual one."
              {...text('body')}
            />
          </>
        )}
        {kept.length > 0 && (
          <p className="muted wrap">
            These stay as they are:{' '}
            <Code text={kept.map((pair) => pair.join(' = ')).join(', ')} instead="settings that were written as code" />
          </p>
        )}
      </div>
    </details>
  );
}
