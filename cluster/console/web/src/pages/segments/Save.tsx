import { useEffect, useState } from 'react';
import { useAccess, useAction, useClient, useRefresh, useRemote } from '../../api';
import { countEach, type Count } from '../../builder/counting';
import {
  Checkbox,
  Dialog,
  FormDialog,
  Loaded,
  Notice,
  Plain,
  Statement,
  TextField,
  formatNumber,
  navigate,
  segmentLink,
  sentence,
} from '../../ui';
import { createStatement, inSegment, type Kind, type Saved } from './saved';
import { BothDefinitions, StaleChoice, useStored } from './Stale';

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

export function SaveNew({ where, onClose, proposedName = '' }: Props & { proposedName?: string }) {
  const [name, setName] = useState(proposedName);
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

/** Saves an edit of a segment. It replaces only the version that the edit started from, or one that the user has seen beside the edit. */
export function SaveChanges({ name, startedFrom, ...props }: Props & { name: string; startedFrom: string | undefined }) {
  const remote = useStored(name);
  const [accepted, setAccepted] = useState<string>();
  const [savesNew, setSavesNew] = useState(false);
  const stored = remote.pending ? undefined : remote.data;
  if (savesNew) return <SaveNew {...props} proposedName={stored ? '' : name} />;
  if (stored === undefined) {
    return (
      <Dialog title={<ChangesTitle name={name} />} onClose={props.onClose}>
        <Loaded remote={{ ...remote, data: undefined }}>{() => null}</Loaded>
      </Dialog>
    );
  }
  if (stored && stored.version === (accepted ?? startedFrom)) {
    return <Replace {...props} saved={stored} showsBoth={accepted !== undefined} onStale={remote.reload} />;
  }
  return (
    <StaleChoice
      {...props}
      name={name}
      stored={stored}
      isOriginKnown={startedFrom !== undefined}
      onReplace={setAccepted}
      onSaveNew={() => setSavesNew(true)}
    />
  );
}

function ChangesTitle({ name }: { name: string }) {
  return (
    <>
      Save changes to <Plain>{name}</Plain>
    </>
  );
}

interface ReplaceProps extends Props {
  saved: Saved;
  showsBoth: boolean;
  /** The server has refused, because `saved` is not current. */
  onStale: () => void;
}

/** Replaces a segment, after it has shown who enters and leaves by that, and what triggers get. */
function Replace({ saved, where, showsBoth, onStale, onClose }: ReplaceProps) {
  const [kind, setKind] = useState<Kind>(saved.kind === 'live' ? 'live' : 'plain');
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
  const isStale = [action.error, effects.error].some((error) => error?.problem.reason === 'STALE_VERSION');
  useEffect(() => {
    if (isStale) onStale();
  }, [isStale, onStale]);
  return (
    <FormDialog
      title={<ChangesTitle name={saved.name} />}
      wide={showsBoth}
      submitLabel="Save"
      isDisabled={effects.pending}
      action={action}
      onClose={onClose}
    >
      {showsBoth && <BothDefinitions stored={saved} where={where} />}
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
      {saved.kind === 'static' && <Notice tone="warning">The fixed list of contacts is lost.</Notice>}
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
