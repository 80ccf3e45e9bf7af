// The suppression lists that were applied, each of which can be taken back.
import { useState } from 'react';
import { numberOf, quoteText, records, textOf, useAccess, useQuery, useZone, type Row } from '../../../api';
import { ChangeDialog } from '../../../mail/ChangeDialog';
import { useRoles, withRole } from '../../../mail/roles';
import { Button, Card, Empty, Loaded, Notice, Plain, Table, formatCount, formatNumber, formatTime, type TableColumn } from '../../../ui';

/** The choices that one statement has recorded. */
interface List {
  /** The instants at which its parts were recorded, the latest first. */
  recorded: string[];
  reason: string;
  isUndated: boolean;
  /** Empty for all channels. */
  channel: string;
  addresses: number;
  example: string;
}

const mostRows = 1000;
/** The server records a long list in parts of 16,384 addresses, one straight after the other. */
const fullPart = 16_000;
const mostMsBetweenParts = 60_000;

const undated = "origin = 'undated list'";
const ofLists = `kind IN ('unsubscribe', 'complaint', 'block') AND (origin IS NULL OR ${undated})`;
const addresses = 'count(DISTINCT address) + count(*) FILTER (WHERE address IS NULL)';

/** The reason of the console's own lists of unsubscribes with dates. Without dates, their origin tells them. */
export const reasonOfDatedList = 'on a suppression list';

/** One address alone is a person's own opt-out. So are those that events have reported, which nothing tells from a list with dates. */
function partsStatement(hasEventsOfOptOuts: boolean): string {
  const isMany = `${addresses} > 1${hasEventsOfOptOuts ? " AND reason <> 'unsubscribed'" : ''}`;
  return `SELECT recorded, reason, origin, channel, ${addresses} AS addresses, min(address) AS example
FROM channel_choices WHERE recorded IS NOT NULL AND ${ofLists}
GROUP BY 1, 2, 3, 4 HAVING origin IS NOT NULL OR reason = ${quoteText(reasonOfDatedList)} OR (${isMany})
ORDER BY 1 DESC LIMIT ${mostRows}`;
}

/** A part has a row for each channel. If it is for all channels, it has one more, in which each address counts once. */
function partOf(rows: Row[]): List {
  const own = rows.find(({ channel }) => channel === null) ?? rows[0] ?? {};
  return {
    recorded: [textOf(own.recorded)],
    reason: textOf(own.reason),
    isUndated: own.origin !== null,
    channel: own.channel === null ? '' : rows.map(({ channel }) => textOf(channel)).join(', '),
    addresses: numberOf(own.addresses) ?? 0,
    example: textOf(rows.find(({ example }) => example)?.example),
  };
}

const kindOf = ({ reason, isUndated, channel }: List) => JSON.stringify([reason, isUndated, channel]);

function listsOf(rows: Row[]): List[] {
  const parts = [...Map.groupBy(rows, ({ recorded, reason, origin }) => JSON.stringify([recorded, reason, origin])).values()].map(partOf);
  const lists: List[] = [];
  for (const part of parts) {
    const isJustAfter = ({ recorded }: List) => Date.parse(recorded.at(-1) ?? '') - Date.parse(part.recorded[0] ?? '') < mostMsBetweenParts;
    const rest = lists.findLast((list) => part.addresses >= fullPart && kindOf(list) === kindOf(part) && isJustAfter(list));
    if (rest) Object.assign(rest, { recorded: [...rest.recorded, ...part.recorded], addresses: rest.addresses + part.addresses });
    else lists.push(part);
  }
  return lists;
}

/** It names no channel, so that the rows which later channels inherit go too. */
function undoStatement({ recorded, reason, isUndated }: List, options: string[]): string {
  const tests = [
    `recorded IN (${recorded.map(quoteText).join(', ')})`,
    `reason = ${quoteText(reason)}`,
    isUndated ? undated : 'origin IS NULL',
  ];
  return `DELETE FROM channel_choices WHERE ${tests.join(' AND ')}${options.length > 0 ? ` WITH (${options.join(', ')})` : ''}`;
}

