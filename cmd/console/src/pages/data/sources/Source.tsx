import { useState } from 'react';
import { numberOf, quoteName, textOf, useAccess, useZone, type RequestError, type Row, type Schema } from '../../../api';
import { Badge, Button, Card, Dialog, Figures, LinkButton, MenuButton, Notice, Plain, useNames, type Tone } from '../../../ui';
import { formatCell, formatCount, formatDuration, formatTime, sentence } from '../../../ui';
import { Confirm } from '../../../ui/Confirm';
import { definitionOf, type Definition } from './definition';
import { ParkedMessages } from './Parked';
import { SourceForm, Uncopied } from './SourceForm';
import { connectLink, showSources } from './sources';

const tones: Record<string, Tone> = { running: 'good', failing: 'bad', stopped: 'bad' };

const changes = {
  pause: {
    verb: 'PAUSE',
    words: 'Pause',
    effect: 'It takes no data until it is resumed. Senders try again for a while, and then give up.',
  },
  resume: { verb: 'RESUME', words: 'Resume', effect: 'It takes data again.' },
  resend: { verb: 'RESEND PARKED OF', words: 'Try again', effect: 'The messages that were set aside are stored if they fit now.' },
  giveUp: { verb: 'DROP PARKED OF', words: 'Give up', effect: 'The messages that were set aside are deleted for good.' },
  drop: {
    verb: 'DROP',
    words: 'Delete',
    effect:
      'Its key stops working at once, and the messages that were set aside are deleted. The contacts and events that it has brought stay.',
  },
};

/** One row of SHOW SOURCES, and what can be done about it. */
export function Source({ row, schema }: { row: Row; schema: Schema }) {
  const access = useAccess();
  const mayChange = access.can('define', 'ingest');
  const [open, setOpen] = useState<keyof typeof changes | 'parked' | 'edit'>();
  const [uncopied, setUncopied] = useState<RequestError>();
  const onSaved = (_name: string, _message: string, error?: RequestError) => {
    setUncopied(error);
    setOpen(undefined);
  };
  const close = () => setOpen(undefined);
  const name = textOf(row.name);
  const definition = definitionOf(row);
  const halting = row.state === 'paused' || row.state === 'stopped' ? 'resume' : 'pause';
  const hasParked = Number(row.parked) > 0;
  const change = open === undefined || open === 'parked' || open === 'edit' ? undefined : changes[open];
  const entry = (id: keyof typeof changes, label = changes[id].words) => ({ label: `${label}…`, onAction: () => setOpen(id) });
  const ofParked = hasParked ? [entry('resend', 'Try again what was set aside'), entry('giveUp', 'Give up what was set aside')] : [];
  return (
    <Card title={name} aside={<Badge tone={tones[textOf(row.state)]}>{textOf(row.state)}</Badge>} statement={showSources}>
      <State row={row} definition={definition} />
      <div className="row">
        {definition && <LinkButton href={connectLink(name)}>Set up and test</LinkButton>}
        {definition && mayChange && <Button onPress={() => setOpen('edit')}>Edit</Button>}
        {hasParked && access.can('personal') && <Button onPress={() => setOpen('parked')}>Show what was set aside</Button>}
        {mayChange && <MenuButton label="More" items={[entry(halting), ...ofParked, entry('drop')]} />}
      </div>
      <Uncopied error={uncopied} />
      {open === 'edit' && definition && <SourceForm initial={definition} isNew={false} schema={schema} onSaved={onSaved} onClose={close} />}
      {open === 'parked' && (
        <Dialog wide title="Messages that arrived, but did not fit" onClose={close}>
          <ParkedMessages name={name} />
          <div className="row end">
            <Button onPress={close}>Close</Button>
          </div>
        </Dialog>
      )}
      {change && (
        <Confirm
          title={<Plain>{name}</Plain>}
          statement={`${change.verb} SOURCE ${quoteName(name)}`}
          submitLabel={change.words}
          danger={change.verb.startsWith('DROP')}
          onClose={close}
        >
          <p>{change.effect}</p>
        </Confirm>
      )}
    </Card>
  );
}

function delayOf({ lag, lag_seconds }: Row): { value: string; remark?: string } {
  const value = Number(lag_seconds) === 0 && !numberOf(lag) ? 'none' : formatDuration(`${textOf(lag_seconds)}s`);
  return { value, remark: numberOf(lag) ? formatCount(textOf(lag), 'message') : undefined };
}

function State({ row, definition }: { row: Row; definition?: Definition }) {
  const zone = useZone();
  const names = useNames();
  const count = (column: string) => formatCell(row[column], 'INT', zone);
  const remark = (column: string, words: string) => (numberOf(row[column]) ? `${count(column)} ${words}` : undefined);
  const at = (column: string) => `${formatTime(textOf(row[column]), zone)} (${zone})`;
  const figures = [
    { label: 'Received', value: count('received'), remark: remark('unmatched', 'found no contact') },
    { label: 'Stored', value: count('stored'), remark: remark('duplicates', 'came twice') },
    { label: 'Set aside', value: count('parked'), remark: remark('lost', 'more were lost') },
    { label: 'Refused requests', value: count('refused') },
    ...(row.kind === 'kafka' ? [{ label: 'Delay', ...delayOf(row) }] : []),
  ];
  const origin = definition?.provider.label ?? `The topic ${textOf(row.topic)}`;
  const target = row.into === null || row.into === 'contacts' ? '' : `, stored as “${names.event(textOf(row.into))}”`;
  return (
    <>
      <p className="wrap">
        <Plain>{`${origin}${target}.`}</Plain>{' '}
        <span className="muted">
          {row.last_at ? `The last message came at ${at('last_at')}.` : 'No message has come since the server started.'}
        </span>
      </p>
      <Figures figures={figures} />
      {row.error && (
        <Notice tone={row.state === 'running' ? 'neutral' : 'warning'}>
          Last error{row.error_at && ` at ${at('error_at')}`}: {sentence(textOf(row.error))}
        </Notice>
      )}
    </>
  );
}
