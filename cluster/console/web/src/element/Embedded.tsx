import { useEffect } from 'react';
import { Conditions, ConditionText } from '../builder/Conditions';
import { useCount } from '../builder/counting';
import type { Expression } from '../builder/model/tree';
import { Count } from '../builder/panels/Count';
import { useCondition } from '../builder/useCondition';

/** What the element holds. Both are null while the condition is unfinished, wrong or not yet checked. Without a row the text is empty. */
export interface Emitted {
  text: string | null;
  tree: Expression | null;
}

export function Embedded({ initial, onChange }: { initial: string; onChange: (emitted: Emitted) => void }) {
  const condition = useCondition(initial);
  const counted = useCount(condition);
  const text = condition.whole ?? null;
  const tree = text === null ? null : (condition.reading?.tree ?? null);
  useEffect(() => onChange({ text, tree }), [text, tree, onChange]);
  return (
    <div className="stack">
      <Conditions condition={condition} counted={counted} />
      <Count condition={condition} counted={counted} />
      <ConditionText condition={condition} />
    </div>
  );
}
