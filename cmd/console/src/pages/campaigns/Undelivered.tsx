// The recipients of a campaign whose mails have failed or were held back, and why.
import { quoteName, records, textOf, useAccess, useRemote, useZone, type Remote, type Row } from '../../api';
import type { Campaign } from '../../mail/campaigns';
import { reasonWords } from '../../mail/guards';
import { tally } from '../../mail/triggers';
import { Loaded } from '../../ui';
import { failure, List, time } from '../triggers/Messages';

/** Runs a SHOW for each trigger that sends the campaign's first mails, and again whenever `count` changes. */
function useListed({ name, options }: Campaign, what: 'HELD' | 'PARKED', count: number): [statement: string, Remote<Row[]>] {
  const kinds = [
    'campaign',
    ...(options.fallback ? ['fallback of'] : []),
    ...(what === 'PARKED' && options.fallback_after ? ['follow-up of'] : []),
  ];
  const statements = kinds.map((kind) => `SHOW ${what} OF TRIGGER ${quoteName(`${kind} ${name}`)}`);
  const isAsked = useAccess().can('export') && count > 0;
  const listed = useRemote(isAsked ? JSON.stringify([statements, count]) : null, async (client, signal) =>
    (await Promise.all(statements.map((statement) => client.query(statement, { signal })))).flatMap(records),
  );
  return [statements.join(';\n'), listed];
}

export function Failed({ campaign }: { campaign: Campaign }) {
  const total = Number(campaign.row.failed);
  const [statement, listed] = useListed(campaign, 'PARKED', total);
  return <Loaded remote={listed}>{(rows) => <List title="Failed" columns={[failure]} {...{ total, rows, statement }} />}</Loaded>;
}

export function HeldBack({ campaign }: { campaign: Campaign }) {
  const { state, row } = campaign;
  const [total, reasons] = [Number(row.held_back), tally(textOf(row.held_back_by))];
  const [statement, listed] = useListed(campaign, 'HELD', total);
  // The ledgers do not know of campaigns. What a cancellation has given up, they call resumed.
  const reasonOf = ({ reason }: Row) => (state === 'cancelled' && reason === 'resumed' ? 'cancelled' : textOf(reason));
  const columns = [{ title: 'Why', cell: (held: Row) => reasonWords(reasonOf(held)) }, time(`When (${useZone()})`, 'held_at')];
  const isCounted = (held: Row) => held.state === 'held back' && reasons.some(([why]) => why === reasonOf(held));
  return (
    <Loaded remote={listed}>
      {(rows) => <List title="Held back" tally={reasons} rows={rows.filter(isCounted)} {...{ total, columns, statement }} />}
    </Loaded>
  );
}
