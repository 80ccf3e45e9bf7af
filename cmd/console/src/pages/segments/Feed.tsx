import { useEffect, useState } from 'react';
import { useClient, useRefresh, useSchema, useZone } from '../../api';
import { ContactLink, useReadableAttributes } from '../../builder/panels/MemberTable';
import { Badge, Button, Card, ErrorNote, Table, contactName, formatNumber, formatTime, namesContacts, type TableColumn } from '../../ui';
import { causeWords } from '../../ui/segments';
import { nothingWatched, watch, watchStatement, type Subject, type Transition, type Watched } from './watch';

/** A load can move millions of contacts at once, so the page is drawn at most so often. */
const drawEveryMs = 100;

/** Watches nothing while the subject is undefined. */
function useWatch(subject: Subject | undefined, attempt: number): Watched {
  const client = useClient();
  const [shown, setShown] = useState(nothingWatched);
  const written = subject && JSON.stringify(subject); // an equal subject must not begin the watch anew
  useEffect(() => {
    if (written === undefined) return;
    const abort = new AbortController();
    let newest = nothingWatched;
    const timer = setInterval(() => setShown(newest), drawEveryMs);
    void watch(client, JSON.parse(written) as Subject, (seen) => (newest = seen), abort.signal);
    return () => {
      abort.abort();
      clearInterval(timer);
    };
  }, [client, written, attempt]);
  return shown;
}

/** Who enters and leaves a live segment, as it happens. */
export function Feed({ segment }: { segment: string }) {
  const [attempt, setAttempt] = useState(0);
  const subject = { segment, fields: useReadableAttributes().filter(namesContacts) };
  const { latest, entered, left, state, error } = useWatch(useSchema().data && subject, attempt);
  const zone = useZone();
  const refresh = useRefresh();
  const watchAgain = () => {
    refresh(); // it may have ended because one of its fields was dropped
    setAttempt(attempt + 1);
  };
  const columns: TableColumn<Transition>[] = [
    {
      title: 'Contact',
      cell: ({ contact, fields }) =>
        contact === null ? 'erased' : <ContactLink id={contact} called={contactName(contact, fields ?? {})} />,
    },
    { title: 'What', cell: ({ transition }) => <Badge tone={transition === 'entered' ? 'good' : 'neutral'}>{transition}</Badge> },
    { title: 'Because', cell: ({ cause = '' }) => causeWords[cause] ?? cause },
    { title: `When (${zone})`, numeric: true, cell: ({ at }) => formatTime(at, zone) },
  ];
  const aside = (
    <>
      {latest.length > 0 && `${formatNumber(entered)} entered, ${formatNumber(left)} left`}
      <Badge tone={state === 'watching' ? 'good' : 'warning'}>{state}</Badge>
    </>
  );
  return (
    <Card title="As it happens" aside={aside} statement={watchStatement(subject)}>
      {error && <ErrorNote error={error} />}
      {state === 'ended' && <Button onPress={watchAgain}>Watch again</Button>}
      {latest.length > 0 && (
        <Table label="Who entered and left" columns={columns} rows={latest} rowKey={({ position, contact }) => `${position} ${contact}`} />
      )}
      {latest.length === 0 && !error && <p className="muted">Whoever enters or leaves the saved segment appears here.</p>}
    </Card>
  );
}
