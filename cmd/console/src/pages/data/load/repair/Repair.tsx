import { useState } from 'react';
import { useAccess, type Remote, type Role, type Schema } from '../../../../api';
import { Button, Card, ErrorNote, Plain, formatCount, useNames } from '../../../../ui';
import type { Faults } from './faults';
import { FillAddresses } from './FillAddresses';
import { MergePairs } from './MergePairs';
import { RecordConsent } from './RecordConsent';

interface Step {
  id: string;
  text: string;
  label: string;
  roles: Role[];
}

/** Offers the repairs that a base needs. Consent comes first, because a contact who gets an address is mailed by a channel without one. */
export function Repair({ found, schema }: { found: Remote<Faults>; schema: Schema }) {
  const [access, names] = [useAccess(), useNames()];
  const [opened, setOpened] = useState<string>();
  const { data: faults, error, reload } = found;
  const failure = error && <ErrorNote error={error} onRetry={reload} />;
  // The rest of the page says so if the server cannot be reached.
  if (!faults) return error?.code === 'UNREACHABLE' ? null : failure;
  const { unguarded, address, misplaced, doubled } = faults;
  const steps = unguarded.map(({ name }): Step => ({
    id: `:${name}`,
    text: `The channel “${name}” needs no consent, so it also reaches every guest and everybody who comes later.`,
    label: 'Record who has agreed…',
    roles: ['define', 'export', 'ingest'],
  }));
  if (misplaced.count > 0) {
    const text = `The address of ${formatCount(misplaced.count, 'contact')} is in the id or another attribute, and missing from “${names.attribute(address)}”. No mail reaches them, and a file would make them a second time.`;
    steps.push({ id: 'fill', text, label: 'Fill in the addresses…', roles: ['define', 'export', 'ingest'] });
  }
  if (doubled > 0) {
    const text = `At ${formatCount(doubled, 'address', 'addresses')}, one person is several contacts. A file finds none of them by address.`;
    steps.push({ id: 'merge', text, label: 'Merge them…', roles: ['erase', 'ingest'] });
  }
  if (steps.length === 0) return null;
  const dialog = { faults, schema, onClose: () => setOpened(undefined) };
  const channel = unguarded.find(({ name }) => opened === `:${name}`);
  return (
    <Card title="This base needs a repair" className="data-question">
      {steps.map(({ id, text, label, roles }, i) => (
        <div key={id} className="row data-spread">
          <span className="data-repair">
            <Plain>{text}</Plain>
            {!access.can(...roles) && ` The repair needs the roles ${roles.join(', ')}.`}
          </span>
          <Button variant={i === 0 ? 'primary' : undefined} isDisabled={i > 0 || !access.can(...roles)} onPress={() => setOpened(id)}>
            {label}
          </Button>
        </div>
      ))}
      {failure}
      {channel && <RecordConsent {...dialog} channel={channel} />}
      {opened === 'fill' && <FillAddresses {...dialog} />}
      {opened === 'merge' && <MergePairs {...dialog} />}
    </Card>
  );
}
