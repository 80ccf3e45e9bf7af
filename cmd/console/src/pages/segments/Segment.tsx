import { useState, type ReactNode } from 'react';
import { useAccess, useRemote } from '../../api';
import { checkText } from '../../builder/check';
import { Conditions, ConditionText } from '../../builder/Conditions';
import { useCount } from '../../builder/counting';
import { sameTree } from '../../builder/model/read';
import { inLines } from '../../builder/model/tree';
import { Count } from '../../builder/panels/Count';
import { Differences } from '../../builder/panels/Differences';
import { History } from '../../builder/panels/History';
import { Members } from '../../builder/panels/Members';
import { useCondition, type Condition } from '../../builder/useCondition';
import {
  Badge,
  Button,
  Card,
  Empty,
  LinkButton,
  Loading,
  MenuButton,
  Notice,
  Page,
  Plain,
  Sentence,
  Tabs,
  href,
  sentence,
  useRoute,
  useShowCode,
  visibleLines,
} from '../../ui';
import { movingDaysIn } from '../../ui/movingDays';
import { kindWords } from '../../ui/segments';
import { useAddress, type Unsaved } from './address';
import { AllMembers } from './AllMembers';
import { Compare } from './Compare';
import { Delete } from './Delete';
import { EditDetails } from './Details';
import { Export } from './Export';
import { Feed } from './Feed';
import { ForAll } from './ForAll';
import { LackingInTotals } from './LackingValues';
import { ChangeMembers } from './lists/ChangeMembers';
import { SaveChanges, SaveNew } from './Save';
import { inSegment, isRefreshed, type Saved } from './saved';
import { SegmentTriggers } from './SegmentTriggers';
import { Definition } from './Stale';
import { UsedBy } from './UsedBy';
import { Versions } from './Versions';

type Opened = 'export' | 'save new' | 'save changes' | 'restore' | 'details' | 'members' | 'delete';

const liveEveryMs = 2000;

interface Props {
  saved?: Saved;
  /** All saved segments, beside a saved one. */
  all: Saved[];
  /** Takes the place of the saved condition. */
  unsaved: Unsaved | undefined;
}

