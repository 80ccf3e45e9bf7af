import { useState } from 'react';
import { quoteName, useAccess, useRemote } from '../../api';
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
import { Badge, Button, MenuButton, Notice, Page, Plain, href, navigate, sentence } from '../../ui';
import { Confirm } from '../../ui/Confirm';
import { useAddress, type Unsaved } from './address';
import { AddTrigger } from './AddTrigger';
import { Compare } from './Compare';
import { Export } from './Export';
import { Feed } from './Feed';
import { SaveChanges, SaveNew } from './Save';
import { inSegment, type Saved } from './saved';
import { StaleNotice } from './Stale';

type Opened = 'compare' | 'export' | 'save new' | 'save changes' | 'trigger' | 'delete';

const liveEveryMs = 2000;

/** The builder with all its panels. `unsaved` takes the place of the saved condition. */
export function Segment({ saved, unsaved }: { saved?: Saved; unsaved: Unsaved | undefined }) {
  const access = useAccess();
  const savedText = saved?.kind === 'static' ? inSegment(saved.name) : (saved?.condition ?? '');
  const condition = useCondition(unsaved?.condition ?? inLines(savedText));
  // `saved` is renewed while the page is open, but the rows are not.
  const [startedFrom] = useState(unsaved ? unsaved.startedFrom : saved?.version);
  const changed = useChanged(condition, savedText, unsaved !== undefined);
  useAddress(condition, changed, startedFrom);
  const live = saved?.kind === 'live' && !changed ? saved.name : undefined;
  const counted = useCount(condition, live === undefined ? undefined : liveEveryMs);
  const [opened, setOpened] = useState<{ dialog: Opened; where: string }>();
  const { whole } = condition;

  // A dialog keeps the condition with which it was opened.
  const open = (dialog: Opened) => () => setOpened({ dialog, where: whole || 'TRUE' });
  const dialog = opened && { where: opened.where, onClose: () => setOpened(undefined) };
  const replaceable = saved !== undefined && saved.kind !== 'static';
  const mayTrigger = access.can('define', 'export');
  const more = [
    ...(saved?.kind === 'plain' && mayTrigger ? [{ label: 'Add a trigger', onAction: open('trigger') }] : []),
    ...(replaceable ? [{ label: 'Save as a new segment', isDisabled: !whole, onAction: open('save new') }] : []),
    { label: 'Delete', onAction: open('delete') },
  ];
  const actions = (
    <>
      {saved && (
        <Badge tone={changed ? 'warning' : saved.kind === 'live' ? 'good' : 'neutral'}>
          {changed ? 'not saved' : `saved · ${saved.kind}`}
        </Badge>
      )}
      <Button isDisabled={whole === undefined} onPress={open('compare')}>
        Compare
      </Button>
      {access.can('read') && (
        <Button isDisabled={whole === undefined} onPress={open('export')}>
          Export
        </Button>
      )}
      {saved?.kind === 'live' && mayTrigger && <Button onPress={open('trigger')}>Add a trigger</Button>}
      {saved && access.can('define') && <MenuButton label="More" items={more} />}
      {access.can('define') && (
        <Button
          variant={saved && !changed ? 'plain' : 'primary'}
          isDisabled={!whole}
          onPress={open(replaceable ? 'save changes' : 'save new')}
        >
          {saved?.kind === 'static' ? 'Save as new' : 'Save'}
        </Button>
      )}
    </>
  );
  return (
    <Page title={saved?.name ?? 'New segment'} parent={{ label: 'Segments', href: href(['segments']) }} actions={actions}>
      {saved?.error && <Notice tone="warning">This live segment is stalled. {sentence(saved.error)}</Notice>}
      {saved?.kind === 'static' && <StaticNotice saved={saved} />}
      <div className="with-side">
        <div className="stack">
          <Conditions condition={condition} counted={counted} />
          <ConditionText condition={condition} />
          {saved?.kind === 'live' && access.can('export') && <Feed segment={saved.name} />}
          {access.can('read') && <Members counted={counted} />}
        </div>
        <div className="stack beside-builder">
          <Count condition={condition} counted={counted} />
          <History counted={counted} live={live} />
          <Differences condition={condition} counted={counted} />
        </div>
      </div>
      {dialog && opened.dialog === 'compare' && <Compare {...dialog} own={changed ? undefined : saved?.name} />}
      {dialog && opened.dialog === 'export' && <Export {...dialog} name={saved?.name ?? 'segment'} />}
      {dialog && opened.dialog === 'save new' && <SaveNew {...dialog} />}
      {dialog && saved && opened.dialog === 'save changes' && <SaveChanges {...dialog} name={saved.name} startedFrom={startedFrom} />}
      {dialog && saved && opened.dialog === 'trigger' && (
        <AddTrigger onClose={dialog.onClose} saved={saved} seen={startedFrom} changed={changed} />
      )}
      {dialog && saved && opened.dialog === 'delete' && <Delete onClose={dialog.onClose} saved={saved} seen={startedFrom} />}
    </Page>
  );
}

function useChanged({ tree, unfinished, opened, behind }: Condition, savedText: string, atFirst: boolean): boolean {
  const saved = useRemote(savedText, (client, signal) => checkText(client, savedText, signal));
  if (unfinished.size > 0) return true;
  if (!opened || !saved.data) return atFirst;
  return behind || !sameTree(tree, saved.data.tree);
}

function StaticNotice({ saved }: { saved: Saved }) {
  return (
    <Notice>
      <div>
        This is a fixed list of contacts. Narrow it down below and save the result as a new segment.
        {saved.condition && (
          <div>
            It was filled from{' '}
            <code>
              <Plain>{saved.condition}</Plain>
            </code>
          </div>
        )}
      </div>
    </Notice>
  );
}

function Delete({ saved, seen, onClose }: { saved: Saved; seen: string | undefined; onClose: () => void }) {
  return (
    <Confirm
      title={
        <>
          Delete <Plain>{saved.name}</Plain>?
        </>
      }
      statement={`DROP SEGMENT ${quoteName(saved.name)}`}
      submitLabel="Delete"
      danger
      onClose={onClose}
      onDone={() => navigate(href(['segments']))}
    >
      <StaleNotice name={saved.name} seen={seen} />
      <p>The contacts stay.{saved.kind === 'live' && ' The record of who entered and left is lost.'}</p>
    </Confirm>
  );
}
