import { memo, useRef, useState } from 'react';
import { useAccess, useSchema, type Schema } from '../../api';
import { Button, Card, Plain, formatShare, useNames } from '../../ui';
import { Bars } from '../../ui/charts';
import { useLater, type Counted } from '../counting';
import { baselines, differences, type Baseline, type Difference } from '../differences';
import { narrowed, testOfValue } from '../model/operators';
import { attributesOf, pathText } from '../model/vocabulary';
import type { Condition } from '../useCondition';
import { useSteady } from '../useSteady';
import { LoadedLater } from './Later';

const shownAtFirst = 3;

/** How the members differ from everybody. A click on a value adds it to the condition. */
export function Differences({ condition, counted }: { condition: Condition; counted: Counted }) {
  const schema = useSchema().data;
  const mayRead = useAccess().can('read');
  const [all, setAll] = useState(false);
  const kept = useRef<{ schema: Schema; known: Baseline[] }>(undefined);
  const { total } = counted;
  const found = useLater(counted, [schema?.attributes, total === undefined], async (client, where, signal) => {
    const count = counted.count.data;
    if (!schema || !count || !total) return [];
    if (kept.current?.schema !== schema) kept.current = { schema, known: await baselines(client, attributesOf(schema), mayRead, signal) };
    const list = await differences(client, kept.current.known, { where, count, total }, signal);
    // That the members differ in what the condition tests is no news.
    const tree = JSON.stringify(condition.tree ?? null);
    const tested = ({ field }: Difference) => tree.includes(JSON.stringify({ name: pathText(field.path) }));
    return [...list.filter((d) => !tested(d)), ...list.filter(tested)];
  });
  const add = useSteady(({ field }: Difference, value: string) =>
    condition.edit(narrowed(condition.draft, testOfValue(pathText(field.path), field.kind, value))),
  );
  const shown = found.data?.slice(0, all ? undefined : shownAtFirst) ?? [];
  return (
    <Card title="How they differ" className="differences" statement={shown.map(({ statement }) => statement).join(';\n')}>
      <LoadedLater remote={found}>
        {(list) => (
          <>
            {shown.map((difference) => (
              <Shares key={pathText(difference.field.path)} difference={difference} onPick={add} />
            ))}
            <p className="muted small">
              {list.length === 0
                ? 'There is nothing to compare.'
                : 'The bar is this segment, the mark is everybody. Click a value to add it.'}
              {list.length > shownAtFirst && (
                <Button variant="link" onPress={() => setAll(!all)}>
                  {all ? 'Show fewer' : 'Show more'}
                </Button>
              )}
            </p>
          </>
        )}
      </LoadedLater>
    </Card>
  );
}

const Shares = memo(function Shares({ difference, onPick }: { difference: Difference; onPick: (of: Difference, value: string) => void }) {
  const name = useNames().attribute(pathText(difference.field.path));
  const wordOf = (value: string) => (difference.field.kind === 'bool' ? (value === 'true' ? 'yes' : 'no') : value || '(empty)');
  const bars = difference.shares.map(({ value, ofMembers, ofAll }) => ({
    label: wordOf(value),
    value: ofMembers,
    text: formatShare(ofMembers),
    mark: ofAll,
    markText: `${formatShare(ofAll)} of everybody`,
    onPress: () => onPick(difference, value),
  }));
  return (
    <div>
      <h3 className="small">
        <Plain>{name}</Plain>
      </h3>
      <Bars label={name} bars={bars} />
    </div>
  );
});
