import * as blank from '../../builder/model/blank';
import { ConditionRows } from '../../mail/ConditionRows';
import type { Editing } from '../../mail/inputs';
import { Card, Select } from '../../ui';
import type { SplitDraft } from './split';

const ways = [
  { id: 'none', label: 'one version to everybody' },
  { id: 'condition', label: 'two versions, by a condition', description: 'A conditional split' },
  { id: 'random', label: 'two versions, at random', description: 'An A/B test, half and half' },
] as const;

export function SplitField({ value, onChange }: Editing<SplitDraft | undefined>) {
  const way = !value ? 'none' : 'since' in value ? 'random' : 'condition';
  const choose = (id: typeof way) =>
    onChange(id === 'none' ? undefined : id === 'random' ? { since: new Date().toISOString() } : { rows: blank.group() });
  return (
    <Card title="Split or A/B test">
      <div className="row fields">
        <Select label="Send" options={ways} value={way} onChange={(id) => id !== way && choose(id)} />
      </div>
      {value && 'rows' in value && (
        <ConditionRows
          label="Version A for contacts who match, and B for all others"
          value={value.rows}
          onChange={(rows) => onChange({ rows })}
        />
      )}
      {value && (
        <p className="muted">
          Each message then has <code>version</code> with A or B among its data, by which your mail tool picks the mail.{' '}
          {way === 'random' ? 'The trigger’s page compares the two.' : 'The condition is checked when the message goes out.'}
        </p>
      )}
    </Card>
  );
}
