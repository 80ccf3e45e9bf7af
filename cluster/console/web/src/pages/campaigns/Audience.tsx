import { textOf, useQuery, type Schema } from '../../api';
import { Card, Checkbox, Plain, Select, TextField } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { ConditionRows } from '../triggers/ConditionRows';
import { Several, type Editing } from '../triggers/inputs';
import type { Plan } from './plan';
import { hasPlans } from './roles';

const plannedNames = "SELECT campaign, max(time) FROM planned WHERE campaign != '' GROUP BY 1 ORDER BY 2 DESC LIMIT 100";

const furtherSegments = [
  { key: 'alsoTo', title: 'Also send to', label: 'Include more' },
  { key: 'notTo', title: 'Do not send to', label: 'Exclude some' },
] as const;

/** The part of a campaign's form that says who gets it. */
export function Audience({ schema, value: plan, onChange }: Editing<Plan> & { schema: Schema }) {
  const segments = useSegmentOptions().data ?? [];
  const rows = useQuery(hasPlans(schema) ? plannedNames : null).data?.rows ?? [];
  const planned = rows.map(([name]) => ({ id: textOf(name), label: textOf(name) }));
  const set = (changes: Partial<Plan>) => onChange({ ...plan, ...changes });
  return (
    <Card title="Who gets it">
      <div className="row fields">
        <TextField label="Name" placeholder="Spring sale" autoFocus value={plan.name} onChange={(name) => set({ name })} />
        <Select label="Segment" options={segments} value={plan.segment || null} onChange={(segment) => set({ segment })} />
      </div>
      {segments.length > 1 && (
        <div className="row fields">
          {furtherSegments.map(({ key, title, label }) => (
            <div key={key} className="field" role="group" aria-label={title}>
              <span className="label">{title}</span>
              <Several
                label={label}
                options={segments.filter(({ id }) => id !== plan.segment)}
                other={(id) => <Plain>{segments.find((segment) => segment.id === id)?.label ?? id}</Plain>}
                value={plan[key]}
                onChange={(chosen) => set({ [key]: chosen })}
              />
            </div>
          ))}
        </div>
      )}
      <ConditionRows label="Only contacts who match" value={plan.onlyIf} onChange={(onlyIf) => set({ onlyIf })} />
      {planned.length + plan.without.length > 0 && (
        <div className="field" role="group" aria-label="Campaigns to leave out">
          <span className="label">Leave out the contacts of these campaigns</span>
          <Several label="Add a campaign" options={planned} value={plan.without} onChange={(without) => set({ without })} />
        </div>
      )}
      <div className="guard">
        <Checkbox isSelected={plan.testPercent !== undefined} onChange={(isOn) => set({ testPercent: isOn ? '10' : undefined })}>
          Test two versions (A/B)
        </Checkbox>
        <p className="description">Nobody gets both. Afterwards you can send the better one to the rest.</p>
        {plan.testPercent !== undefined && (
          <div className="stack">
            <div className="row">
              Each version goes to
              <TextField
                hideLabel
                label="Each version in percent"
                className="amount"
                inputMode="decimal"
                value={plan.testPercent}
                onChange={(testPercent) => set({ testPercent })}
              />
              % of the contacts
            </div>
          </div>
        )}
      </div>
      <div className="row">
        Hold out
        <TextField
          hideLabel
          label="Hold-out in percent"
          className="amount"
          inputMode="decimal"
          value={plan.heldPercent}
          onChange={(heldPercent) => set({ heldPercent })}
        />
        % of them at random
      </div>
      <p className="muted small">The held out get no mail, and show what would have happened anyway.</p>
    </Card>
  );
}
