import { useEffect, useMemo, type ReactNode } from 'react';
import { I18nProvider } from 'react-aria-components';
import { Conditions, ConditionText } from '../builder/Conditions';
import { useCount } from '../builder/counting';
import { FittingContext, useAllowed } from '../builder/fitting';
import type { Group } from '../builder/model/draft';
import type { Expression } from '../builder/model/tree';
import { Count } from '../builder/panels/Count';
import { useCondition } from '../builder/useCondition';
import { ErrorNote, LabelsContext, LanguageContext, type Labels } from '../ui';
import { fittingOf, languageOf, type Options } from './options';

/** What the element holds. Both are null while the condition is unfinished, wrong or not yet checked. Without a row the text is empty. */
export interface Emitted {
  text: string | null;
  tree: Expression | null;
}

interface Props {
  initial: string | Group;
  onChange: (emitted: Emitted) => void;
  /** Gets what is on the screen, also if it is unfinished or wrong, in a form that `initial` takes. */
  onEdit: (work: string | Group) => void;
}

export function Embedded({ initial, onChange, onEdit }: Props) {
  const allowed = useAllowed();
  const condition = useCondition(initial);
  const counted = useCount(condition);
  const text = condition.whole ?? null;
  const tree = text === null ? null : (condition.reading?.tree ?? null);
  const work = condition.behind ? condition.text : condition.draft;
  useEffect(() => onEdit(work), [work, onEdit]);
  useEffect(() => onChange({ text, tree }), [text, tree, onChange]);
  return (
    <div className="stack">
      <Conditions condition={condition} counted={counted} />
      {allowed.part('count') ? <Count condition={condition} counted={counted} /> : condition.error && <ErrorNote error={condition.error} />}
      <ConditionText condition={condition} />
    </div>
  );
}

const noLabels: Labels = {};

/** Applies a page's options to the builder within. */
export function Fitted({ options, children }: { options: Options; children: ReactNode }) {
  const fitting = useMemo(() => fittingOf(options), [options]);
  const language = useMemo(() => languageOf(options), [options]);
  return (
    <FittingContext value={fitting}>
      <LabelsContext value={options.labels ?? noLabels}>
        <LanguageContext value={language}>
          <I18nProvider locale={options.locale}>{children}</I18nProvider>
        </LanguageContext>
      </LabelsContext>
    </FittingContext>
  );
}
