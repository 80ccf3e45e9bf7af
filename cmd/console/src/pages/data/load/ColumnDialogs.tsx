import { useState } from 'react';
import { Checkbox, Notice, Plain, Select, TextField, useNames } from '../../../ui';
import { typeChoices, typeInWords } from '../types';
import { fieldsOf, isNumber, keyOfComputed, knownFields, reservedNames, rowsTypeOf, withEdit } from './plan';
import type { Field, Formula, Operand } from './plan';
import type { Planned } from './planned';
import { ValueDialog } from './ValueDialog';
import { signChoices } from './words';

interface Props extends Planned {
  field?: Field;
  onClose: () => void;
}

/** Asks which attribute or property a column fills. `name` is undefined while the answer cannot be used. */
function useTarget({ plan, schema, field }: Props) {
  const names = useNames();
  const [chosen, setChosen] = useState(field?.known ? `:${field.name}` : 'new');
  const [typed, setTyped] = useState(field?.known ? (field.column ?? '') : (field?.name ?? ''));
  const event = rowsTypeOf(plan);
  const noun = event === null ? 'attribute' : 'property';
  const fillable = knownFields(plan, schema).filter(({ computed }) => !computed);
  const wordsOf = (name: string) => (event === null ? names.attribute(name) : names.property(event, name));

  const name = chosen === 'new' ? typed.trim() : chosen.slice(1);
  const rival = fieldsOf(plan, schema).find((other) => other.key !== field?.key && !other.isLeftOut && other.name === name);
  const fault =
    reservedNames(plan).includes(name) && chosen === 'new' ? 'Muster uses this name itself.' : rival && 'Another column goes there.';
  const form = (
    <>
      {fillable.length > 0 && (
        <Select
          label="Goes into"
          options={[
            { id: 'new', label: `a new ${noun}` },
            ...fillable.map((known) => ({ id: `:${known.name}`, label: wordsOf(known.name), description: typeInWords(known.type) })),
          ]}
          value={chosen}
          onChange={setChosen}
        />
      )}
      {chosen === 'new' && <TextField label="Name" autoFocus value={typed} onChange={setTyped} />}
      {fault && <Notice tone="warning">{fault} Choose another name.</Notice>}
    </>
  );
  return { name: name === '' || fault ? undefined : name, isNew: !fillable.some((known) => known.name === name), form };
}

export function ColumnDialog(props: Props & { field: Field }) {
  const { plan, onChange, field, onClose } = props;
  const { column = '' } = field;
  const { name, isNew, form } = useTarget(props);
  const [type, setType] = useState(field.type);
  const [isLenient, setLenient] = useState(field.isLenient ?? false);
  return (
    <ValueDialog
      title={<Plain>{column}</Plain>}
      submitLabel="Apply"
      isDisabled={name === undefined}
      onSubmit={() => onChange(withEdit(plan, { column, name, type, isLenient }))}
      onClose={onClose}
    >
      {form}
      {isNew && (
        <Select
          label="Type"
          options={[{ id: 'found', label: 'as its values suggest' }, ...typeChoices]}
          value={type ?? 'found'}
          onChange={(id) => setType(id === 'found' ? undefined : id)}
        />
      )}
      {isNew && type !== undefined && type !== 'TEXT' && (
        <Checkbox isSelected={isLenient} onChange={setLenient}>
          If a value does not fit, load its row without it
        </Checkbox>
      )}
    </ValueDialog>
  );
}

const kinds = [
  { id: 'calculation', label: 'a calculation', description: 'such as quantity × price' },
  { id: 'column', label: 'that of a column', description: 'such as the total' },
  { id: 'joined', label: 'two columns joined', description: 'such as the first and the last name' },
  { id: 'constant', label: 'the same text in all rows', description: 'such as where this list is from' },
] as const;

