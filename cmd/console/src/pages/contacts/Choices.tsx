import { quoteText, records, textOf, useQuery, useZone, type Row } from '../../api';
import { Loaded, Plain, formatTime } from '../../ui';

const refusals: Record<string, string> = {
  unsubscribe: 'Unsubscribed',
  complaint: 'Complained',
  block: 'Address blocked',
  withdrawal: 'Consent withdrawn',
};
const kinds: Record<string, string> = {
  ...refusals,
  subscribe: 'Subscribed',
  opt_in: 'Opted in',
  unblock: 'Address unblocked',
  consent: 'Consent given',
};

/** A contact's opt-outs and opt-ins on one channel, the latest first. */
export function Choices({ contact, channel }: { contact: string; channel: string }) {
  const choices = useQuery(
    `SELECT * FROM channel_choices WHERE channel = ${quoteText(channel)} AND contact = ${quoteText(contact)} ORDER BY time DESC`,
  );
  return (
    <Loaded remote={choices}>
      {(answer) =>
        answer.rows.length > 0 && (
          <ul className="choices small" aria-label="History">
            {records(answer).map((row, i) => (
              <Choice key={i} row={row} />
            ))}
          </ul>
        )
      }
    </Loaded>
  );
}

function Choice({ row }: { row: Row }) {
  const zone = useZone();
  const kind = textOf(row.kind);
  const [made, recorded] = [row.time, row.recorded].map((time) => time && formatTime(textOf(time), zone));
  const details = [
    [made, row.reason].filter(Boolean).join(': '),
    row.origin && `from ${textOf(row.origin)}`,
    row.topic && `topic ${textOf(row.topic)}`,
    recorded && recorded !== made && `recorded ${recorded}`,
    row.inherited && 'inherited from an address',
  ];
  return (
    <li>
      {kinds[kind] ?? kind}
      {kind in refusals && (row.standing ? ', in force' : ', not in force')}
      <p className="muted">
        <Plain>{details.filter(Boolean).join(' · ')}</Plain>
      </p>
    </li>
  );
}
