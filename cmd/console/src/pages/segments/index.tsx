import { useEffect, useState } from 'react';
import { useQuery } from '../../api';
import { Empty, Loaded, Page, href, useRoute } from '../../ui';
import { unsavedIn, type Unsaved } from './address';
import { FromList } from './lists/FromList';
import { List } from './List';
import { Segment } from './Segment';
import { savedSegments } from './saved';
import { Templates } from './templates/Templates';
import '../../builder/builder.css';
import './segments.css';

/** #/segments is the list and #/segments/saved/NAME a segment. #/segments/new, /templates and /from-list begin a new one. */
export default function Segments() {
  const { path, params } = useRoute();
  const visit = useVisit();
  const [part, name] = path;
  const unsaved = unsavedIn(params);
  if (unsaved === 'damaged') {
    return (
      <Page title={name ?? 'New segment'} parent={{ label: 'Segments', href: href(['segments']) }}>
        <Empty title="This link is damaged">Its conditions cannot be read. It may have been cut off when it was copied.</Empty>
      </Page>
    );
  }
  if (part === 'templates') return <Templates />;
  if (part === 'from-list') return <FromList />;
  if (part === 'new') return <Segment key={visit} all={[]} unsaved={unsaved} />;
  return part === 'saved' && name ? <Opened key={`${visit} ${name}`} name={name} unsaved={unsaved} /> : <List />;
}

/** Counts the links that were followed. The builder's own changes of the address are none. */
function useVisit(): number {
  const [visit, setVisit] = useState(0);
  useEffect(() => {
    const next = () => setVisit((n) => n + 1);
    window.addEventListener('hashchange', next);
    return () => window.removeEventListener('hashchange', next);
  }, []);
  return visit;
}

function Opened({ name, unsaved }: { name: string; unsaved: Unsaved | undefined }) {
  const { params } = useRoute();
  const listed = useQuery('SHOW SEGMENTS');
  const all = listed.data ? savedSegments(listed.data) : [];
  const saved = all.find((segment) => segment.name === name);
  if (saved && (saved.kind === 'static' || saved.condition !== null)) return <Segment saved={saved} all={all} unsaved={unsaved} />;
  return (
    <Page title={name} parent={{ label: 'Segments', href: href(['segments']) }}>
      <Loaded remote={listed}>
        {() =>
          saved ? (
            <Empty title="Your roles do not show this segment">Its condition uses personal attributes.</Empty>
          ) : (
            <Empty title="There is no segment of this name">
              It may have been renamed or deleted.
              {unsaved && <a href={href(['segments', 'new'], Object.fromEntries(params))}>Open your edit as a new segment</a>}
            </Empty>
          )
        }
      </Loaded>
    </Page>
  );
}
