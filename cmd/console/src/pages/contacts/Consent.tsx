import { useState } from 'react';
import {
  quoteName,
  quoteText,
  records,
  textOf,
  useAccess,
  useQuery,
  useRemote,
  useSchema,
  useZone,
  type Client,
  type Row,
  type Schema,
} from '../../api';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { Unsubscribe } from '../../mail/Unsubscribe';
import { Badge, Button, Card, Loaded, Plain, formatTime, href, visible } from '../../ui';
import { Sendings, maySend, type SendChoice } from '../../ui/Sendings';
import { Choices } from './Choices';

export const showChannelsOf = (contact: string): string => `SHOW CHANNELS OF CONTACT ${quoteText(contact)}`;

/** The reasons that are no unsubscribe. */
const refusals = new Map([
  ['bounced', 'Bounced'],
  ['suppressed', 'Address blocked'],
  ['complained', 'Complained'],
  ['withdrawn', 'Consent withdrawn'],
  ['declined', 'No consent at this address'],
]);

function standingOf({ reachable, refused, consent, reason }: Row): string {
  if (reachable === null) return 'Hidden from your roles';
  if (reachable) return 'Reachable';
  if (refused) return refusals.get(textOf(reason)) ?? 'Unsubscribed';
  return consent ? 'No address' : 'No consent';
}

/** A base's own table of that name keeps its meaning. */
const hidesChoices = (schema: Schema): boolean =>
  [...schema.event_types, ...schema.object_types, ...(schema.lookups ?? [])]
    .map(({ name }) => name)
    .concat(schema.lists ?? [])
    .includes('channel_choices');

/** `standing` is the channel's row of SHOW CHANNELS OF CONTACT. */
function Subscribe({ contact, standing, onClose }: { contact: string; standing: Row; onClose: () => void }) {
  const access = useAccess();
  const [choice, setChoice] = useState<SendChoice>();
  const statement = `SUBSCRIBE CONTACT ${quoteText(contact)} TO ${quoteName(textOf(standing.channel))}`;
  const dryRun = useRemote(statement, async (client, signal) => ({
    sendings: access.can('export') ? ((await client.query(`${statement} WITH (dry_run)`, { signal })).effects?.triggers ?? []) : undefined,
  }));
  const maySilence = access.can('define');
  const isLifted = async (client: Client) =>
    records(await client.query(showChannelsOf(contact))).some((row) => row.channel === standing.channel && !row.refused);
  return (
    <ChangeDialog
      title="Subscribe this contact?"
      submitLabel="Subscribe"
      isDisabled={!dryRun.data || (maySend(dryRun.data.sendings) && maySilence && choice === undefined)}
      change={{ statement: choice === 'silent' ? `${statement} WITH (triggers = false)` : statement, settle: isLifted }}
      onClose={onClose}
    >
      <p>
        This lifts the refusal for every contact with this address.{' '}
        {!standing.consent && 'This contact still gets nothing until their data show consent.'}
      </p>
      <Loaded remote={dryRun}>
        {({ sendings }) => (
          <Sendings sendings={sendings} uncountedAs="This contact may" value={choice} onChange={maySilence ? setChoice : undefined} />
        )}
      </Loaded>
    </ChangeDialog>
  );
}

/** On which channels a contact may be reached. */
export function Consent({ contact }: { contact: string }) {
  const [channels, zone, mayWrite] = [useQuery(showChannelsOf(contact)), useZone(), useAccess().can('ingest')];
  const [asked, setAsked] = useState<Row>();
  const schema = useSchema().data;
  const hasHistory = schema !== undefined && !hidesChoices(schema);
  const close = () => setAsked(undefined);
  const line = (row: Row) => {
    const [channel, verb] = [visible(textOf(row.channel)), row.refused ? 'Subscribe' : 'Unsubscribe'];
    return (
      <div key={channel} role="group" aria-label={channel}>
        <div className="row consent">
          <Plain>{channel}</Plain>
          <Badge tone={row.reachable ? 'good' : 'neutral'}>{standingOf(row)}</Badge>
          {mayWrite && (
            <Button variant="link" aria-label={`${verb}: ${channel}`} onPress={() => setAsked(row)}>
              {verb}
            </Button>
          )}
        </div>
        {hasHistory && row.reachable !== null && <Choices contact={contact} channel={textOf(row.channel)} />}
        {!hasHistory && row.since && (
          <p className="muted small">
            <Plain>{`${formatTime(textOf(row.since), zone)}: ${textOf(row.reason)}`}</Plain>
          </p>
        )}
      </div>
    );
  };
  const [who, channel] = [`CONTACT ${quoteText(contact)}`, quoteName(textOf(asked?.channel))];
  return (
    <Card title="Consent" statement={showChannelsOf(contact)}>
      <Loaded remote={channels}>
        {(answer) =>
          answer.rows.length > 0 ? (
            records(answer).map(line)
          ) : (
            <p className="muted">
              Say under <a href={href(['campaigns'])}>Campaigns</a> which column is consent.
            </p>
          )
        }
      </Loaded>
      {asked && !asked.refused && <Unsubscribe title="Unsubscribe this contact?" who={who} from={channel} onClose={close} />}
      {asked?.refused && <Subscribe contact={contact} standing={asked} onClose={close} />}
    </Card>
  );
}
