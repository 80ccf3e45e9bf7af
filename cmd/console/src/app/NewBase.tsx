import { Database } from 'lucide-react';
import { useState } from 'react';
import { quoteName, quoteText, useAction, useClient, useRefresh } from '../api';
import { Button, Card, Empty, FirstSteps, FormDialog, Page, TextField, href, navigate } from '../ui';

/** The first screen of a server without a base. */
export function Welcome() {
  const [creating, setCreating] = useState(false);
  return (
    <Page title="Welcome to Muster">
      <FirstSteps current={0} />
      <Card>
        <Empty icon={Database} title="This server has no data yet">
          <p>A base holds the contacts of one shop or brand, what they did, and your segments.</p>
          <Button variant="primary" onPress={() => setCreating(true)}>
            Create a base
          </Button>
        </Empty>
      </Card>
      {creating && <NewBaseDialog onClose={() => setCreating(false)} />}
    </Page>
  );
}

export function NewBaseDialog({ onClose }: { onClose: () => void }) {
  const client = useClient();
  const refresh = useRefresh();
  const [name, setName] = useState('');
  const [zone, setZone] = useState(() => Intl.DateTimeFormat().resolvedOptions().timeZone);
  const create = useAction(async () => {
    await client.query(`CREATE BASE ${quoteName(name.trim())} WITH (timezone = ${quoteText(zone.trim())})`);
    onClose();
    navigate(href(['data'], { base: name.trim() }));
    refresh(); // the link may have named this base already
  });
  return (
    <FormDialog title="New base" submitLabel="Create" action={create} onClose={onClose}>
      <TextField label="Name" placeholder="shop" autoFocus isRequired value={name} onChange={setName} />
      <TextField
        label="Time zone"
        description="Days begin and end in it. For example Europe/Warsaw or UTC."
        isRequired
        value={zone}
        onChange={setZone}
      />
    </FormDialog>
  );
}