const reasons: Record<string, string> = {
  unsubscribed: 'Unsubscribes',
  [reasonOfDatedList]: 'Unsubscribes',
  bounced: 'Bounces',
  complained: 'Spam complaints',
};
const kindInWords = ({ reason }: List) => reasons[reason] ?? reason;

/** The lists are read only once they are open, since that scans all contacts. */
export function PastLists({ isOpen: isOpenAtFirst, onUndone }: { isOpen: boolean; onUndone?: () => void }) {
  const [isOpen, setOpen] = useState(isOpenAtFirst);
  if (!useAccess().can('read', 'ingest')) return null;
  if (isOpen) return <Lists onUndone={onUndone} />;
  return (
    <div className="row">
      <Button variant="link" onPress={() => setOpen(true)}>
        Show past suppression lists
      </Button>
    </div>
  );
}

function Lists({ onUndone }: { onUndone?: () => void }) {
  const zone = useZone();
  const roles = useRoles();
  const statement = partsStatement(!roles.data || withRole(roles.data, 'unsubscribed').length > 0);
  const parts = useQuery(roles.data || roles.error ? statement : null);
  const [asked, setAsked] = useState<List>();
  const [undone, setUndone] = useState<List>();
  const when = ({ recorded }: List) => formatTime(recorded.at(-1) ?? '', zone);
  const columns: TableColumn<List>[] = [
    {
      title: 'Undo',
      hideTitle: true,
      cell: (list) => (
        <Button aria-label={`Undo the list of ${when(list)}`} onPress={() => setAsked(list)}>
          Undo…
        </Button>
      ),
    },
    { title: `Applied (${zone})`, cell: when },
    { title: 'Addresses', numeric: true, cell: (list) => formatNumber(list.addresses) },
    { title: 'Kind', cell: (list) => <Plain>{kindInWords(list)}</Plain> },
    { title: 'Channel', cell: ({ channel }) => <Plain>{channel || 'All channels'}</Plain> },
    { title: 'For example', cell: ({ example }) => <Plain>{example}</Plain> },
  ];
  return (
    <Card title="Past suppression lists" statement={statement}>
      {undone && <Notice tone="good">The list of {when(undone)} is undone.</Notice>}
      {parts.error?.code === 'FORBIDDEN' ? (
        <Notice>To see and undo past lists, you need the role personal.</Notice>
      ) : (
        <Loaded remote={parts}>
          {(answer) =>
            answer.rows.length === 0 ? (
              <Empty title="No list is in force" />
            ) : (
              <Table label="Past suppression lists" rows={listsOf(records(answer))} columns={columns} />
            )
          }
        </Loaded>
      )}
      {asked && (
        <Undo
          list={asked}
          when={when(asked)}
          onClose={() => setAsked(undefined)}
          onDone={() => {
            setUndone(asked);
            setAsked(undefined);
            onUndone?.();
          }}
        />
      )}
    </Card>
  );
}

function Undo({ list, when, ...dialog }: { list: List; when: string; onClose: () => void; onDone: () => void }) {
  const maySilence = useAccess().can('define');
  const trial = useQuery(undoStatement(list, ['dry_run']));
  return (
    <ChangeDialog
      {...dialog}
      title="Undo this list?"
      submitLabel="Undo the list"
      isDisabled={!trial.data}
      change={{ statement: undoStatement(list, maySilence ? ['triggers = false'] : []), settle: 'repeat' }}
    >
      <p>
        The list of {when}, with {formatCount(list.addresses, 'address', 'addresses')}, then counts as never applied. Other opt-outs of the
        same people stay.
      </p>
      <Loaded remote={trial}>
        {({ effects }) =>
          effects?.undone && (
            <p>
              <strong>{formatCount(effects.undone.freed, 'contact')} will no longer be refused</strong>, and{' '}
              {formatNumber(effects.undone.still_refused)} will still be. Each counts once for each channel.
            </p>
          )
        }
      </Loaded>
      <p className="muted">
        {maySilence ? 'No trigger sends anything because of this.' : 'Triggers may send to those who become reachable again.'} Messages that
        were held back meanwhile are not sent.
      </p>
    </ChangeDialog>
  );
}
