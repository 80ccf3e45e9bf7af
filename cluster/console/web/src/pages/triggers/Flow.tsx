// The steps of a flow in their order, with the results of each and of all.
import { Copy, Pause, Play, Plus } from 'lucide-react';
import { useState } from 'react';
import { quoteName, useAccess, useRefresh } from '../../api';
import { Button, Card, ErrorNote, LinkButton, Page, Plain, href } from '../../ui';
import { useAssignment } from '../campaigns/roles';
import { Aftermath } from './Aftermath';
import { DeleteFlow, Resume } from './dialogs';
import { DuplicateFlow } from './DuplicateFlow';
import { FlowHoldOut } from './FlowHoldOut';
import { Overview } from './Overview';
import { Report } from './Report';
import type { Flow as Steps } from './series';
import { waitWords } from './Steps';
import { triggerLink } from './stored';
import { Occasion } from './Summary';
import { useStatements } from './useStatements';

export function Flow({ flow }: { flow: Steps }) {
  const [refresh, assignment] = [useRefresh(), useAssignment()];
  const mayChange = useAccess().can('define', 'export');
  const [open, setOpen] = useState<'resume' | 'duplicate' | 'holdOut' | 'delete'>();
  const { name, steps } = flow;
  const [paused, running] = [steps.filter(({ state }) => state === 'paused'), steps.filter(({ state }) => state !== 'paused')];
  const pausing = running.map(({ definition }) => `PAUSE TRIGGER ${quoteName(definition.name)}`);
  const pause = useStatements(pausing, { onChanged: refresh });
  const first = steps[0]?.definition;
  if (!first) return null;
  const actions = mayChange && (
    <>
      {running.length > 0 && (
        <Button isPending={pause.pending} onPress={() => pause.run()}>
          <Pause /> Pause all steps
        </Button>
      )}
      {paused.length > 0 && (
        <Button onPress={() => setOpen('resume')}>
          <Play /> Resume…
        </Button>
      )}
      {!steps.some(({ definition }) => definition.receiver.startsWith('kafka:')) && (
        <Button onPress={() => setOpen('duplicate')}>
          <Copy /> Duplicate…
        </Button>
      )}
      {steps.every(({ definition }) => definition.on.kind === 'event') && <Button onPress={() => setOpen('holdOut')}>Hold-out…</Button>}
      <Button onPress={() => setOpen('delete')}>Delete…</Button>
      <LinkButton variant="primary" href={triggerLink(first.name, 'copy')}>
        <Plus /> Add a step
      </LinkButton>
    </>
  );
  const lines = steps.map((step, i) => ({
    name: step.definition.name,
    triggers: [step],
    title: (
      <div className="flow-step">
        <span className="flow-step-number">{i + 1}</span>
        <div>
          <a href={triggerLink(step.definition.name)}>
            <strong>
              <Plain>{step.definition.name}</Plain>
            </strong>
          </a>
          <p className="muted small">{waitWords(step.definition)}</p>
        </div>
      </div>
    ),
  }));
  const close = () => setOpen(undefined);
  return (
    <Page title={name} description={<Occasion on={first.on} />} parent={{ label: 'Triggers', href: href(['triggers']) }} actions={actions}>
      {pause.error && <ErrorNote error={pause.error} />}
      <Card title="Steps" aside={<Aftermath name={name} steps={steps.map(({ definition }) => definition)} />}>
        <Overview label="Steps" {...{ lines, assignment }} />
        <p className="muted small">
          Each wait counts from the start of the flow. “Delivered” counts messages, and the results count contacts. A purchase after two
          steps counts for each of them here, and once below.
        </p>
      </Card>
      <Report name={name} steps={steps.map(({ definition }) => definition)} />
      {open === 'resume' && <Resume name={name} triggers={paused} onClose={close} />}
      {open === 'holdOut' && <FlowHoldOut flow={flow} onClose={close} />}
      {open === 'delete' && <DeleteFlow flow={flow} onClose={close} />}
      {open === 'duplicate' && <DuplicateFlow flow={flow} onClose={close} />}
    </Page>
  );
}
