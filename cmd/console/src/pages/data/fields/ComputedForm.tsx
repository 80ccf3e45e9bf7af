import { useState } from 'react';
import { quoteName, quoteText, textOf, useAccess, useAction, useClient, useQuery, useRefresh } from '../../../api';
import type { Column, Schema } from '../../../api';
import {
  Checkbox,
  CodeOnly,
  FormDialog,
  Loaded,
  Notice,
  Select,
  Statement,
  Table,
  TextField,
  Value,
  useNames,
  type Names,
} from '../../../ui';
import { LackingValues } from '../../segments/LackingValues';
import { canBeTaken, expressionOf, kindOf, kinds, nameOf, type Measure } from './measure';

export function measureInWords(measure: Measure, names: Names): string {
  const { event, property, only, days } = measure;
  return [
    kindOf(measure).label,
    property !== undefined && `“${names.property(event, property)}” of`,
    `“${names.event(event)}”`,
    only && `where “${names.property(event, only.property)}” is “${only.value}”`,
    days && `in the last ${days} days`,
  ]
    .filter(Boolean)
    .join(' ');
}

interface Props {
  schema: Schema;
  /** The attribute whose calculation is changed. */
  changed?: { attribute: Column; measure: Measure };
  onSaved: (name: string) => void;
  onClose: () => void;
}

/** Creates or changes an attribute that is computed from a contact's events whenever it is read. */
export function ComputedForm({ schema, changed, onSaved, onClose }: Props) {
  const client = useClient();
  const refresh = useRefresh();
  const [words, setWords] = useState('');
  const [measure, setMeasure] = useState<Measure>(
    changed?.measure ?? { kind: 'count', event: schema.event_types[0]?.name ?? '', days: '' },
  );
  const name = changed?.attribute.name ?? nameOf(words);
  const expression = expressionOf(measure);
  const definition = `CREATE ${changed ? 'OR REPLACE ' : ''}ATTRIBUTE ${quoteName(name)} AS ${expression ?? '…'}`;
  // Contacts who change segments because of a new calculation have done nothing, so no trigger is to send them.
  const statement = `${definition} WITH (${changed ? 'triggers = false' : `display_name = ${quoteText(words.trim())}`})`;
  const save = useAction(async () => {
    await client.query(statement);
    onSaved(name);
    refresh();
  });
  return (
    <FormDialog
      title={changed ? 'Change the calculation' : 'A computed attribute'}
      submitLabel={changed ? 'Save' : 'Create'}
      isDisabled={name === '' || expression === undefined}
      action={save}
      onClose={onClose}
    >
      {!changed && (
        <TextField
          label="Name"
          description="It is always up to date, and is used like any other attribute."
          placeholder="Total spent"
          autoFocus
          value={words}
          onChange={setWords}
        />
      )}
      <MeasureFields measure={measure} onChange={setMeasure} schema={schema} />
      {(measure.kind === 'sum' || measure.kind === 'avg') && measure.property !== undefined && (
        <LackingValues event={measure.event} property={measure.property} />
      )}
      {expression !== undefined && <Examples expression={expression} event={measure.event} />}
      {changed && (
        <Notice tone="warning">
          Segments that use this attribute change with it. No trigger sends the contacts who move because of that.
        </Notice>
      )}
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}

function MeasureFields({ measure, onChange, schema }: { measure: Measure; onChange: (measure: Measure) => void; schema: Schema }) {
  const names = useNames();
  const { event, only } = measure;
  const propertiesOf = (type: string) => schema.event_types.find(({ name }) => name === type)?.properties ?? [];
  const choices = (properties: Column[]) => properties.map(({ name }) => ({ id: name, label: names.property(event, name) }));
  const texts = propertiesOf(event).filter(({ type }) => type === 'TEXT');
  /** Keeps the property only if it still fits. */
  const change = (changed: Measure) => {
    const fitting = propertiesOf(changed.event).filter((property) => canBeTaken(changed, property));
    onChange({ ...changed, property: fitting.find(({ name }) => name === changed.property)?.name });
  };
  return (
    <>
      <Select
        label="For each contact"
        options={Object.entries(kinds).map(([id, { label }]) => ({ id: id as Measure['kind'], label: `${label} …` }))}
        value={measure.kind}
        onChange={(kind) => change({ ...measure, kind })}
      />
      <div className="data-pair">
        <Select
          label="Event"
          options={schema.event_types.map(({ name }) => ({ id: name, label: names.event(name) }))}
          value={event}
          onChange={(name) => change({ ...measure, event: name, only: undefined })}
        />
        {kindOf(measure).takes && (
          <Select
            label="Property"
            options={choices(propertiesOf(event).filter((property) => canBeTaken(measure, property)))}
            value={measure.property ?? null}
            onChange={(property) => onChange({ ...measure, property })}
          />
        )}
      </div>
      <TextField
        label="Only in the last so many days"
        placeholder="all time"
        inputMode="numeric"
        validate={(days) => (/^([1-9]\d*)?$/.test(days) ? null : 'Write a whole number of days, such as 90.')}
        validationBehavior="aria"
        value={measure.days}
        onChange={(days) => onChange({ ...measure, days })}
      />
      {texts[0] && (
        <Checkbox
          isSelected={only !== undefined}
          onChange={(isOn) => onChange({ ...measure, only: isOn ? { property: texts[0]?.name ?? '', value: '' } : undefined })}
        >
          Only some of these events
        </Checkbox>
      )}
      {only && (
        <div className="data-pair">
          <Select
            label="Where"
            options={choices(texts)}
            value={only.property}
            onChange={(property) => onChange({ ...measure, only: { ...only, property } })}
          />
          <TextField label="is" value={only.value} onChange={(value) => onChange({ ...measure, only: { ...only, value } })} />
        </div>
      )}
    </>
  );
}

function Examples({ expression, event }: { expression: string; event: string }) {
  const statement = `SELECT id, ${expression} AS result FROM contacts WHERE DID ${quoteName(event)} ORDER BY 2 DESC, 1 LIMIT 3`;
  return (
    <Loaded remote={useQuery(useAccess().can('read') ? statement : null)}>
      {({ rows, columns }) =>
        rows.length > 0 && (
          <Table
            label="Examples"
            rows={rows}
            columns={[
              { title: 'Contacts with the highest values', cell: ([id]) => <Value cell={textOf(id)} type="TEXT" /> },
              { title: 'Value', numeric: true, cell: ([, value]) => <Value cell={value} type={columns[1]?.type ?? 'TEXT'} /> },
            ]}
          />
        )
      }
    </Loaded>
  );
}