/** The builder with all its panels, and the other views of its contacts. */
export function Segment({ saved, all, unsaved }: Props) {
  const access = useAccess();
  const { params } = useRoute();
  const showsCode = useShowCode();
  const savedText = saved?.kind === 'static' ? inSegment(saved.name) : (saved?.condition ?? '');
  const condition = useCondition(unsaved?.condition ?? inLines(savedText));
  // `saved` is renewed while the page is open, but the rows are not.
  const [startedFrom] = useState(unsaved ? unsaved.startedFrom : saved?.version);
  const changed = useChanged(condition, savedText, unsaved !== undefined);
  const own = changed ? undefined : saved;
  const live = own?.kind === 'live' ? own.name : undefined;
  const counted = useCount(condition, live === undefined ? undefined : liveEveryMs);
  const { whole } = condition;

  const views = [
    { id: 'conditions', label: 'Conditions' },
    ...(access.can('read') ? [{ id: 'members', label: 'Members' }] : []),
    { id: 'compare', label: 'Compare' },
    ...(saved && access.can('define') ? [{ id: 'versions', label: 'Versions' }] : []),
  ];
  const usualView = saved?.kind === 'static' ? 'members' : 'conditions';
  const [wanted, setView] = useState(params.get('view') ?? usualView);
  const view = views.some(({ id }) => id === wanted) ? wanted : 'conditions';
  const [compared, setCompared] = useState(params.get('with')?.split('\n') ?? []);
  // The title of a link says who its contacts are, which no longer holds after an edit.
  const [givenTitle] = useState(params.get('title') ?? '');
  const title = condition.undo ? '' : givenTitle;
  useAddress(condition, changed, startedFrom, { view: view === usualView ? '' : view, with: compared.join('\n'), title });

  // A dialog keeps the condition with which it was opened.
  const [opened, setOpened] = useState<{ dialog: Opened; where: string }>();
  const open = (dialog: Opened) => () => setOpened({ dialog, where: whole || 'TRUE' });
  const onClose = () => setOpened(undefined);
  const replaceable = saved !== undefined && saved.kind !== 'static';
  const more = [
    { label: 'Rename or describe', onAction: open('details') },
    ...(replaceable ? [{ label: 'Save as a new segment', isDisabled: !whole, onAction: open('save new') }] : []),
    { label: 'Delete', onAction: open('delete') },
  ];
  const actions = (
    <>
      {saved && (
        <Badge tone={changed ? 'warning' : saved.kind === 'live' ? 'good' : 'neutral'}>
          {changed ? 'Not saved' : `Saved · ${kindWords[saved.kind]}`}
        </Badge>
      )}
      {saved?.kind === 'static' && !isRefreshed(saved) && access.can('define', 'read') && (
        <Button onPress={open('members')}>Add or remove</Button>
      )}
      <ForAll where={whole} />
      {access.can('read') && (
        <Button isDisabled={whole === undefined} onPress={open('export')}>
          Export
        </Button>
      )}
      {own && access.can('define', 'read') && (
        <LinkButton href={href(['campaigns', 'new'], { segment: own.name })}>Send a campaign</LinkButton>
      )}
      {saved && access.can('define') && <MenuButton label="More" items={more} />}
      {access.can('define') && (
        <Button variant={own ? 'plain' : 'primary'} isDisabled={!whole} onPress={open(replaceable ? 'save changes' : 'save new')}>
          {saved?.kind === 'static' ? 'Save as new' : 'Save'}
        </Button>
      )}
    </>
  );

  /** A view of the contacts, below the words for them and their number. */
  const ofWhole = (content: (where: string) => ReactNode) => (
    <>
      <div className="summary">
        <Card title="Who">
          {own?.kind === 'static' ? <Filling saved={own} /> : whole !== undefined && <Who condition={whole} title={title} />}
        </Card>
        <Count condition={condition} counted={counted} />
      </div>
      {whole !== undefined ? content(whole || 'TRUE') : <NotWhole isBlocked={condition.unfinished.size > 0 || counted.blocked} />}
    </>
  );
  return (
    <Page title={saved?.name ?? (title || 'New segment')} parent={{ label: 'Segments', href: href(['segments']) }} actions={actions}>
      {saved && <About saved={saved} />}
      {saved?.error && (
        <Notice tone="warning">
          {saved.kind === 'live' ? 'This live segment is stalled. ' : 'This segment is not up to date. '}
          {showsCode
            ? sentence(saved.error)
            : `${saved.kind === 'live' ? 'Who enters and leaves is not recorded. ' : ''}Show code reveals why.`}
        </Notice>
      )}
      <Tabs label="Views of the segment" tabs={views} value={view} onChange={setView}>
        {view === 'conditions' && (
          <div className="with-side">
            <div className="stack">
              {saved?.kind === 'static' && <Notice>This is a fixed list. Narrow it down here and save the result as a new segment.</Notice>}
              <Conditions condition={condition} counted={counted} />
              <LackingInTotals rows={condition.draft} />
              {!saved && condition.opened && condition.draft.rows.length === 0 && <OtherStarts />}
              <ConditionText condition={condition} />
              {saved && changed && access.can('export') && <Notice>Triggers follow the saved segment, without your changes.</Notice>}
              {saved && <SegmentTriggers segment={saved.name} />}
              {saved?.kind === 'live' && access.can('export') && <Feed segment={saved.name} />}
              {access.can('read') && <Members counted={counted} onShowAll={() => setView('members')} />}
            </div>
            <div className="stack beside-builder">
              <Count condition={condition} counted={counted} />
              <History counted={counted} live={live} />
              {saved && <UsedBy name={saved.name} all={all} />}
              <Differences condition={condition} counted={counted} />
            </div>
          </div>
        )}
        {view === 'members' &&
          ofWhole((where) => <AllMembers where={where} list={own?.kind === 'static' && !isRefreshed(own) ? own : undefined} />)}
        {view === 'compare' &&
          ofWhole((where) => (
            <Compare where={own ? inSegment(own.name) : where} own={own?.name} chosen={compared} onChange={setCompared} />
          ))}
        {view === 'versions' && saved && <Versions name={saved.name} onRestore={(where) => setOpened({ dialog: 'restore', where })} />}
      </Tabs>
      {opened?.dialog === 'export' && <Export where={opened.where} name={saved?.name ?? 'segment'} onClose={onClose} />}
      {opened?.dialog === 'save new' && (
        <SaveNew
          where={opened.where}
          proposedName={params.get('name') ?? title}
          days={movingDaysIn(params, opened.where)}
          onClose={onClose}
        />
      )}
      {saved && (opened?.dialog === 'save changes' || opened?.dialog === 'restore') && (
        <SaveChanges
          where={opened.where}
          name={saved.name}
          startedFrom={startedFrom}
          showsBoth={opened.dialog === 'restore'}
          onClose={onClose}
        />
      )}
      {saved && opened?.dialog === 'details' && <EditDetails saved={saved} seen={startedFrom} onClose={onClose} />}
      {saved && opened?.dialog === 'members' && <ChangeMembers list={saved} onClose={onClose} />}
      {saved && opened?.dialog === 'delete' && <Delete saved={saved} all={all} seen={startedFrom} onClose={onClose} />}
    </Page>
  );
}

