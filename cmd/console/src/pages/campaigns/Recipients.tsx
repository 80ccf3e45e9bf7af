import { Download } from 'lucide-react';
import { quoteName, useAccess, useAction, useClient, useSchema, textOf, type Row } from '../../api';
import { countedIn } from '../../mail/numbers';
import { Button, ErrorNote, download, namesContacts } from '../../ui';

/** Downloads a row for each contact who was sent a campaign, with what they did. */
export function DownloadRecipients({ row }: { row: Row }) {
  const [client, access] = [useClient(), useAccess()];
  const attributes = useSchema().data?.attributes ?? [];
  const reactions = countedIn([row]).filter(([of]) => of !== 'sent' && row[`${of}_if`]);
  const known = attributes.filter((one) => namesContacts(one.name) && (access.can('personal') || !one.personal));
  const columns = [
    'id',
    ...known.map((attribute) => quoteName(attribute.name)),
    ...reactions.map(([of]) => `CASE WHEN ${textOf(row[`${of}_if`])} THEN 'yes' ELSE 'no' END AS ${quoteName(`has ${of}`)}`),
  ];
  const statement = `SELECT ${columns.join(', ')} FROM contacts WHERE ${textOf(row.sent_if)}`;
  const save = useAction(async () => download(await client.export(statement, 'csv', { excel: true }), `${textOf(row.name)}.csv`));
  if (!access.can('read')) return null;
  return (
    <>
      <div>
        <Button isPending={save.pending} onPress={() => save.run()}>
          <Download /> Download what each recipient did
        </Button>
      </div>
      {save.error && <ErrorNote error={save.error} />}
    </>
  );
}
