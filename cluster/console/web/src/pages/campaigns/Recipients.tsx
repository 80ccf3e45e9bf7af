import { Download } from 'lucide-react';
import { quoteName, useAccess, useAction, useClient } from '../../api';
import { Button, ErrorNote, download, namesContacts } from '../../ui';
import { contactsOf, reactionTo, reactionsOf, type Mailing } from './report';

/** Downloads a row for each contact who was sent a campaign, with what they did. */
export function DownloadRecipients({ mailing }: { mailing: Mailing }) {
  const [client, access] = [useClient(), useAccess()];
  const { assignment, name } = mailing;
  const known = assignment.schema.attributes.filter((one) => namesContacts(one.name) && (access.can('personal') || !one.personal));
  const columns = [
    'id',
    ...known.map((attribute) => quoteName(attribute.name)),
    ...reactionsOf(assignment).map((of) => `CASE WHEN ${reactionTo(mailing, of)} THEN 'yes' ELSE 'no' END AS ${quoteName(`has ${of}`)}`),
  ];
  const statement = `SELECT ${columns.join(', ')} FROM contacts WHERE ${contactsOf(mailing).sent}`;
  const save = useAction(async () => download(await client.export(statement, 'csv', { excel: true }), `${name}.csv`));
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
