import { useEffect, useRef } from 'react';
import type { Schema } from '../../api';
import { Words, type MenuEntry } from '../../ui';
import type { Allowed } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import { parts, type ValueKind } from '../model/functions';
import { blankValue, operatorLabel, operators, takes, testOfField, withOperator, withSubject } from '../model/operators';
import { kindOf, sourceOf, type Scope } from '../model/vocabulary';
import { Choice, type Choices } from './chips';
import { member, useForm, type Editing } from './context';
import { Operand } from './Operand';
import { NamePicker } from './Picker';
import { TimeframeDetails, timeframeChoices, timeframeLabels, withKind } from './Timeframe';
import { ValuesPicker } from './ValuesPicker';

type Props = Editing<draft.Test> & { scope: Scope };

export function Test(props: Props) {
  const { schema } = useForm();
  const { scope, value: test, onChange } = props;
  const kind = kindOf(schema, scope, test.subject);
  const hasSubject = test.subject.kind !== 'field' || test.subject.path.length > 0;
  const phrase = useRef<HTMLSpanElement>(null);
  const isJustChosen = useRef(false);
  useEffect(() => {
    if (isJustChosen.current) phrase.current?.querySelector<HTMLElement>(':placeholder-shown')?.focus();
    isJustChosen.current = false;
  }, [hasSubject]);
  const changeSubject = (subject: draft.Operand) => {
    isJustChosen.current = !hasSubject;
    const field = subject.kind === 'field' ? sourceOf(schema, scope, subject) : undefined;
    const isOfAnotherKind = field && field.kind !== sourceOf(schema, scope, test.subject)?.kind;
    onChange(isOfAnotherKind ? { ...testOfField(field), id: test.id } : withSubject(test, subject, kind, kindOf(schema, scope, subject)));
  };
  return (
    <>
      <Operand opens scope={scope} value={test.subject} onChange={changeSubject} />
      {hasSubject && (
        <span ref={phrase} className="phrase">
          <Operator kind={kind} value={test} onChange={onChange} />
          <Operands {...props} />
        </span>
      )}
    </>
  );
}

/** The kinds of timeframes stand in the list as operators of their own, under the id "when" and their kind. */
function Operator({ kind, value: test, onChange }: Editing<draft.Test> & { kind: ValueKind | undefined }) {
  const { schema } = useForm();
  const offered = (kind ? operators[kind] : []).filter((operator) => takes(operator) !== 'list' || schema.lists?.length);
  const choices: Choices<string> = [...new Set([...offered, test.operator])].flatMap((operator): Choices<string> => {
    if (operator !== 'when') return [[operator, operatorLabel(operator, kind, test.values.length)]];
    return timeframeChoices(['ever', 'each_of']).map(([id, words]) => [`when ${id}`, `is ${words}`]);
  });
  const choose = (id: string) => {
    if (!id.startsWith('when ')) return onChange(withOperator(test, id as draft.Operator, kind));
    onChange({ ...test, operator: 'when', timeframe: withKind(test.timeframe, id.slice('when '.length) as draft.TimeframeKind) });
  };
  const { kind: when } = test.timeframe;
  const current = test.operator === 'when' ? { value: `when ${when}`, words: `is ${timeframeLabels[when]}` } : { value: test.operator };
  return <Choice label="Operator" choices={choices} onChange={choose} {...current} />;
}

function Operands({ scope, ...editing }: Props) {
  const { schema } = useForm();
  const { subject, operator, list, value } = editing.value;
  switch (takes(operator)) {
    case 'nothing':
      return null;
    case 'timeframe':
      return <TimeframeDetails {...member(editing, 'timeframe')} />;
    case 'values':
      return (
        <ValuesPicker
          source={sourceOf(schema, scope, subject)}
          part={subject.kind === 'field' ? subject.part : undefined}
          {...member(editing, 'values')}
        />
      );
    case 'value':
      return <Operand scope={scope} label={value.kind === 'field' ? 'Compared with' : 'Value'} {...member(editing, 'value')} />;
    case 'range':
      return (
        <>
          <Operand scope={scope} label="Lowest" {...member(editing, 'value')} /> <Words>and</Words>
          <Operand scope={scope} label="Highest" {...member(editing, 'high')} />
        </>
      );
    case 'list':
      return (
        <NamePicker
          label="List"
          placeholder="choose a list"
          tone="value"
          paths={(schema.lists ?? []).map((name) => ({ path: [name] }))}
          value={list ? [list] : []}
          onChange={([name = '']) => member(editing, 'list').onChange(name)}
        />
      );
  }
}

/** The rarer forms of a test, for the menu of its row. */
export function testForms(schema: Schema, allowed: Allowed, { scope, value: test, onChange }: Props): MenuEntry[] {
  const { subject } = test;
  const kind = kindOf(schema, scope, subject);
  const entry = (label: string, changed: draft.Test) => ({ label, onAction: () => onChange(changed) });
  if (subject.kind === 'field' && subject.part === undefined && (kind === 'text' || kind === 'set')) {
    const offered = [...parts].filter(([, part]) => part.of === kind);
    return offered.map(([part, { label, gives }]) => entry(`Test its ${label}`, withSubject(test, { ...subject, part }, kind, gives)));
  }
  if (takes(test.operator) !== 'value' || (kind !== 'number' && kind !== 'share' && kind !== 'duration')) return [];
  const against = (words: string, value: draft.Operand) =>
    value.kind === test.value.kind ? [] : [entry(`Compare with ${words}`, { ...test, value })];
  const ofValues = [
    ...against('a fixed value', blankValue(kind, test.operator)),
    ...against(scope.events ? 'a property' : 'an attribute', blank.field()),
  ];
  if (scope.events || !allowed.part('total')) return ofValues;
  const ratio: draft.Operand = { kind: 'calculation', op: '/', x: subject, y: blank.aggregate('count') };
  return [
    ...ofValues,
    ...against('a total or number', blank.aggregate('count')),
    ...against("everybody's average", { kind: 'population', function: 'avg', of: subject }),
    subject.kind === 'calculation'
      ? entry('Remove the calculation', { ...test, subject: subject.x })
      : entry('Divide by a total or number', { ...test, subject: ratio }),
  ];
}
