import { Plus } from 'lucide-react';
import { channelNamed, channelOptions, useChannels, type Channel } from '../../mail/channels';
import { Code } from '../../mail/Code';
import { ConditionRows } from '../../mail/ConditionRows';
import { none } from '../../mail/GuardSwitch';
import { DurationInput, RemoveButton, including, type Editing } from '../../mail/inputs';
import { useRoles, withRole } from '../../mail/roles';
import { unquote } from '../../mail/text';
import { Button, Card, Checkbox, Notice, Select, href } from '../../ui';
import { newStep, type StepDraft } from './steps';

/** `first` is the channel of the trigger itself. */
export function StepFields({ first, value: steps, onChange }: Editing<StepDraft[]> & { first: Channel | undefined }) {
  const others = (useChannels().data ?? []).filter(({ name }) => name !== first?.name);
  const reactions = [...new Set(withRole(useRoles().data, 'opened', 'clicked').map(({ selector }) => selector))];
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
          {(others.length > 0 || step.channel) && (
            <StepChannel
              number={i + 2}
              others={others}
              value={step.channel}
              onChange={(channel) => onChange(steps.with(i, { ...step, channel }))}
            />
          )}
          {!step.where && (reactions.length > 0 || Boolean(step.skippedBy?.length)) && (
            <Checkbox
              isSelected={Boolean(step.skippedBy?.length)}
              onChange={(isOn) => onChange(steps.with(i, { ...step, skippedBy: isOn ? reactions : [] }))}
            >
              Only if the contact has not opened or clicked since the message before
            </Checkbox>
          )}
          {step.where ? (
            <Code text={step.where} instead="It has a condition that was written as code, which stays as it is." />
          ) : (
            <ConditionRows
              label="Skip it unless the contact matches"
              value={step.rows}
              onChange={(rows) => onChange(steps.with(i, { ...step, rows }))}
            />
          )}
        </div>
      ))}
      {steps.length > 0 && others.length === 0 && (
        <p className="muted small">
          To send a step in another way, such as by SMS, first{' '}
          <a className="contacts-link" href={href(['campaigns'])}>
            add a channel
          </a>
          .
        </p>
      )}
    </Card>
  );
}

function StepChannel({ number, others, value, onChange }: Editing<string | undefined> & { number: number; others: Channel[] }) {
  const options = including(
    [{ id: none, label: 'the same channel as step 1' }, ...channelOptions(others)],
    value ?? '',
    unquote(value ?? ''),
  );
  return (
    <>
      <div className="row">
        Send it by
        <Select
          hideLabel
          label={`Channel of step ${number}`}
          options={options}
          value={value ?? none}
          onChange={(id) => onChange(id === none ? undefined : id)}
        />
      </div>
      {value && channelNamed(others, value)?.receiver === '' && (
        <Notice tone="warning">This channel has no receiver yet. Give it one on the page Campaigns.</Notice>
      )}
      {value && (
        <p className="muted small">
          It goes to that channel’s receiver, within its hours and its cap. A contact whom it cannot reach skips the step.
        </p>
      )}
    </>
  );
}
