import { useState } from 'react';
import { numberOf, quoteName, records, useAccess, useQuery, type Column, type Row } from '../../../api';
import { Badge, Bar, Button, Card, CodeOnly, ErrorNote, Plain, Table, TextField, Value, formatShare, href, sentence } from '../../../ui';
import { useNames, useShowCode, type TableColumn } from '../../../ui';
import { Confirm } from '../../../ui/Confirm';
import { TypeName } from '../TypeName';
import { measureInWords } from './ComputedForm';
import { DistributionCard } from './DistributionCard';
import { FieldForm } from './EditForms';
import { measureOf, type Measure } from './measure';

/** Contacts, or a type of events or objects. */
export interface Owner {
  table: string;
  /** What a row of the table is. */
  noun: 'contact' | 'event' | 'object';
  columns: Column[];
  /** The column that it has without anybody having made it. */
  builtIn?: string;
}

interface Props {
  owner: Owner;
  chosen?: string;
  /** The route of the list, below the page. */
  place: string[];
  onRecompute?: (attribute: Column, measure: Measure) => void;
}

const searchedFrom = 15;

/** The attributes or properties of a table, and beside them the one that is chosen. */
export function Fields({ owner, chosen, place, onRecompute }: Props) {
  const { table, noun, columns } = owner;
  const access = useAccess();
  const names = useNames();
  const [search, setSearch] = useState('');
  const title = noun === 'contact' ? 'Attributes' : 'Properties';
  const wordsOf = (name: string) => (noun === 'contact' ? names.attribute(name) : names.property(table, name));
  const statement = access.can('read') ? `DESCRIBE ${quoteName(table)}` : null;
  const described = useQuery(statement);
  const facts = new Map((described.data ? records(described.data) : []).map((row) => [row.attribute ?? row.property, row]));
  const current = columns.find(({ name }) => name === chosen) ?? columns.find(({ personal }) => !personal) ?? columns[0];
  const found = columns.filter(({ name }) => `${name} ${wordsOf(name)}`.toLowerCase().includes(search.trim().toLowerCase()));
  const named: TableColumn<Column>[] = [
    {
      title: 'Name',
      cell: ({ name, personal, computed }) => (
        <span className="data-named">
          <a className="data-name" href={href(['data', ...place, name])} aria-current={name === current?.name || undefined}>
            <Plain>{wordsOf(name)}</Plain>
          </a>
          <CodeOnly>
            <code className="muted">
              <Plain>{name}</Plain>
            </code>
          </CodeOnly>
          {personal && <Badge tone="warning">personal</Badge>}
          {computed && <Badge>computed</Badge>}
        </span>
      ),
    },
    { title: 'Type', cell: ({ type }) => <TypeName type={type} /> },
  ];
  const figures: TableColumn<Column>[] = [
    { title: 'Filled', cell: ({ name }) => <Filled facts={facts.get(name)} /> },
    { title: 'Values', numeric: true, cell: ({ name }) => <Value cell={facts.get(name)?.distinct} type="INT" /> },
  ];
  return (
    <div className="data-split">
      <Card title={title} statement={statement}>
        {columns.length >= searchedFrom && (
          <TextField label="Search" hideLabel type="search" placeholder="Search" value={search} onChange={setSearch} />
        )}
        {described.error && <ErrorNote error={described.error} onRetry={described.reload} />}
        <div aria-busy={described.pending}>
          <Table label={title} rows={found} columns={statement ? [...named, ...figures] : named} />
        </div>
      </Card>
      {current && (
        <div key={current.name} className="stack data-sticky">
          {current.name !== owner.builtIn && (
            <About owner={owner} field={current} words={wordsOf(current.name)} onRecompute={onRecompute} />
          )}
          <DistributionCard table={table} noun={noun} column={current} words={wordsOf(current.name)} />
        </div>
      )}
    </div>
  );
}

function Filled({ facts }: { facts?: Row }) {
  const [values, nulls] = [numberOf(facts?.values), numberOf(facts?.nulls)];
  if (values === null || nulls === null) return <span className="muted">–</span>;
  const share = values / (values + nulls);
  return (
    <span className="data-filled">
      <Bar share={share} />
      <span className="number">{formatShare(share)}</span>
    </span>
  );
}

/** What an attribute or property is, and the ways to change it. */
function About({ owner, field, words, onRecompute }: Pick<Props, 'owner' | 'onRecompute'> & { field: Column; words: string }) {
  const [access, showsCode] = [useAccess(), useShowCode()];
  const names = useNames();
  const [open, setOpen] = useState<'edit' | 'delete'>();
  const close = () => setOpen(undefined);
  const isAttribute = owner.noun === 'contact';
  const name = quoteName(field.name);
  const ofType = `${owner.noun.toUpperCase()} ${quoteName(owner.table)}`;
  const measure = field.expression === undefined ? undefined : measureOf(field.expression);
  const mayDelete = access.can('define', 'erase') && (!field.personal || access.can('personal'));
  return (
    <Card title={words} aside={<TypeName type={field.type} />}>
      {measure && <p className="wrap">{sentence(measureInWords(measure, names))}</p>}
      {field.expression !== undefined && !measure && (
        <p className="wrap">
          {showsCode ? (
            <>
              It is computed as{' '}
              <code>
                <Plain>{field.expression}</Plain>
              </code>
            </>
          ) : (
            'It is computed by a formula. Turn on “Show code” to see it.'
          )}
        </p>
      )}
      {access.can('define') && (
        <div className="row">
          <Button onPress={() => setOpen('edit')}>Edit</Button>
          {measure && onRecompute && <Button onPress={() => onRecompute(field, measure)}>Change the calculation</Button>}
          {mayDelete && (
            <Button variant="quiet" onPress={() => setOpen('delete')}>
              Delete…
            </Button>
          )}
        </div>
      )}
      {open === 'edit' && (
        <FieldForm subject={`${isAttribute ? 'ATTRIBUTE' : ofType} ${name}`} field={field} isAttribute={isAttribute} onClose={close} />
      )}
      {open === 'delete' && (
        <Confirm
          title={<Plain>{`Delete “${words}”?`}</Plain>}
          statement={isAttribute ? `DROP ATTRIBUTE ${name}` : `ALTER ${ofType} DROP ${name}`}
          submitLabel="Delete"
          danger
          onClose={close}
        >
          <p>{field.computed ? 'No stored data is lost.' : `Its values are deleted from every ${owner.noun}, for good.`}</p>
        </Confirm>
      )}
    </Card>
  );
}
