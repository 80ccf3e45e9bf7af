// The server's verdict on an experiment, in the words of a campaign's report.
import { records, type Row } from '../../api';
import { verdictOf } from '../../mail/Lift';
import { chanceText } from '../../mail/numbers';
import { formatNumber, type Tone } from '../../ui';
import type { Ask } from './statement';

/** Has the server judge one of the counts that `row` has for both groups. It is empty if a group is, or if a count is hidden. */
async function liftOf(row: Row, count: 'converted' | 'earlier', isRunning: boolean, ask: Ask): Promise<Row> {
  const counts = {
    targeted: row.variant_contacts,
    targeted_bought: row[`variant_${count}`],
    held_out: row.control_contacts,
    held_out_bought: row[`control_${count}`],
  };
  if (!Object.values(counts).every(Boolean)) return {};
  const options = Object.entries(counts).map(([name, value]) => `${name} = ${Number(value)}`);
  return records(await ask(`REPORT LIFT WITH (${options.join(', ')}${isRunning ? ', running' : ''})`))[0] ?? {};
}

/** Says why a difference between the groups need not be an effect, if the data show a reason. */
async function otherCause(row: Row, ask: Ask): Promise<string | undefined> {
  const { verdict } = await liftOf(row, 'earlier', false, ask);
  if (verdict === 'worked' || verdict === 'harmed') return 'differed already before they started';
  return row.started_apart === true ? 'started on different days' : undefined;
}

function standingOf(row: Row): string {
  const rateOf = (role: string) => Number(row[`${role}_converted`]) / Number(row[`${role}_contacts`]);
  const ratio = rateOf('variant') / rateOf('control');
  const by = Number.isFinite(ratio) ? ` by ${formatNumber(Math.abs((ratio - 1) * 100).toFixed(1))} %` : '';
  return `The variant is ${ratio > 1 ? 'ahead' : 'behind'}${by}`;
}

/** `hasStarts` says that only what came after each contact's start is counted. */
export async function judge(row: Row, hasStarts: boolean, ask: Ask): Promise<[Tone, string]> {
  const lift = await liftOf(row, 'converted', Number(row.control_waiting) + Number(row.variant_waiting) > 0, ask);
  const verdict = verdictOf(lift);
  if (!verdict) return ['neutral', 'There is too little to compare. Each group needs contacts.'];
  const cause = await otherCause(row, ask);
  if (cause) return ['neutral', `No verdict. The groups ${cause}, so a difference need not be an effect.`];
  const chance = `(${chanceText(lift.p_value)})`;
  if (verdict.tone === 'neutral') return ['neutral', `${verdict.title}. ${verdict.reason} ${chance}.`];
  if (hasStarts) return [verdict.tone, `${verdict.title}. ${standingOf(row)}. ${verdict.reason} ${chance}.`];
  const advice = 'This also counts what came before the groups were formed: say under “Count after” when the experiment began.';
  return ['neutral', `No verdict yet. ${advice} ${standingOf(row)} over the whole period ${chance}.`];
}
