import { useState } from 'react';
import { useAction, useClient, useRefresh } from '../../api';
import { FormDialog, Notice, Plain, TextField, formatCount, navigate } from '../../ui';
import { createPaused } from './create';
import { copyOf, flowLink, holdOutOfStep, stepName, stepOf, withHoldOut, withNewVersions, type Flow } from './series';
import { useTriggers } from './stored';

/** The copy is paused, since it would send each message a second time. */
export function DuplicateFlow({ flow, onClose }: { flow: Flow; onClose: () => void }) {
  const [client, refresh, triggers] = [useClient(), useRefresh(), useTriggers()];
  const [typed, setTyped] = useState(`Copy of ${flow.name}`);
  const name = stepOf(typed.trim()).series;
  const isTaken = triggers.data?.some(({ definition }) => stepOf(definition.name).series === name);
  const action = useAction(async () => {
    // With the original's draw, the copy would be judged by what the original has brought.
    const since = new Date().toISOString();
    try {
      for (const [i, { definition }] of flow.steps.entries()) {
        const holdOut = holdOutOfStep(definition);
        const draft = withNewVersions(withHoldOut(definition, holdOut && { ...holdOut, since }), since);
        await createPaused(client, copyOf(draft, definition, stepName(name, i + 1)));
      }
      navigate(flowLink(name));
    } finally {
      refresh();
    }
  });
  return (
    <FormDialog
      title={<Plain>{`Duplicate ${flow.name}`}</Plain>}
      submitLabel="Duplicate"
      isDisabled={name === '' || isTaken !== false}
      action={action}
      onClose={onClose}
    >
      <TextField label="Name of the copy" autoFocus value={typed} onChange={setTyped} />
      {isTaken && <Notice tone="warning">There is a trigger or a flow of this name. Choose another.</Notice>}
      <p>
        The copy has the same {formatCount(flow.steps.length, 'step')} and receivers, and is paused. If both flows run, a contact gets the
        messages of both. {flow.steps[0]?.definition.on.kind === 'segment' && 'They share their segment, and so any hold-out.'}
      </p>
    </FormDialog>
  );
}
