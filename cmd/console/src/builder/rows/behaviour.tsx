// The rows about what contacts did.

import { Words, useText } from '../../ui';
import { useAllowed, useFieldName } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import { propertiesOf } from '../model/vocabulary';
import { isWhole } from '../model/write';
import { Add, Break, Choice, DurationInput, Input, Remove, type Choices } from './chips';
import { member, useForm, type Editing } from './context';
import { EventsPicker, Filter } from './Events';
import { NamePicker } from './Picker';
import { Timeframe } from './Timeframe';

const verbs: Choices<draft.Verb> = [
  ['did', 'did'],
  ['not', 'did not'],
  ['never', 'never did'],
];

export function Behaviour(editing: Editing<draft.Behaviour>) {
  const { value, onChange } = editing;
  const single = value.verb === 'first' || value.verb === 'last';
  const changeVerb = (verb: draft.Behaviour['verb']) => {
    const needsTimeframe = (verb === 'first' || verb === 'last') && value.timeframe.kind === 'ever';
    onChange({ ...value, verb, timeframe: needsTimeframe ? blank.timeframe('within') : value.timeframe });
  };
  return (
    <>
      <Choice
        label="Did or did not"
        choices={[...verbs, ['first', 'first did'], ['last', 'last did']]}
        value={value.verb}
        onChange={changeVerb}
      />
      <EventsPicker opens {...member(editing, 'events')} />
      {value.verb === 'did' && <Frequency {...member(editing, 'frequency')} />}
      <Timeframe without={single ? ['ever', 'each_of'] : []} {...member(editing, 'timeframe')} />
      <Filter {...member(editing, 'events')} />
      {!single && value.without && <Without earlier={value.events} value={value.without} onChange={member(editing, 'without').onChange} />}
    </>
  );
}

const bounds: Choices<draft.Bound | 'once'> = [
  ['once', 'at least once'],
  ['at_least', 'at least'],
  ['more_than', 'more than'],
  ['exactly', 'exactly'],
  ['at_most', 'at most'],
  ['fewer_than', 'fewer than'],
  ['between', 'between'],
];

function Frequency(editing: Editing<draft.Frequency>) {
  const { value, onChange } = editing;
  const ending = value.n === '1' ? '' : 's';
  return (
    <span className="phrase">
      <Choice
        label="How often"
        choices={bounds}
        value={value.bound ?? 'once'}
        onChange={(id) => onChange({ ...value, bound: id === 'once' ? undefined : id })}
      />
      {value.bound && <Input label="Times" valid={isWhole} {...member(editing, 'n')} />}
      {value.bound === 'between' && (
        <>
          <Words>and</Words> <Input label="Most times" valid={isWhole} {...member(editing, 'm')} /> <Words>times</Words>
        </>
      )}
      {value.bound && value.bound !== 'between' && (
        <Choice
          label="Times or days"
          quiet
          choices={[
            ['times', `time${ending}`],
            ['days', `different day${ending}`],
          ]}
          value={value.days ? 'days' : 'times'}
          onChange={(id) => onChange({ ...value, days: id === 'days' })}
        />
      )}
    </span>
  );
}

type Unanswered = NonNullable<draft.Behaviour['without']>;

function Without({ earlier, ...editing }: { earlier: draft.Events; value: Unanswered; onChange: (value: Unanswered | undefined) => void }) {
  return (
    <>
      <Break /> <Words>without</Words> <EventsPicker label="Missing event" opens {...member<Unanswered, 'events'>(editing, 'events')} />
      <Timeframe without={['each_of']} {...member<Unanswered, 'timeframe'>(editing, 'timeframe')} />
      <Remove label="Remove the missing event" onPress={() => editing.onChange(undefined)} />
      <Filter earlier={[earlier]} {...member<Unanswered, 'events'>(editing, 'events')} />
    </>
  );
}

const relations: Choices<draft.Step['relation']> = [
  ['then', 'then'],
  ['next', 'directly then'],
  ['not', 'then not'],
];

export function Sequence(editing: Editing<draft.Sequence>) {
  const t = useText();
  const steps = member(editing, 'steps');
  return (
    <>
      <Choice label="Did or did not" choices={verbs} {...member(editing, 'verb')} /> <Words>in this order,</Words>
      <Timeframe without={['each_of']} {...member(editing, 'timeframe')} />
      <Limit words="all steps within" {...member(editing, 'spanning')} />
      <div className="nested">
        {steps.value.map((step, i) => {
          const own: Editing<draft.Step> = { value: step, onChange: (changed) => steps.onChange(steps.value.with(i, changed)) };
          const earlier = steps.value.slice(0, i).filter(({ relation }, j) => j === 0 || relation !== 'not');
          return (
            <div key={step.id} className="condition step" role="group" aria-label={t('Step {number}', { number: String(i + 1) })}>
              <span className="step-mark" aria-hidden>
                {i + 1}
              </span>
              <div className="sentence">
                {i === 0 ? t('first') : <Choice label="Order" choices={relations} {...member(own, 'relation')} />}
                <EventsPicker opens={i === 0} {...member(own, 'events')} />
                {i > 0 && <Limit words="within" {...member(own, 'within')} />}
                <Filter earlier={earlier.map(({ events }) => events)} {...member(own, 'events')} />
              </div>
              <span className="row-actions">
                {steps.value.length > 2 && <Remove label="Remove the step" onPress={() => steps.onChange(steps.value.toSpliced(i, 1))} />}
              </span>
            </div>
          );
        })}
        <div>
          <Add onPress={() => steps.onChange([...steps.value, blank.step()])}>step</Add>
        </div>
      </div>
    </>
  );
}

/** A duration that may be absent. */
function Limit({ words, value, onChange }: Editing<draft.Duration | undefined> & { words: string }) {
  if (!value) return <Add onPress={() => onChange(blank.days(7))}>{words}</Add>;
  return (
    <span className="phrase">
      <Words>{words}</Words> <DurationInput label="Limit" value={value} onChange={onChange} />
      <Remove label="Remove the limit" onPress={() => onChange(undefined)} />
    </span>
  );
}

const modes: Choices<draft.Response['mode']> = [
  ['none', 'none'],
  ['any', 'any'],
  ['all', 'all'],
  ['at_least', 'at least'],
];

export function Response(editing: Editing<draft.Response>) {
  const { schema } = useForm();
  const { value } = editing;
  const properties = propertiesOf(schema, value.of);
  const nameOf = useFieldName(properties);
  const shareable = properties.filter(useAllowed().field).filter(({ path, kind }) => path.length === 1 && kind !== 'time');
  return (
    <>
      <Words>did</Words> <EventsPicker opens {...member(editing, 'events')} />
      <Filter {...member(editing, 'events')} />
      <Words>for</Words> <Choice label="For how many" choices={modes} {...member(editing, 'mode')} />
      {value.mode === 'at_least' && <Input label="At least" valid={isWhole} {...member(editing, 'n')} />}
      <Words>of the last</Words> <Input label="How many" valid={isWhole} {...member(editing, 'last')} />
      <EventsPicker label="Earlier event" {...member(editing, 'of')} />
      <Filter {...member(editing, 'of')} />
      <Words>with the same</Words>
      <NamePicker
        label="Shared property"
        placeholder="choose a property"
        tone="field"
        nameOf={nameOf}
        paths={shareable}
        value={value.on ? [value.on] : []}
        onChange={([on = '']) => member(editing, 'on').onChange(on)}
      />
    </>
  );
}
