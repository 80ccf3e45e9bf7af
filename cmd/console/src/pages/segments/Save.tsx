import { useEffect, useState } from 'react';
import { useAccess, useChange, useRemote } from '../../api';
import { countEach, type Count } from '../../builder/counting';
import {
  Button,
  CodeOnly,
  ContactsLink,
  Dialog,
  FormDialog,
  Loaded,
  Notice,
  Plain,
  Select,
  Statement,
  formatCount,
  formatNumber,
  navigate,
  segmentLink,
} from '../../ui';
import { Answers } from '../../ui/Answers';
import type { MovingDays } from '../../ui/movingDays';
import { kindWords, type Kind } from '../../ui/segments';
import { Sendings, maySend, type SendChoice } from '../../ui/Sendings';
import { DetailFields, detailOptions, noDetails, useNameCheck, type Details } from './Details';
import { createStatement, inSegment, isSavedBy, notMember, type Saved } from './saved';
import { BothDefinitions, StaleChoice, useStored } from './Stale';

interface Props {
  where: string;
  onClose: () => void;
}

const kindMeanings: Record<Kind, string> = {
  plain: 'Always has the contacts who match at the moment.',
  live: 'Also records who enters and who leaves, and can start triggers.',
  static: 'Keeps the members of this moment, until it is refreshed.',
};

function KindChoice({ offered, value, onChange }: { offered: Kind[]; value: Kind; onChange: (kind: Kind) => void }) {
  const options = offered.map((id) => ({ id, label: kindWords[id], description: kindMeanings[id] }));
  return <Answers question="Kind" options={options} value={value} onChange={onChange} />;
}

/** Runs the statement, and opens the segment as it is stored now. */
function useSave(statement: string, name: string, replaced?: Saved) {
  const user = useAccess().name;
  return useChange({ statement, settle: (client) => isSavedBy(client, user, name, replaced?.version) }, () =>
    navigate(segmentLink(name), { replace: true }),
  );
}

/** The server can count some conditions, such as a join of contacts with contacts, but not store them. */
function useIsOnlyCounted(where: string): boolean {
  const statement = createStatement('…', 'plain', where);
  return useRemote(statement, (client, signal) => client.check(statement, signal)).data?.error?.reason === 'NOT_ONE_PLAN';
}

const onlyAsList =
  'These conditions can be counted, but not followed at every change. Save their members as a list, which can be refreshed.';

const intervals = [
  { id: 'never', label: 'Never' },
  { id: '15m', label: 'Every 15 minutes' },
  { id: '1h', label: 'Every hour' },
  { id: '1d', label: 'Every day' },
] as const;

type Interval = (typeof intervals)[number]['id'];

const capitalized = (words: string) => words.charAt(0).toUpperCase() + words.slice(1);

type Days = 'moving' | 'fixed';

/** Asks whether the days of an insight stay as they are, with the number of contacts for either answer. */
function DaysChoice({ days, wheres, value, onChange }: DaysChoiceProps) {
  const counts = useRemote(JSON.stringify(wheres), (client, signal) => countEach(client, [wheres.moving, wheres.fixed], signal)).data;
  const now = (count: Count | undefined) => (typeof count === 'number' ? ` Now: ${formatCount(count, 'contact')}.` : '');
  const options = [
    { id: 'moving', label: capitalized(days.movingWords), description: `The period moves with the clock.${now(counts?.[0])}` },
    { id: 'fixed', label: capitalized(days.fixedWords), description: `These days stay as they are.${now(counts?.[1])}` },
  ] as const;
  return <Answers question="Which days count?" options={options} value={value} onChange={onChange} />;
}

interface DaysChoiceProps {
  days: MovingDays;
  wheres: Record<Days, string>;
  value: Days;
  onChange: (days: Days) => void;
}

