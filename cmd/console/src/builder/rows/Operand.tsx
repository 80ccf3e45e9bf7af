import { Words } from '../../ui';
import { useAllowed, useFieldName } from '../fitting';
import type * as draft from '../model/draft';
import { aggregates, parts, populations, type ValueKind } from '../model/functions';
import { fieldsOf, propertiesOf, sourceOf, type Scope } from '../model/vocabulary';
import { isNumber } from '../model/write';
import { Choice, DurationInput, Input } from './chips';
import { member, useForm, type Editing } from './context';
import { EventsPicker, Filter } from './Events';
import { NamePicker } from './Picker';
import { Timeframe } from './Timeframe';

interface Props<T> extends Editing<T> {
  scope: Scope;
  label?: string;
  opens?: boolean;
}

const kindNotes: Record<ValueKind, string> = {
  text: 'text',
  number: 'number',
  share: 'number',
  duration: 'duration',
  time: 'date',
  bool: 'yes or no',
  set: 'several values',
  key: 'code',
};

const signs = [
  ['+', '+'],
  ['-', '−'],
  ['*', '×'],
  ['/', '÷'],
] as const;

/** One side of a comparison. */
export function Operand({ value, onChange, ...rest }: Props<draft.Operand>) {
  const { scope, label = 'Value' } = rest;
  switch (value.kind) {
    case 'text':
      return <Input label={label} {...member({ value, onChange }, 'text')} />;
    case 'number':
      return (
        <>
          <Input label={label} valid={isNumber} {...member({ value, onChange }, 'text')} />
          {value.percent && '%'}
        </>
      );
    case 'duration':
      return <DurationInput label={label} {...member({ value, onChange }, 'length')} />;
    case 'field':
      return <Field {...rest} value={value} onChange={onChange} />;
    case 'aggregate':
      return <Aggregate {...rest} value={value} onChange={onChange} />;
    case 'population':
      return (
        <>
          <Choice label="Of everybody" choices={[...populations]} {...member({ value, onChange }, 'function')} /> <Words>of</Words>
          <Operand scope={scope} {...member({ value, onChange }, 'of')} />
        </>
      );
    case 'calculation':
      return (
        <>
          (<Operand scope={scope} label="Factor" {...member({ value, onChange }, 'x')} />
          <Choice label="Sign" choices={signs} {...member({ value, onChange }, 'op')} />
          <Operand scope={scope} label="Factor" {...member({ value, onChange }, 'y')} />)
        </>
      );
  }
}

function Field({ scope, label, opens, value, onChange }: Props<draft.Field>) {
  const { schema } = useForm();
  const known = fieldsOf(schema, scope);
  const nameOf = useFieldName(known);
  const fields = known.filter(useAllowed().field);
  const kind = sourceOf(schema, scope, value)?.kind;
  const offered = [...parts].filter(([id, part]) => part.of === kind || id === value.part);
  return (
    <>
      <NamePicker
        label={label ?? (scope.events ? 'Property' : 'Attribute')}
        placeholder={scope.events ? 'choose a property' : 'choose an attribute'}
        tone="field"
        opens={opens}
        nameOf={nameOf}
        paths={fields.map((field) => ({ path: field.path, note: kindNotes[field.kind] }))}
        value={value.path}
        onChange={(path) => onChange({ ...value, path, part: undefined })}
      />
      {(kind === 'time' || value.part !== undefined) && (
        <Choice
          label="Part"
          quiet={value.part === undefined}
          choices={[['', kind === 'time' ? 'date' : 'itself'], ...offered.map(([id, part]) => [id, part.label] as const)]}
          value={value.part ?? ''}
          onChange={(part) => onChange({ ...value, part: part || undefined })}
        />
      )}
    </>
  );
}

function Aggregate({ opens, value, onChange }: Props<draft.Aggregate>) {
  const { schema } = useForm();
  const editing = { value, onChange };
  const form = aggregates.get(value.function);
  const properties = propertiesOf(schema, value.events);
  const nameOf = useFieldName(properties);
  const fitting = properties.filter(useAllowed().field).filter(({ kind }) => form?.takes === 'any' || kind === 'number');
  const isObject = schema.object_types?.some(({ name }) => value.events.names.includes(name));
  return (
    <>
      <Choice label="Measure" choices={[...aggregates].map(([id, { label }]) => [id, label])} {...member(editing, 'function')} />
      <EventsPicker among="both" opens={opens} {...member(editing, 'events')} />
      {form?.takes && (
        <NamePicker
          label="Property"
          placeholder="choose a property"
          tone="field"
          nameOf={nameOf}
          paths={fitting.map(({ path, kind }) => ({ path, note: kindNotes[kind] }))}
          {...member(editing, 'property')}
        />
      )}
      {!form?.timeless && (!isObject || value.timeframe.kind !== 'ever') && (
        <Timeframe without={['each_of']} {...member(editing, 'timeframe')} />
      )}
      <Filter {...member(editing, 'events')} />
    </>
  );
}
