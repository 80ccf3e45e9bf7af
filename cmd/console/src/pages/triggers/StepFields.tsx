import { Plus } from 'lucide-react';
import { ConditionRows } from '../../mail/ConditionRows';
import { DurationInput, RemoveButton, type Editing } from '../../mail/inputs';
import { Button, Card, Plain } from '../../ui';
import { newStep, type StepDraft } from './steps';

export function StepFields({ value: steps, onChange }: Editing<StepDraft[]>) {
  const add = (
    <Button onPress={() => onChange([...steps, newStep()])}>
      <Plus /> Add a step
    </Button>
  );
  return (
    <Card title="Write again later" aside={add}>
      <p className="muted small">
        Later steps make it a flow. They go to those who got the first message, and end for a contact who no longer matches.
      </p>
      {steps.map((step, i) => (
        <div key={step.rows.id} className="trigger-step stack" role="group" aria-label={`Step ${i + 2}`}>
          <div className="row">
            <strong>Step {i + 2}</strong>
            <DurationInput
              label={`Wait before step ${i + 2}`}
              value={step.after}
              onChange={(after) => onChange(steps.with(i, { ...step, after }))}
            />
            after the message before
            <RemoveButton what={`step ${i + 2}`} onPress={() => onChange(steps.toSpliced(i, 1))} />
          </div>
          {step.where ? (
            <code>
              <Plain>{step.where}</Plain>
            </code>
          ) : (
            <ConditionRows
              label="Skip it unless the contact matches"
              value={step.rows}
              onChange={(rows) => onChange(steps.with(i, { ...step, rows }))}
            />
          )}
        </div>
      ))}
    </Card>
  );
}
