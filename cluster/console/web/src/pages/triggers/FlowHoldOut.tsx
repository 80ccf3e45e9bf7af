import { useState } from 'react';
import { useRefresh } from '../../api';
import { CodeOnly, FormDialog, Plain, Statement } from '../../ui';
import { alteration, problemOfHoldOut } from './draft';
import { HoldOutField } from './HoldOutField';
import { Problems } from './Problems';
import { holdOutOfStep, withHoldOut, type Flow } from './series';
import { useStatements } from './useStatements';

/** Gives all steps of a flow on an event one hold-out, since who is held out of only some would still get mail. */
export function FlowHoldOut({ flow, onClose }: { flow: Flow; onClose: () => void }) {
  const refresh = useRefresh();
  const steps = flow.steps.map(({ definition }) => definition);
  const [holdOut, setHoldOut] = useState(() => steps.flatMap((step) => holdOutOfStep(step) ?? [])[0]);
  const problem = holdOut && problemOfHoldOut(holdOut.percent);
  const statements = steps.flatMap(
    (step) => alteration(withHoldOut(step, holdOutOfStep(step)), withHoldOut(step, holdOut))?.statement ?? [],
  );
  const action = useStatements(statements, { onDone: onClose, onChanged: refresh });
  return (
    <FormDialog
      title={<Plain>{`Hold-out of ${flow.name}`}</Plain>}
      submitLabel="Save"
      isDisabled={statements.length === 0 || Boolean(problem)}
      action={action}
      onClose={onClose}
    >
      <HoldOutField value={holdOut} onChange={setHoldOut} />
      <p>
        It holds for all {steps.length} steps, also for the messages that wait. Who is no longer held out gets the steps that are still due.
      </p>
      {problem && <Problems problems={[problem]} />}
      <CodeOnly>
        <Statement text={statements.join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}