/** With `days` the condition has the days of an insight whose period moves. */
export function SaveNew({ where, onClose, proposedName = '', days }: Props & { proposedName?: string; days?: MovingDays }) {
  const names = { fixed: proposedName, moving: days ? proposedName.replace(days.fixedWords, () => days.movingWords) : proposedName };
  const wheres = { fixed: where, moving: days ? where.replaceAll(days.fixed, days.moving) : where };
  const [details, setDetails] = useState<Details>({ ...noDetails, name: names.moving });
  const [chosenKind, setKind] = useState<Kind>('plain');
  const isOnlyCounted = useIsOnlyCounted(where);
  const kind = isOnlyCounted ? 'static' : chosenKind;
  const [chosenDays, setDays] = useState<Days>('moving');
  const chooseDays = (to: Days) => {
    if (details.name === names[chosenDays]) setDetails({ ...details, name: names[to] });
    setDays(to);
  };
  const offered: Kind[] = useAccess().can('read') ? ['plain', 'live', 'static'] : ['plain', 'live'];
  const [refreshEvery, setRefreshEvery] = useState<Interval>('never');
  const isRefreshed = kind === 'static' && refreshEvery !== 'never';
  // A list that is never refreshed has the contacts that the page shows.
  const asksDays = days !== undefined && (kind !== 'static' || isRefreshed);
  const name = details.name.trim();
  const check = useNameCheck(name);
  const statement = createStatement(
    name || 'name',
    kind,
    wheres[asksDays ? chosenDays : 'fixed'] + (isRefreshed ? ` REFRESH EVERY ${refreshEvery}` : ''),
    undefined,
    detailOptions(details, noDetails),
  );
  const action = useSave(statement, name);
  return (
    <FormDialog title="Save the segment" submitLabel="Save" isDisabled={!check.isFree} action={action} onClose={onClose}>
      <DetailFields value={details} check={check} onChange={setDetails} />
      {isOnlyCounted && <Notice>{onlyAsList}</Notice>}
      <KindChoice offered={isOnlyCounted ? ['static'] : offered} value={kind} onChange={setKind} />
      {kind === 'static' && <Select label="Refresh its members" options={intervals} value={refreshEvery} onChange={setRefreshEvery} />}
      {asksDays && <DaysChoice days={days} wheres={wheres} value={chosenDays} onChange={chooseDays} />}
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}

interface ChangesProps extends Props {
  name: string;
  startedFrom: string | undefined;
  /** The new definition is not on the page, so the dialog shows it beside the stored one. */
  showsBoth?: boolean;
}

/** Saves an edit of a segment. It replaces only the version that the edit started from, or one that the user has seen beside the edit. */
export function SaveChanges({ name, startedFrom, showsBoth = false, ...props }: ChangesProps) {
  const remote = useStored(name);
  const [accepted, setAccepted] = useState<string>();
  const [savesNew, setSavesNew] = useState(false);
  const isOnlyCounted = useIsOnlyCounted(props.where);
  // It stays while it is renewed, so that the dialog keeps the error of a save.
  const stored = remote.data;
  if (savesNew) return <SaveNew {...props} proposedName={stored ? '' : name} />;
  if (isOnlyCounted) {
    return (
      <Dialog title={<ChangesTitle name={name} />} onClose={props.onClose}>
        <Notice>{onlyAsList}</Notice>
        <div className="row end">
          <Button onPress={props.onClose}>Cancel</Button>
          <Button variant="primary" onPress={() => setSavesNew(true)}>
            Save as a new fixed list…
          </Button>
        </div>
      </Dialog>
    );
  }
  if (stored === undefined) {
    return (
      <Dialog title={<ChangesTitle name={name} />} onClose={props.onClose}>
        <Loaded remote={{ ...remote, data: undefined }}>{() => null}</Loaded>
      </Dialog>
    );
  }
  if (stored && stored.version === (accepted ?? startedFrom)) {
    return <Replace {...props} saved={stored} showsBoth={showsBoth || accepted !== undefined} onStale={remote.reload} />;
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
  const [choice, setChoice] = useState<SendChoice>();
  const seesTriggers = useAccess().can('export');
  const trial = createStatement(saved.name, kind, where, saved, ['dry_run']);
  const before = inSegment(saved.name);
  const moves = [
    { verb: 'enter', condition: `(${where}) AND NOT ${before}` },
    { verb: 'leave', condition: `${before} AND ${notMember(where)}` },
    { verb: 'stay', condition: `${before} AND (${where})` },
  ];
  const effects = useRemote(trial, async (client, signal) => {
    const counts = await countEach(
      client,
      moves.map(({ condition }) => condition),
      signal,
    );
    const sendings = seesTriggers ? ((await client.query(trial, { signal })).effects?.triggers ?? []) : undefined;
    return { counts, sendings };
  });
  const statement = createStatement(saved.name, kind, where, saved, choice === 'silent' ? ['triggers = false'] : []);
  const action = useSave(statement, saved.name, saved);
  const isStale = [action.error, effects.error].some((error) => error?.problem.reason === 'STALE_VERSION');
  useEffect(() => {
    if (isStale) onStale();
  }, [isStale, onStale]);
  const sendings = effects.data?.sendings;
  return (
    <FormDialog
      title={<ChangesTitle name={saved.name} />}
      wide={showsBoth}
      submitLabel="Save"
      isDisabled={effects.pending || (maySend(sendings) && choice === undefined)}
      action={action}
      onClose={onClose}
    >
      {showsBoth && <BothDefinitions stored={saved} where={where} />}
      <Loaded remote={effects}>
        {({ counts }) => (
          <div className="effects">
            {moves.map((move, i) => (
              <Effect key={move.verb} {...move} count={counts[i]} />
            ))}
          </div>
        )}
      </Loaded>
      {!effects.pending && <Sendings sendings={sendings} value={choice} onChange={setChoice} />}
      {saved.kind === 'plain' && <KindChoice offered={['plain', 'live']} value={kind} onChange={setKind} />}
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}

function Effect({ verb, condition, count }: { verb: string; condition: string; count: Count | undefined }) {
  return (
    <p>
      <strong>
        {typeof count === 'number' ? (
          <ContactsLink condition={condition} title={`Who would ${verb}`}>
            {formatNumber(count)}
          </ContactsLink>
        ) : (
          'few'
        )}
      </strong>{' '}
      {verb}
    </p>
  );
}
