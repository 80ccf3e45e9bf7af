import { quoteName, useRemote, type Schema } from '../../api';
import { countEach, countOf } from '../../builder/counting';
import { Reachable } from '../../mail/Channels';
import { useChannels } from '../../mail/channels';
import { Bar, Card, Loaded, Plain, Table, href, segmentLink, useNames } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { windowOf, wordsOf, type Period } from './audience';
import { Change, Contacts } from './numbers';

const rowsAtMost = 8;

/** The types of events that most contacts had. */
export function Deeds({ schema, period }: { schema: Schema; period: Period }) {
  const names = useNames();
  const types = schema.event_types.map(({ name }) => name);
  const did = (name: string, back: number) => `DID ${quoteName(name)} ${windowOf(period, back)}`;
  const deeds = useRemote(JSON.stringify([types, period]), async (client, signal) => {
    const counts = await countEach(
      client,
      types.map((name) => did(name, 0)),
      signal,
    );
    const all = types.map((name, i) => ({ name, condition: did(name, 0), count: counts[i] }));
    const most = all.sort((a, b) => (b.count ?? 0) - (a.count ?? 0)).slice(0, rowsAtMost);
    const before = await countEach(
      client,
      most.map(({ name }) => did(name, 1)),
      signal,
    );
    return most.map((deed, i) => ({ ...deed, before: before[i] }));
  });
  return (
    <Card title="What happened" aside={wordsOf(period)}>
      <Loaded remote={deeds}>
        {(rows) => (
          <Table
            label="What happened"
            rows={rows}
            columns={[
              { title: 'Event', cell: ({ name }) => <Plain>{names.event(name)}</Plain> },
              {
                title: 'Contacts',
                numeric: true,
                cell: (row) => <Contacts {...row} title={`${names.event(row.name)} ${wordsOf(period)}`} />,
              },
              { title: 'Share', hideTitle: true, cell: ({ count }) => <Bar share={(count ?? 0) / (rows[0]?.count ?? 0)} /> },
              {
                title: `Against the ${period.days} days before`,
                numeric: true,
                cell: ({ count, before }) => <Change now={count} before={before} />,
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function Reach() {
  const channels = useChannels().data ?? [];
  if (channels.length === 0) return null;
  return (
    <Card title="Who may be reached">
      {channels.map(({ name }) => (
        <div key={name} className="reach" role="group" aria-label={name}>
          <Plain>{name}</Plain>
          <Reachable channel={name} />
        </div>
      ))}
    </Card>
  );
}

/** A segment is counted by itself, because the caller may be refused one and not the others. */
function Size({ id, label }: { id: string; label: string }) {
  const condition = `IN SEGMENT ${id}`;
  const size = useRemote(condition, (client, signal) => countOf(client, condition, signal));
  return (
    <span aria-busy={size.pending}>
      <Contacts count={size.data} condition={condition} title={label} />
    </span>
  );
}

export function SomeSegments({ schema }: { schema: Schema }) {
  const options = useSegmentOptions();
  const isWhole = (label: string) => schema.segment_conditions.some(({ name }) => name === label);
  return (
    <Card title="Segments" aside={<a href={href(['segments'])}>See all</a>}>
      <Loaded remote={options}>
        {(all) =>
          all.length === 0 ? (
            <p className="muted">A segment is a group of contacts, such as your best customers. You have none yet.</p>
          ) : (
            <Table
              label="Segments"
              rows={all.slice(0, rowsAtMost)}
              rowKey={({ id }) => id}
              columns={[
                {
                  title: 'Name',
                  cell: ({ label }) =>
                    isWhole(label) ? (
                      <a href={segmentLink(label)}>
                        <Plain>{label}</Plain>
                      </a>
                    ) : (
                      <Plain>{label}</Plain>
                    ),
                },
                { title: 'Contacts', numeric: true, cell: (option) => <Size {...option} /> },
              ]}
            />
          )
        }
      </Loaded>
    </Card>
  );
}
