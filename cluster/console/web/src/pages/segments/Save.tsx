import { useState } from 'react';
import { useAccess, useAction, useClient, useRefresh, useRemote } from '../../api';
import { countEach, type Count } from '../../builder/counting';
import { Checkbox, FormDialog, Loaded, Notice, Plain, Statement, TextField, formatNumber, navigate, segmentLink, sentence } from '../../ui';
import { createStatement, inSegment, type Kind, type Saved } from './saved';

interface Props {
  /** The canonical text of the condition. */
  where: string;
  onClose: () => void;
}

const kinds: [Kind, string, string][] = [
  ['plain', 'Plain', 'Worked out whenever it is used, so it is always up to date.'],
  ['live', 'Live', 'Also records who enters and who leaves, and can fire triggers.'],
  ['static', 'Static', 'The members of this moment, as a list that stays as it is.'],
];

function KindChoice({ offered, value, onChange }: { offered: Kind[]; value: Kind; onChange: (kind: Kind) => void }) {
  return (
    <div className="kinds" role="radiogroup" aria-label="Kind">
      {kinds
        .filter(([kind]) => offered.includes(kind))
        .map(([kind, label, description]) => (
          <label key={kind} className="choice">
            <input type="radio" name="kind" checked={kind === value} onChange={() => onChange(kind)} />
            <span>
              <strong>{label}</strong> <span className="muted small">{description}</span>
            </span>
          </label>
        ))}
    </div>
  );
}

/** Runs the statement, and opens the segment as it is stored now. */
function useSave(statement: string, name: string) {
  const client = useClient();
  const refresh = useRefresh();
  return useAction(async () => {
    await client.query(statement);
    refresh();
    navigate(segmentLink(name), { replace: true });
  });
}

export function SaveNew({ where, onClose }: Props) {
  const [name, setName] = useState('');
  const [kind, setKind] = useState<Kind>('plain');
  const offered: Kind[] = useAccess().can('read') ? ['plain', 'live', 'static'] : ['plain', 'live'];
  const statement = createStatement(name.trim() || 'name', kind, where);
  const action = useSave(statement, name.trim());
  return (
    <FormDialog title="Save the segment" submitLabel="Save" isDisabled={name.trim() === ''} action={action} onClose={onClose}>
      <TextField label="Name" autoFocus value={name} onChange={setName} />
      <KindChoice offered={offered} value={kind} onChange={setKind} />
      <Statement text={statement} />
    </FormDialog>
  );
}

/** Replaces a segment, after it has shown who enters and leaves by that, and what triggers get. */
export function SaveChanges({ saved, where, onClose }: Props & { saved: Saved }) {
  const [kind, setKind] = useState(saved.kind);
  const [silent, setSilent] = useState(false);
  const seesTriggers = useAccess().can('export');
  const trial = createStatement(saved.name, kind, where, saved, ['dry_run']);
  const effects = useRemote(trial, async (client, signal) => {
    // CASE makes false of a condition that is unknown: such a contact is no member.
    const [before, after] = [inSegment(saved.name), `CASE WHEN ${where} THEN TRUE ELSE FALSE END`];
    const [enter, leave, stay] = await countEach(
      client,
      [`(${where}) AND NOT ${before}`, `${before} AND NOT ${after}`, `${before} AND (${where})`],
      signal,
    );
    const { message = '' } = seesTriggers ? await client.query(trial, { signal }) : {};
    return { enter, leave, stay, triggers: /would be replaced; (.*)$/s.exec(message)?.[1] };
  });
  const statement = createStatement(saved.name, kind, where, saved, silent ? ['triggers = false'] : []);
  const action = useSave(statement, saved.name);
  return (
    <FormDialog
      title={
        <>
          Save changes to <Plain>{saved.name}</Plain>
        </>
      }
      submitLabel="Save"
      isDisabled={effects.pending}
      action={action}
      onClose={onClose}
    >
      <Loaded remote={effects}>
        {({ enter, leave, stay, triggers }) => (
          <>
            <div className="effects">
              <Effect label="enter" count={enter} />
              <Effect label="leave" count={leave} />
              <Effect label="stay" count={stay} />
            </div>
            {triggers && <Notice tone="warning">{sentence(triggers)}</Notice>}
            {!seesTriggers && <Notice>Your roles do not show whether this change fires triggers.</Notice>}
          </>
        )}
      </Loaded>
      {(silent || effects.data?.triggers || effects.error || !seesTriggers) && (
        <Checkbox isSelected={silent} onChange={setSilent}>
          Fire no trigger for this change
        </Checkbox>
      )}
      <KindChoice offered={['plain', 'live']} value={kind} onChange={setKind} />
      {saved.kind === 'live' && kind !== 'live' && <Notice tone="warning">The record of who entered and left is lost.</Notice>}
      <Statement text={statement} />
    </FormDialog>
  );
}

function Effect({ label, count }: { label: string; count: Count | undefined }) {
  return (
    <p>
      <strong>{typeof count === 'number' ? formatNumber(count) : 'few'}</strong> {label}
    </p>
  );
}
