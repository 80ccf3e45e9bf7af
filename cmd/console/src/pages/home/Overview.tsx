import { Activity, Moon, UserPlus, Users, type LucideIcon } from 'lucide-react';
import type { ReactNode } from 'react';
import { useRemote, useZone } from '../../api';
import { countEach, countEachStatement } from '../../builder/counting';
import { AssignEvents } from '../../mail/AssignEvents';
import type { EventRole } from '../../mail/roles';
import { Card, Loaded, formatCount, formatShare, formatTime, useNames, visible } from '../../ui';
import { Trend } from '../../ui/charts';
import { periodLabel } from '../insights/calendar';
import { activeIn, changeOf, daysBefore, windowOf, wordsOf, type Period } from './audience';
import { Change, Contacts } from './numbers';

export interface Asked {
  /** The events that are signs of life. */
  doings: EventRole[];
  period: Period;
}

/** Counts conditions in one pass. The answer has them too, so that no number is shown with the link of a later question. */
export function useCounts(conditions: string[]) {
  return useRemote(JSON.stringify(conditions), async (client, signal) => {
    const counts = await countEach(client, conditions, signal);
    return conditions.map((condition, i) => ({ condition, count: counts[i] }));
  });
}

interface TileProps {
  Icon: LucideIcon;
  label: string;
  value: ReactNode;
  change?: ReactNode;
  children: ReactNode;
}

function Tile({ Icon, label, value, change, children }: TileProps) {
  return (
    <div className="card headline" role="group" aria-label={label}>
      <div className="label">
        <Icon /> {label}
      </div>
      <div className="row">
        <span className="headline-number">{value}</span>
        {change}
      </div>
      <div className="muted small">{children}</div>
    </div>
  );
}

/** The four numbers at the top, and what they come to. With `isPartial` further events may count, so only a lower bound is known. */
export function Headlines({ doings, period, isPartial }: Asked & { isPartial: boolean }) {
  const [now, before] = [windowOf(period), windowOf(period, 1)];
  const recent = { ...period, lastDay: undefined }; // contacts are created when they are loaded, however old their events are
  const counts = useCounts([
    'TRUE',
    `created_at ${windowOf(recent)}`,
    `created_at ${windowOf(recent, 1)}`,
    activeIn(doings, now),
    activeIn(doings, before),
    `${activeIn(doings, before)} AND NOT ${activeIn(doings, now)}`,
  ]);
  const earlier = `the ${period.days} days before`;
  return (
    <Loaded remote={counts}>
      {([all, added, addedBefore, active, activeBefore, quiet]) => {
        if (!all || !added || !active || !quiet) return null;
        const change = isPartial ? undefined : changeOf(active.count ?? null, activeBefore?.count ?? null);
        return (
          <>
            {doings.length > 0 && typeof active.count === 'number' && (
              <p className="conclusion-of-home">
                {isPartial && 'At least '}
                {formatCount(active.count, 'contact was', 'contacts were')} active {wordsOf(period)}
                {change && `, ${change} ${change === 'as many' ? 'as' : 'than'} in ${earlier}`}.
              </p>
            )}
            <div className="headlines">
              <Tile Icon={Users} label="Contacts" value={<Contacts {...all} title="All contacts" />}>
                everybody you know
              </Tile>
              <Tile
                Icon={UserPlus}
                label="New"
                value={<Contacts {...added} title="New contacts" />}
                change={<Change now={added.count} before={addedBefore?.count} isGood />}
              >
                added {wordsOf(recent)}
              </Tile>
              {doings.length > 0 && (
                <>
                  <Tile
                    Icon={Activity}
                    label="Active"
                    value={<Contacts {...active} title="Active contacts" />}
                    change={!isPartial && <Change now={active.count} before={activeBefore?.count} isGood />}
                  >
                    {isPartial
                      ? 'at least, since some events are not counted yet'
                      : active.count && all.count
                        ? `${formatShare(active.count / all.count)} of all contacts`
                        : 'did something themselves'}
                  </Tile>
                  {!isPartial && (
                    <Tile Icon={Moon} label="Gone quiet" value={<Contacts {...quiet} title="Contacts who have gone quiet" />}>
                      active in {earlier}, and not since
                    </Tile>
                  )}
                </>
              )}
            </div>
          </>
        );
      }}
    </Loaded>
  );
}

const weeksBack = Array.from({ length: 12 }, (_, i) => 11 - i);

export function WeekByWeek({ doings, period: { lastDay } }: Asked) {
  const names = useNames();
  const zone = useZone();
  const conditions = weeksBack.map((back) => activeIn(doings, windowOf({ days: 7, lastDay }, back)));
  const counts = useCounts(conditions);
  const end = lastDay ?? formatTime(new Date().toISOString(), zone).slice(0, 10);
  const types = [...new Set(doings.map(({ event }) => visible(names.event(event))))];
  return (
    <Card title="Active contacts, week by week" aside={<AssignEvents />} statement={countEachStatement(conditions)}>
      <Loaded remote={counts}>
        {(weeks) => (
          <Trend
            label="Active contacts by week"
            height={220}
            x={weeksBack.map((back) => periodLabel(daysBefore(end, 7 * back), 'day'))}
            series={[{ name: 'Active in the week up to that day', values: weeks.map(({ count }) => count ?? null) }]}
          />
        )}
      </Loaded>
      <p className="muted small wrap">
        Active is who did any of these: {types.slice(0, 12).join(', ')}
        {types.length > 12 && ` and ${types.length - 12} more`}.
      </p>
    </Card>
  );
}
