import { quoteName, useAccess, useChange, useSchema } from '../../api';
import { Report as ServerReport } from '../../mail/Report';
import { typeOf } from '../../mail/roles';
import { unquote } from '../../mail/text';
import { triggerIs, type Definition, type Stored } from '../../mail/triggers';
import { useRising } from '../../mail/useRising';
import { Button, Card, Empty, ErrorNote } from '../../ui';
import { Aftermath } from './Aftermath';
import { recordDeclarations, recordFor } from './record';
import { useCandidates } from './segments';
import { byChannel } from './steps';
import { Versions } from './Versions';

/** What the mails of a trigger have brought. */
export function Report({ trigger: { definition, delivered } }: { trigger: Stored }) {
  const [schema, isSending] = [useSchema().data, useRising(delivered, false)];
  const { name, options, steps } = definition;
  if (!schema) return null;
  if (!typeOf(schema, unquote(options.record ?? ''), 'trigger')) return <Unrecorded definition={definition} />;
  return (
    <ServerReport
      subject={`TRIGGER ${quoteName(name)}`}
      splits={[
        ...(steps.length > 0 ? [{ id: 'STEP', label: 'Step' }] : []),
        ...(steps.some(({ channel }) => channel) ? [{ id: 'CHANNEL', label: 'Channel' }] : []),
      ]}
      partName={(split, part) => (split === 'STEP' ? part + byChannel(definition, Number(part)) : part)}
      isSending={isSending}
    >
      {(row) => (
        <>
          <Versions definition={definition} row={row} />
          <Aftermath definition={definition} />
        </>
      )}
    </ServerReport>
  );
}

function Unrecorded({ definition: { name, on, options, version } }: { definition: Definition }) {
  const mayRecord = useAccess().can('define', 'export', 'ingest');
  const segments = useCandidates().data;
  const { record = recordFor(on, segments ?? []) } = options;
  const declarations = recordDeclarations({ record }, useSchema().data);
  const change = useChange({
    declarations,
    statement: `ALTER TRIGGER ${quoteName(name)} SET (record = ${record})`,
    settle: triggerIs(name, ({ definition }) => definition.version !== version),
  });
  if (on.kind === 'segment' && on.direction === 'both') return null;
  return (
    <Card title="Results">
      <Empty title="Its messages are not recorded under its name">
        <p>With an event for each message, you see here who opened, clicked and bought.</p>
        {mayRecord && (
          <Button isDisabled={!segments} isPending={change.pending} onPress={() => change.run()}>
            Record them from now on
          </Button>
        )}
      </Empty>
      {change.error && <ErrorNote error={change.error} />}
    </Card>
  );
}
