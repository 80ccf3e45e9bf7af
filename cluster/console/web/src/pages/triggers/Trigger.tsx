import { useState } from 'react';
import { quoteName, textOf, useAccess, useAction, useClient, useQuery, useRefresh, useZone, type Row } from '../../api';
import { AnswerTable, Badge, Button, Card, Dialog, Empty, ErrorNote, Loaded, MenuButton, Notice, Plain, Select } from '../../ui';
import { Figures, formatCell, formatDuration, formatTime, segmentLink, sentence, type Tone } from '../../ui';
import { Confirm } from '../../ui/Confirm';

const tones: Record<string, Tone> = { active: 'good', retrying: 'warning', stalled: 'bad' };

const starts = [
  { id: 'stop', label: 'Where it stopped', clause: '', effect: 'It sends all that has happened since.' },
  { id: 'now', label: 'From now on', clause: ' FROM NOW', effect: 'It gives up all that is not sent yet, also what is parked or waits.' },
  {
    id: 'start',
    label: 'With all members',
    clause: ' FROM START',
    effect: 'It sends every member as entered, also those that were sent before.',
  },
] as const;

interface DialogProps {
  name: string;
  onDone: (message: string) => void;
  onClose: () => void;
}

function Resume({ name, ...dialog }: DialogProps) {
  const [chosen, setChosen] = useState<string>();
  const start = starts.find(({ id }) => id === chosen) ?? starts[0];
  const statement = `RESUME TRIGGER ${quoteName(name)}${start.clause}`;
  return (
    <Confirm {...dialog} title={<Plain>{`Resume ${name}`}</Plain>} statement={statement} submitLabel="Resume">
      <Select label="Go on" options={starts} value={start.id} onChange={setChosen} description={start.effect} />
    </Confirm>
  );
}

function Drop({ name, ...dialog }: DialogProps) {
  return (
    <Confirm
      {...dialog}
      title={<Plain>{`Delete ${name}?`}</Plain>}
      statement={`DROP TRIGGER ${quoteName(name)}`}
      submitLabel="Delete"
      danger
    >
      <p>It sends nothing more, and what is parked or waits is given up. Its segment stays.</p>
    </Confirm>
  );
}

function GiveUp({ name, ...dialog }: DialogProps) {
  const statement = `DROP PARKED OF TRIGGER ${quoteName(name)}`;
  return (
    <Confirm {...dialog} title="Give up what is parked?" statement={statement} submitLabel="Give up" danger>
      <p>The receiver will never get these transitions.</p>
    </Confirm>
  );
}

function Transitions({ name, title, statement, onClose }: DialogProps & { title: string; statement: string }) {
  const listed = useQuery(statement);
  return (
    <Dialog wide title={<Plain>{name}</Plain>} onClose={onClose}>
      <Card title={title} statement={statement}>
        <Loaded remote={listed}>
          {({ columns, rows }) => {
            const isShown = (_: unknown, i: number) => columns[i]?.name !== 'key';
            const answer = { columns: columns.filter(isShown), rows: rows.map((row) => row.filter(isShown)) };
            return rows.length === 0 ? <Empty title="There are none" /> : <AnswerTable label={title} answer={answer} />;
          }}
        </Loaded>
      </Card>
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  );
}

const Parked = (props: DialogProps) => (
  <Transitions {...props} title="Parked" statement={`SHOW PARKED OF TRIGGER ${quoteName(props.name)}`} />
);
const Held = (props: DialogProps) => (
  <Transitions {...props} title="Waiting and held back" statement={`SHOW HELD OF TRIGGER ${quoteName(props.name)}`} />
);

const dialogs = { Resume, Drop, GiveUp, Parked, Held };

function State({ row }: { row: Row }) {
  const zone = useZone();
  const count = (column: string) => formatCell(row[column], 'INT', zone);
  const figures = [
    { label: 'Delivered', value: count('delivered') },
    {
      label: 'Lag',
      value: row.lag_seconds === null ? '–' : Number(row.lag_seconds) === 0 ? 'none' : formatDuration(`${textOf(row.lag_seconds)}s`),
    },
    { label: 'Parked', value: count('parked') },
    { label: 'Waiting', value: count('waiting'), remark: textOf(row.waiting_for) },
    { label: 'Held back', value: count('held_back'), remark: textOf(row.held_back_by) },
  ];
  return (
    <>
      <p className="wrap">
        Tells <Plain>{textOf(row.receiver)}</Plain> who has {row.sends === 'both' ? 'entered or left' : textOf(row.sends)}{' '}
        <a href={segmentLink(textOf(row.segment))}>
          <Plain>{textOf(row.segment)}</Plain>
        </a>
        .{' '}
        <code className="muted">
          <Plain>{textOf(row.options)}</Plain>
        </code>
      </p>
      <Figures figures={figures} />
      {row.last_error && (
        <Notice tone={row.state === 'active' ? 'neutral' : 'warning'}>
          Last error{row.error_at && ` at ${formatTime(textOf(row.error_at), zone)} (${zone})`}: {sentence(textOf(row.last_error))}
        </Notice>
      )}
    </>
  );
}

/** One row of SHOW TRIGGERS, and what can be done about it. */
export function Trigger({ row, onDone }: { row: Row; onDone: (message: string) => void }) {
  const client = useClient();
  const refresh = useRefresh();
  const mayChange = useAccess().can('define', 'export');
  const [open, setOpen] = useState<keyof typeof dialogs>();
  const name = textOf(row.trigger);
  const change = useAction(async (verb: 'PAUSE' | 'RESEND PARKED OF') => {
    onDone((await client.query(`${verb} TRIGGER ${quoteName(name)}`)).message ?? '');
    refresh();
  });
  const isPaused = row.state === 'paused';
  const hasParked = Number(row.parked) > 0;
  const more = [
    { label: 'Show what waits or was held back', onAction: () => setOpen('Held') },
    { label: 'Give up what is parked…', isDisabled: !mayChange || !hasParked, onAction: () => setOpen('GiveUp') },
    { label: 'Delete…', isDisabled: !mayChange, onAction: () => setOpen('Drop') },
  ];
  const Opened = open && dialogs[open];
  return (
    <Card title={name} aside={<Badge tone={tones[textOf(row.state)]}>{textOf(row.state)}</Badge>} statement="SHOW TRIGGERS">
      <State row={row} />
      {change.error && <ErrorNote error={change.error} />}
      <div className="row">
        {mayChange && (
          <Button isPending={change.pending} onPress={() => (isPaused ? setOpen('Resume') : change.run('PAUSE'))}>
            {isPaused ? 'Resume…' : 'Pause'}
          </Button>
        )}
        {hasParked && <Button onPress={() => setOpen('Parked')}>Show parked</Button>}
        {hasParked && mayChange && (
          <Button isPending={change.pending} onPress={() => change.run('RESEND PARKED OF')}>
            Resend parked
          </Button>
        )}
        <MenuButton label="More" items={more} />
      </div>
      {Opened && <Opened name={name} onDone={onDone} onClose={() => setOpen(undefined)} />}
    </Card>
  );
}
