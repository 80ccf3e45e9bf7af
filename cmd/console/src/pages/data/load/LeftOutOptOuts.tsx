import { useState } from 'react';
import { quoteText, useRemote, type Schema } from '../../../api';
import { onlyChannel, useChannels } from '../../../mail/channels';
import { storeOf } from '../../../mail/consent';
import { Unsubscribe } from '../../../mail/Unsubscribe';
import { Button, ErrorNote, Notice, Plain, formatCount, formatNumber } from '../../../ui';
import { resultOf, runCopy, type Rejection } from './copy';
import { agreementsOf, isByAddress, type Agreement, type Plan } from './plan';
import { optOutsStatement } from './statement';

interface Props {
  file: File;
  plan: Plan;
  schema: Schema;
  /** The consents whose opt-outs at shared addresses the user has applied, as the statements that find them. */
  applied: string[];
  onApplied: (statement: string) => void;
}

const mostShown = 5;

/** Points out the opt-outs in rows that a load leaves out. The server records these only if a channel reads the consent. */
export function LeftOutOptOuts(props: Props) {
  return agreementsOf(props.plan).map((agreement) => <OfOneConsent key={agreement.attribute} agreement={agreement} {...props} />);
}

function firstOf(all: string[]): string {
  const rest = all.length - mostShown;
  return all.slice(0, mostShown).join(', ') + (rest > 0 ? ` and ${formatNumber(rest)} more` : '');
}

function OfOneConsent({ agreement, file, plan, schema, applied, onApplied }: Props & { agreement: Agreement }) {
  const [isOpen, setOpen] = useState(false);
  const channels = useChannels();
  const statement = optOutsStatement(file.name, plan, schema, agreement);
  const found = useRemote(statement ?? null, async (client, signal) => {
    const parts: Rejection[][] = [];
    resultOf(await runCopy(client, statement ?? '', file, { signal, onRejected: (rows) => parts.push(rows) }));
    return parts.flat();
  });
  if (found.error) return <ErrorNote error={found.error} onRetry={found.reload} />;
  if (statement === undefined || !found.data) return null;

  const addressOf = (row: Rejection) => (isByAddress(plan) && row.code === 'several_contacts' ? row.value : undefined);
  const addresses = [...new Set(found.data.flatMap((row) => addressOf(row) ?? []))];
  const lines = found.data.filter((row) => addressOf(row) === undefined).map(({ line }) => formatNumber(line));
  const counted = formatCount(addresses.length, 'address', 'addresses');
  const readers = channels.data?.filter((channel) => storeOf(channel, schema)?.attribute === agreement.attribute);
  const isApplied = applied.includes(statement);
  return (
    <>
      {addresses.length > 0 && isApplied && <Notice tone="good">{counted} unsubscribed.</Notice>}
      {addresses.length > 0 && !isApplied && (
        <Notice tone="warning">
          <div>
            The load leaves out an opt-out if several contacts share its address. These people still get mail until you unsubscribe them:{' '}
            <Plain>{firstOf(addresses)}</Plain>
          </div>
          <Button variant="primary" isDisabled={!readers} onPress={() => setOpen(true)}>
            Unsubscribe {counted}…
          </Button>
        </Notice>
      )}
      {lines.length > 0 && readers?.length === 0 && (
        <Notice tone="warning">
          The load leaves out the {lines.length === 1 ? 'opt-out in line' : 'opt-outs in lines'} {firstOf(lines)}, so these people may still
          get mail. Correct the rows and load the file again, or load their addresses as “someone who unsubscribed”.
        </Notice>
      )}
      {isOpen && !isApplied && (
        <Unsubscribe
          title={`Unsubscribe ${counted}?`}
          who={`ADDRESS ${addresses.map(quoteText).join(', ')}`}
          from={onlyChannel(readers)}
          onDone={() => onApplied(statement)}
          onClose={() => setOpen(false)}
        />
      )}
    </>
  );
}
