import { useState, type FormEvent } from 'react';
import { isNumeric, quoteName, textOf, useAccess, useQuery, useSchema, useZone, type Answer, type Cell, type Schema } from '../../api';
import {
  Button,
  Card,
  Empty,
  Loaded,
  Notice,
  Page,
  Plain,
  Select,
  Table,
  TextField,
  Value,
  href,
  navigate,
  sentence,
  useRoute,
} from '../../ui';
import { findStatement, identifying, maxFound } from './find';

function Found({ answer }: { answer: Answer }) {
  const zone = useZone();
  const columns = answer.columns.map(({ name, type }, i) => ({
    title: type === 'TIMESTAMP' ? `${name} (${zone})` : name,
    numeric: isNumeric(type),
    cell: (row: Cell[]) =>
      i > 0 ? (
        <Value cell={row[i]} type={type} />
      ) : (
        <a href={href(['contacts', textOf(row[i])])}>
          <Plain>{textOf(row[i])}</Plain>
        </a>
      ),
  }));
  return <Table label="Contacts" columns={columns} rows={answer.rows} />;
}

function SearchIn({ schema }: { schema: Schema }) {
  const { params } = useRoute();
  const mayUsePersonal = useAccess().can('personal');
  const attributes = schema.attributes.filter(({ personal }) => mayUsePersonal || !personal);
  const usual = ['id', ...identifying(attributes)];
  const texts = attributes.filter(({ type }) => type === 'TEXT').map(({ name }) => ({ id: quoteName(name), label: name }));
  const chosen = texts.find(({ id }) => id === params.get('in'));
  const search = params.get('q') ?? '';
  const [typed, setTyped] = useState({ search, text: search });
  if (typed.search !== search) setTyped({ search, text: search });

  const statement = findStatement(search, chosen ? [chosen.label] : usual, attributes);
  const found = useQuery(statement);
  const go = (where: string) => navigate(href(['contacts'], { q: typed.text, in: where }));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    go(chosen?.id ?? '*');
    found.reload();
  };
  const isFull = found.data?.rows.length === maxFound;
  return (
    <>
      <form className="card" role="search" onSubmit={submit}>
        <div className="row fields find">
          <TextField label="Find a contact" type="search" value={typed.text} onChange={(text) => setTyped({ search, text })} />
          <Select label="Look in" options={[{ id: '*', label: usual.join(', ') }, ...texts]} value={chosen?.id ?? '*'} onChange={go} />
          <Button type="submit" variant="primary">
            Find
          </Button>
        </div>
      </form>
      <Card title={search.trim() ? 'Found' : 'Newest contacts'} aside={isFull && `the first ${maxFound}`} statement={statement}>
        <Loaded remote={found}>
          {(answer) =>
            answer.rows.length > 0 ? (
              <Found answer={answer} />
            ) : search.trim() ? (
              <Empty title="Nobody was found">Try fewer words, or look in another attribute.</Empty>
            ) : (
              <Empty title="There are no contacts yet">
                <a href={href(['data'])}>Load a file</a>
              </Empty>
            )
          }
        </Loaded>
      </Card>
    </>
  );
}

/** `message` tells of what was just done. */
export function Search({ message }: { message?: string }) {
  return (
    <Page title="Contacts">
      {message && <Notice tone="good">{sentence(message)}</Notice>}
      <Loaded remote={useSchema()}>{(schema) => <SearchIn schema={schema} />}</Loaded>
    </Page>
  );
}