function useChanged({ tree, unfinished, opened, behind }: Condition, savedText: string, atFirst: boolean): boolean {
  const saved = useRemote(savedText, (client, signal) => checkText(client, savedText, signal));
  if (unfinished.size > 0) return true;
  if (!opened || !saved.data) return atFirst;
  return behind || !sameTree(tree, saved.data.tree);
}

function About({ saved: { description, labels } }: { saved: Saved }) {
  if (!description && labels.length === 0) return null;
  return (
    <div className="row about">
      {description && <span className="muted wrap">{visibleLines(description)}</span>}
      {labels.map((label) => (
        <a key={label} href={href(['segments'], { label })}>
          <Badge>
            <Plain>{label}</Plain>
          </Badge>
        </a>
      ))}
    </div>
  );
}

/** The condition behind a link may spell out a report's whole attribution, so its title comes first. */
function Who({ condition, title }: { condition: string; title: string }) {
  if (!title) return <Definition condition={condition} />;
  return (
    <>
      <p>
        <Plain>{title}</Plain>
      </p>
      <details>
        <summary>The exact condition</summary>
        <Definition condition={condition} />
      </details>
    </>
  );
}

function Filling({ saved }: { saved: Saved }) {
  const { condition } = saved;
  if (isRefreshed(saved)) {
    return (
      <p>
        A list that is refreshed every {saved.refresh}
        {condition && (
          <>
            , with: <Sentence condition={condition} />
          </>
        )}
      </p>
    );
  }
  if (!condition) return <p>A fixed list of contacts. It changes only when you add or remove some.</p>;
  return (
    <p>
      A fixed list. It was filled with: <Sentence condition={condition} />
    </p>
  );
}

function NotWhole({ isBlocked }: { isBlocked: boolean }) {
  return isBlocked ? <Empty title="A condition is unfinished or wrong">Mend or remove it under Conditions.</Empty> : <Loading />;
}

function OtherStarts() {
  const mayUpload = useAccess().can('define', 'read');
  return (
    <p className="muted">
      Or start from <a href={href(['segments', 'templates'])}>a template</a>
      {mayUpload && (
        <>
          , or from <a href={href(['segments', 'from-list'])}>a file or a pasted list</a>
        </>
      )}
      .
    </p>
  );
}
