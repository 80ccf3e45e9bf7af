import { useAccess, type Schema } from '../../../api';
import { Button, Card, Notice, Plain, formatCount } from '../../../ui';
import type { Sample } from './guess';
import type { Plan } from './plan';
import type { Reviewed } from './review';
import { withTotals } from './totals';
import { useSurroundings } from './usePreview';

interface Props {
  previewed: Reviewed;
  sample: Sample;
  schema: Schema;
  onChange: (plan: Plan) => void;
}

/** Asks what the amounts of a file are, and then what its orders are to the stored ones. */
export function OrderQuestions({ previewed: { plan, doubted, overlap }, sample, schema, onChange }: Props) {
  const { mayGroup } = useSurroundings(schema);
  const mayReplace = useAccess().can('erase', 'define');
  if (doubted) {
    return (
      <Card title="How is this meant?" className="data-question">
        <p className="wrap">
          Some orders have several rows. What does the column <Plain>{doubted.column}</Plain> say?
        </p>
        <Answer
          label="The amount of each line: add them up"
          onPress={() => onChange(withTotals(plan, sample, { ...doubted, of: 'line' }))}
        />
        <Answer
          label="The total of the order: count it once, however many lines repeat it"
          lacking={mayGroup ? undefined : 'Needs the rights to read and to export.'}
          onPress={() => onChange(withTotals(plan, sample, { ...doubted, of: 'order' }))}
        />
      </Card>
    );
  }
  if (!overlap) return null;
  const stored = formatCount(overlap.unmatched, plan.orders ? 'stored line' : 'stored event');
  const answer = (storedOrders: Plan['storedOrders']) => () => onChange({ ...plan, storedOrders });
  if (plan.storedOrders) {
    return (
      <Notice tone="warning">
        <div>
          The load {plan.storedOrders === 'keep' ? 'keeps' : 'deletes'} {stored} of these orders that the file lacks
          {plan.storedOrders === 'replace' && ', except in orders of which a row is left out'}.
        </div>
        <Button onPress={answer(undefined)}>Change the answer</Button>
      </Notice>
    );
  }
  return (
    <Card title="How is this meant?" className="data-question">
      <p className="wrap">
        Orders with the numbers of this file are stored already, with other lines or for another contact. The file lacks {stored} of them.
      </p>
      <Answer
        label="The file has these orders in full, with the right contact: replace the stored ones"
        lacking={mayReplace ? undefined : 'Needs the rights to erase and to change definitions.'}
        onPress={answer('replace')}
      />
      <Answer label="They are further lines such as returns, or other orders: add them and their amounts" onPress={answer('keep')} />
    </Card>
  );
}

function Answer({ label, lacking, onPress }: { label: string; lacking?: string; onPress: () => void }) {
  return (
    <div className="row">
      <Button className="data-answer" isDisabled={lacking !== undefined} onPress={onPress}>
        {label}
      </Button>
      {lacking && <span className="muted small">{lacking}</span>}
    </div>
  );
}