function blankFormula(kind: Formula['kind'], columns: string[]): Formula {
  const [first = '', second = first] = columns;
  if (kind === 'calculation') return { kind, x: { column: first }, sign: '*', y: { column: second } };
  if (kind === 'column') return { kind, column: first };
  return kind === 'joined' ? { kind, columns: [first, second], between: ' ' } : { kind, text: '' };
}

function isComplete(formula: Formula): boolean {
  if (formula.kind === 'calculation') return [formula.x, formula.y].every((operand) => 'column' in operand || isNumber(operand.number));
  return formula.kind !== 'constant' || formula.text !== '';
}

export function ComputedDialog(props: Props) {
  const { plan, onChange, field, onClose } = props;
  const { name, form } = useTarget(props);
  const [formula, setFormula] = useState(field?.formula ?? blankFormula('calculation', plan.columns));
  const apply = (named: string) => {
    const computed = [...plan.computed.filter((other) => other.name !== field?.name), { name: named, formula }];
    const isLineValue = field !== undefined && plan.orders?.amount === field.key;
    onChange({ ...plan, computed, orders: plan.orders && isLineValue ? { ...plan.orders, amount: keyOfComputed(named) } : plan.orders });
  };
  return (
    <ValueDialog
      title="A computed column"
      submitLabel="Apply"
      isDisabled={name === undefined || !isComplete(formula)}
      onSubmit={() => name !== undefined && apply(name)}
      onClose={onClose}
    >
      {form}
      <Select label="Its value is" options={kinds} value={formula.kind} onChange={(kind) => setFormula(blankFormula(kind, plan.columns))} />
      <FormulaFields formula={formula} onChange={setFormula} columns={plan.columns} />
    </ValueDialog>
  );
}

function FormulaFields({ formula, onChange, columns }: { formula: Formula; onChange: (formula: Formula) => void; columns: string[] }) {
  const options = columns.map((column) => ({ id: column, label: column }));
  switch (formula.kind) {
    case 'constant':
      return <TextField label="Text" value={formula.text} onChange={(text) => onChange({ ...formula, text })} />;
    case 'column':
      return <Select label="Column" options={options} value={formula.column} onChange={(column) => onChange({ ...formula, column })} />;
    case 'joined': {
      const [first, second] = formula.columns;
      return (
        <div className="data-formula">
          <Select label="First column" options={options} value={first} onChange={(id) => onChange({ ...formula, columns: [id, second] })} />
          <TextField label="Between" value={formula.between} onChange={(between) => onChange({ ...formula, between })} />
          <Select
            label="Second column"
            options={options}
            value={second}
            onChange={(id) => onChange({ ...formula, columns: [first, id] })}
          />
        </div>
      );
    }
    case 'calculation':
      return (
        <div className="data-formula">
          <OperandField label="First value" columns={columns} value={formula.x} onChange={(x) => onChange({ ...formula, x })} />
          <Select label="Sign" options={signChoices} value={formula.sign} onChange={(sign) => onChange({ ...formula, sign })} />
          <OperandField label="Second value" columns={columns} value={formula.y} onChange={(y) => onChange({ ...formula, y })} />
        </div>
      );
  }
}

interface OperandProps {
  label: string;
  columns: string[];
  value: Operand;
  onChange: (value: Operand) => void;
}

function OperandField({ label, columns, value, onChange }: OperandProps) {
  return (
    <div className="stack">
      <Select
        label={label}
        options={[...columns.map((column) => ({ id: `:${column}`, label: column })), { id: 'number', label: 'a number…' }]}
        value={'column' in value ? `:${value.column}` : 'number'}
        onChange={(id) => onChange(id === 'number' ? { number: '' } : { column: id.slice(1) })}
      />
      {'number' in value && (
        <TextField
          label={`${label} as a number`}
          hideLabel
          description="Such as 100 or 1.19"
          value={value.number}
          onChange={(number) => onChange({ number })}
        />
      )}
    </div>
  );
}
