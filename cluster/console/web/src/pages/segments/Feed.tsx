import { useEffect, useState } from 'react';
import { useClient, useZone } from '../../api';
import { ContactLink } from '../../builder/panels/Members';
import { Badge, Button, Card, ErrorNote, Table, formatNumber, formatTime, type TableColumn } from '../../ui';
import { nothingWatched, watch, watchStatement, type Transition, type Watched } from './watch';

/** A load can move millions of contacts at once, so the page is drawn at most so often. */
const drawEveryMs = 100;

function useWatch(segment: string, attempt: number): Watched {
  const client = useClient();
  const [shown, setShown] = useState(nothingWatched);
  useEffect(() => {
    const abort = new AbortController();
    let newest = nothingWatched;
    const timer = setInterval(() => setShown(newest), drawEveryMs);
    void watch(client, segment, (seen) => (newest = seen), abort.signal);
    return () => {
      abort.abort();
      clearInterval(timer);
    };
  }, [client, segment, attempt]);
  return shown;
}

const causes: Record<string, string> = {
  write: 'their data changed',
  time: 'time passed',
  load: 'a file was loaded',
  merge: 'contacts were merged',
  delete: 'they were deleted',
  definition: 'the condition changed',
  refresh: 'other contacts changed',
};

/** Who enters and leaves a live segment, as it happens. */
export function Feed({ segment }: { segment: string }) {
  const [attempt, setAttempt] = useState(0);
  const { latest, entered, left, state, error } = useWatch(segment, attempt);
  const zone = useZone();
  const columns: TableColumn<Transition>[] = [
    { title: 'contact', cell: ({ contact }) => (contact === null ? 'erased' : <ContactLink id={contact} />) },
    { title: 'what', cell: ({ transition }) => <Badge tone={transition === 'entered' ? 'good' : 'neutral'}>{transition}</Badge> },
    { title: 'because', cell: ({ cause = '' }) => causes[cause] ?? cause },
    { title: `when (${zone})`, numeric: true, cell: ({ at }) => formatTime(at, zone) },
  ];
  const aside = (
    <>
      {latest.length > 0 && `${formatNumber(entered)} entered, ${formatNumber(left)} left`}
      <Badge tone={state === 'watching' ? 'good' : 'warning'}>{state}</Badge>
    </>
  );
  return (
    <Card title="As it happens" aside={aside} statement={watchStatement(segment)}>
      {error && <ErrorNote error={error} />}
      {state === 'ended' && <Button onPress={() => setAttempt(attempt + 1)}>Watch again</Button>}
      {latest.length > 0 && (
        <Table label="Who entered and left" columns={columns} rows={latest} rowKey={({ position, contact }) => `${position} ${contact}`} />
      )}
      {latest.length === 0 && !error && <p className="muted">Whoever enters or leaves the saved segment appears here.</p>}
    </Card>
  );
}
