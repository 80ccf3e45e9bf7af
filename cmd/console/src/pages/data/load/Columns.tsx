import { Pencil, Plus } from 'lucide-react';
import { useState } from 'react';
import { Badge, Button, Card, Checkbox, Plain, Table, useNames, visible, type TableColumn } from '../../../ui';
import { setOf } from '../../contacts/values';
import { TypeName } from '../TypeName';
import { ColumnDialog, ComputedDialog } from './ColumnDialogs';
import { copiedColumn, type Copied } from './copy';
import { valuesOf } from './guess';
import { agreementsOf, fieldsOf, isOfOrders, rowsTypeOf, withEdit, type Field } from './plan';
import type { Planned } from './planned';
import { formulaInWords, remarkInWords } from './words';

/** Which fields become personal attributes. */
export interface Marks {
  canMark: (field: Field) => boolean;
  isMarked: (field: Field) => boolean;
  mark: (field: Field, isMarked: boolean) => void;
}

interface Props extends Planned {
  /** Of the newest dry run. */
  result?: Copied;
  pending: boolean;
  marks: Marks;
}

const shownValues = 4;

/** What becomes of each column, and the controls that change it. */
export function Columns({ result, pending, marks, ...planned }: Props) {
  const { plan, onChange, sample, schema } = planned;
  const names = useNames();
  const [opened, setOpened] = useState<Field | 'new'>();
  const close = () => setOpened(undefined);
  const fields = fieldsOf(plan, schema);
  const event = rowsTypeOf(plan);

  const titleOf = ({ column = '', formula }: Field) => (formula ? formulaInWords(formula) : column);
  const roleOf = ({ column }: Field) => {
    if (column === undefined) return undefined;
    if (agreementsOf(plan).some(({ answer }) => answer.kind === 'column' && answer.column === column)) return 'says who has agreed';
    return column === plan.contact ? 'names the contact' : event !== null && column === plan.time ? 'time of the event' : undefined;
  };
  const isWithheld = ({ column = '' }: Field) => plan.withheld?.includes(column);
  const copiedOf = (field: Field) => (field.isLeftOut ? undefined : copiedColumn(result, field.name));
  const setLoaded = ({ column, name }: Field, isLoaded: boolean) =>
    onChange(
      column === undefined
        ? { ...plan, computed: plan.computed.filter((other) => other.name !== name) }
        : withEdit(plan, { column, isLeftOut: !isLoaded }),
    );

  const loaded = (field: Field) => {
    const isNeeded = roleOf(field) !== undefined || (field.column !== undefined && isOfOrders(plan, field.column));
    return (
      <Checkbox
        isSelected={isNeeded || !field.isLeftOut}
        isDisabled={isNeeded || field.isOverruled}
        onChange={(isOn) => setLoaded(field, isOn)}
      >
        <span className="unseen">Load </span>
        <Plain>{titleOf(field)}</Plain>
      </Checkbox>
    );
  };
  const values = (field: Field) => {
    // Where the server has read them, its values show how a date or a number was understood.
    const read = copiedOf(field)?.values?.filter((value) => value !== 'NULL' && value !== '') ?? [];
    const plain = copiedOf(field)?.type === 'SET' ? read.map((list) => [setOf(list)].flat().join(', ')) : read;
    const shown = read.length > 0 || field.column === undefined ? plain : valuesOf(sample, field.column);
    return (
      <span className="data-values muted">
        <Plain>{[...new Set(shown)].slice(0, shownValues).join(' · ')}</Plain>
      </span>
    );
  };
  const target = (field: Field) => {
    const role = roleOf(field);
    const words = event === null ? names.attribute(field.name) : names.property(event, field.name);
    return (
      <span className="data-named data-target">
        {!field.isLeftOut && <Plain>{words}</Plain>}
        {!field.isLeftOut && !field.known && <Badge tone="good">new</Badge>}
        {role ? (
          <Badge>{role}</Badge>
        ) : (
          field.isLeftOut && <span className="muted">{isWithheld(field) ? 'left out: personal data' : 'left out'}</span>
        )}
      </span>
    );
  };
  const type = (field: Field) => {
    const copied = copiedOf(field);
    if (!copied) return null;
    return (
      <div className="loaded" aria-busy={pending}>
        <TypeName type={copied.type} />
        {copied.note && <div className="muted small wrap">{remarkInWords(copied)}</div>}
      </div>
    );
  };
  const personal = (field: Field) =>
    marks.canMark(field) ? (
      <Checkbox isSelected={marks.isMarked(field)} onChange={(isOn) => marks.mark(field, isOn)}>
        <span className="unseen">{visible(titleOf(field))} is personal</span>
      </Checkbox>
    ) : (
      !field.isLeftOut && field.known?.personal && <Badge tone="warning">personal</Badge>
    );
  const change = (field: Field) =>
    !field.isLeftOut &&
    !field.isSought && (
      <Button variant="link" aria-label={`Change ${visible(titleOf(field))}`} onPress={() => setOpened(field)}>
        <Pencil size={14} aria-hidden /> Change
      </Button>
    );
  const columns: TableColumn<Field>[] = [
    { title: 'In the file', cell: loaded },
    { title: 'First values', cell: values },
    { title: 'In Muster', cell: target },
    { title: 'Type', cell: type },
    ...(event === null ? [{ title: 'Personal', cell: personal }] : []),
    { title: 'Change', hideTitle: true, numeric: true, cell: change },
  ];
  const add = (
    <Button variant="link" onPress={() => setOpened('new')}>
      <Plus size={14} aria-hidden /> Add a computed column
    </Button>
  );
  return (
    <Card title="Columns" aside={add}>
      <Table label="Columns" rows={fields} rowKey={({ key }) => key} columns={columns} />
      <p className="muted small">
        {event === null
          ? 'Personal attributes are hidden from everybody who may not see personal data. Ids are never hidden.'
          : 'Everybody who may look at contacts sees what events store. So columns that seem to have personal data begin as left out. Check the others too.'}
      </p>
      {opened === 'new' && <ComputedDialog {...planned} onClose={close} />}
      {opened && opened !== 'new' && opened.formula && <ComputedDialog {...planned} field={opened} onClose={close} />}
      {opened && opened !== 'new' && !opened.formula && <ColumnDialog {...planned} field={opened} onClose={close} />}
    </Card>
  );
}
