// When mails with times of their own would go out, and who is an exception.
import { numberOf, textOf, useQuery, useZone, type Answer, type Remote } from '../../api';
import { Loaded, Plain, formatCount, formatTime } from '../../ui';
import type { Assignment } from './roles';
import { dueOf, exceptionsOf, isSpread, type Timing } from './timing';

/** `recipients` is a condition. Nothing is asked without it, or of a timing with one time for all. */
export function useSchedule(assignment: Assignment, timing: Timing, name: string, recipients: string | undefined): Remote<Answer> {
  const statement = () => {
    const [due, { unknown, late }] = [dueOf(timing, name, assignment), exceptionsOf(timing, assignment)];
    const counts = `count(*) FILTER (WHERE ${unknown}) AS exceptions, count(*) FILTER (WHERE ${late}) AS too_late`;
    return `SELECT min(${due}), max(${due}), ${counts}\nFROM contacts WHERE ${recipients}`;
  };
  return useQuery(recipients !== undefined && isSpread(timing) ? statement() : null);
}

export function Schedule({ timing, schedule }: { timing: Timing; schedule: Remote<Answer> }) {
  const zone = useZone();
  const sentences = ([first, last, ...counts]: Answer['rows'][number]) => {
    const [unknown = 0, late = 0] = counts.map((cell) => numberOf(cell) ?? 0);
    const [from, to] = [first, last].map((instant) => formatTime(textOf(instant), zone).slice(0, 16));
    const ofUnknown =
      timing.kind === 'local'
        ? `No readable time zone, so ${timing.fallback || zone} is used`
        : 'No recent opens, so they get it at the beginning';
    const ofLate = `The time has passed already, so they get it ${timing.late === 'at once' ? 'at once' : 'on the next day'}`;
    return [
      from === to ? `All are due ${from} (${zone}).` : `The first mail is due ${from}, and the last ${to} (${zone}).`,
      ...(timing.kind === 'batches' ? [] : [`${ofUnknown}: ${formatCount(unknown, 'contact')}.`]),
      ...(timing.kind === 'local' ? [`${ofLate}: ${formatCount(late, 'contact')}.`] : []),
    ];
  };
  return (
    <Loaded remote={schedule}>
      {({ rows: [row] }) =>
        row?.[0] && (
          <ul className="campaign-schedule" aria-label="When the mails are due">
            {sentences(row).map((words) => (
              <li key={words}>
                <Plain>{words}</Plain>
              </li>
            ))}
          </ul>
        )
      }
    </Loaded>
  );
}
