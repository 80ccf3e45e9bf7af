// The two versions of a trigger's A/B test side by side.
import { quoteText, records, textOf, useRemote, type Client, type Row } from '../../api';
import { countEach } from '../../builder/counting';
import { countedIn, useResultColumns } from '../../mail/numbers';
import type { Definition } from '../../mail/triggers';
import { Winner } from '../../mail/Winner';
import { Card, Loaded, Table } from '../../ui';
import { mailsOf } from './record';
import { randomTerm, splitIn } from './split';

/** Parts a row of the report by the conditions that it gives for its numbers. */
async function compare(client: Client, definition: Definition, since: string, row: Row, signal: AbortSignal): Promise<Row[]> {
  // An open does not tell which of a contact's mails it is of.
  const isFresh = `DID NOT ${mailsOf(definition)} BEFORE ${quoteText(since)}`;
  const a: Row = { name: 'Version A' };
  const b: Row = { name: 'Version B' };
  for (const [of] of countedIn([row]).filter(([of]) => row[`${of}_if`])) {
    const conditions = [randomTerm(since), `NOT (${randomTerm(since)})`].map(
      (term) => `(${textOf(row[`${of}_if`])}) AND ${term} AND ${isFresh}`,
    );
    const [inA, inB] = (await countEach(client, conditions, signal)).map(String);
    Object.assign(a, { [of]: inA, [`${of}_if`]: conditions[0] });
    Object.assign(b, { [of]: inB, [`${of}_if`]: conditions[1] });
    if (of === 'sent') continue;
    const counts = `targeted = ${textOf(b.sent)}, targeted_bought = ${inB}, held_out = ${textOf(a.sent)}, held_out_bought = ${inA}`;
    // A trigger goes on sending, so its numbers are never final.
    const { p_value, verdict } = records(await client.query(`REPORT LIFT WITH (${counts}, running)`, { signal }))[0] ?? {};
    b[`p_${of}`] = p_value;
    const winner = { working: b, harming: a }[textOf(verdict)];
    if (winner) winner.won_on = [winner.won_on, of].filter(Boolean).map(textOf).join(', ');
  }
  return [a, b];
}

export function Versions({ definition, row }: { definition: Definition; row: Row }) {
  const resultColumns = useResultColumns();
  const split = splitIn(definition.fields);
  const since = split && 'since' in split ? split.since : '';
  const versions = useRemote(since ? JSON.stringify([since, row]) : null, (client, signal) =>
    compare(client, definition, since, row, signal),
  );
  if (!since) return null;
  return (
    <Card title="A/B test">
      <Loaded remote={versions}>
        {(rows) => (
          <>
            <Winner rows={rows} nameOf={({ name }) => textOf(name)} />
            <Table
              label="Versions"
              columns={[{ title: 'Version', cell: ({ name }) => textOf(name) }, ...resultColumns(rows)]}
              rows={rows}
            />
          </>
        )}
      </Loaded>
      <p className="muted small">Contacts who had a mail of this trigger before the test are left out.</p>
    </Card>
  );
}
