import { textOf, type Row } from '../api';
import { Notice, Plain } from '../ui';
import { percent } from './numbers';
import { listItems } from './text';

const goals = { opened: 'opens', clicked: 'clicks', bought: 'purchases' };

/** Says which side of an A/B test has won on what. Each row has the server's `won_on`. */
export function Winner({ rows, nameOf }: { rows: Row[]; nameOf: (row: Row) => string }) {
  const measured = Object.entries(goals).filter(([of]) => rows.some((row) => row[of]));
  const winnerOn = (of: string) => rows.find((row) => listItems(textOf(row.won_on)).includes(of));
  const open = measured.flatMap(([of, words]) => (winnerOn(of) ? [] : words));
  if (measured.length === 0) return null;
  return (
    <Notice tone={open.length < measured.length ? 'good' : 'neutral'}>
      <div>
        {measured.map(([of, words]) => {
          const winner = winnerOn(of);
          const rateOf = (row: Row) => percent(Number(row[of]) / Number(row.sent));
          const others = rows.filter((row) => row !== winner && Number(row.sent) > 0).map(rateOf);
          return (
            winner && (
              <p key={of}>
                <strong>
                  <Plain>{`${nameOf(winner)} wins on ${words}`}</Plain>
                </strong>
                : {rateOf(winner)} against {others.join(' and ')}.
              </p>
            )
          );
        })}
        {open.length > 0 && <p>No clear winner on {new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(open)} so far.</p>}
      </div>
    </Notice>
  );
}
