import { Upload } from 'lucide-react';
import { useEffect, useMemo, useState, type ReactNode } from 'react';
import { DropZone, FileTrigger, isFileDropItem } from 'react-aria-components';
import { RequestError, useAccess, useAction, useRemote, useSchema } from '../../../api';
import { useSteady } from '../../../builder/useSteady';
import { Button, ErrorNote, Loaded, Notice, Plain, Select, TextField, useNames } from '../../../ui';
import { cellsOf, isRun, textOfFile, type Cells } from './cells';
import { byId, everyColumn, likelyReadings, match, type Key, type Matched, type Reading } from './match';
import { Outcome } from './Outcome';

const maxFileBytes = 50_000_000;
const keysTried = 8;
const typingMs = 300;

interface Source {
  text: string;
  /** Without it the text was pasted. */
  fileName?: string;
  /** Counts the changes, so that a long text need not be compared. */
  revision: number;
}

async function readFile(file: File): Promise<string> {
  const refuse = (message: string, hint: string) => new RequestError({ code: 'INVALID', message: `“${file.name}” ${message}`, hint });
  if (file.size > maxFileBytes) throw refuse('has more than 50 MB', 'keep only the column with the addresses or IDs');
  const text = textOfFile(new Uint8Array(await file.arrayBuffer()));
  if (text === undefined) throw refuse('is not a CSV or text file', 'save it as CSV, or copy its column and paste it here');
  if (text.trim() === '') throw refuse('is empty', 'choose another file');
  return text;
}

/** The id, and the attributes that the caller may find contacts by. The base's addresses, and those that look like keys, come first. */
function useKeys(): { all: Key[]; likely: Key[]; hasHidden: boolean } {
  const mayUsePersonal = useAccess().can('personal');
  const attributes = useSchema().data?.attributes ?? [];
  const addresses = Object.values(useRemote('address attributes', (client, signal) => client.addressAttributes(signal)).data ?? {});
  const usable = attributes.filter(
    ({ type, personal, computed }) => (type === 'TEXT' || type === 'INT') && !computed && (mayUsePersonal || !personal),
  );
  const named = usable.filter(({ name }) => /mail|phone|mobile|user|login|((^|[ _.-])(id|no|nr|number)|[a-z](id|no))$/i.test(name));
  const likely = [...new Set([...usable.filter(({ name }) => addresses.includes(name)), ...named])];
  const hasHidden = !mayUsePersonal && attributes.some(({ personal }) => personal);
  return {
    hasHidden,
    all: [byId, ...likely, ...usable.filter((key) => !likely.includes(key))],
    likely: [byId, ...likely].slice(0, keysTried),
  };
}

function columnOptions(cells: Cells) {
  const width = cells.slice(0, 100).reduce((most, row) => Math.max(most, row.length), 0);
  const each = Array.from({ length: isRun(cells) && cells.length === 1 ? 0 : width }, (_, i) => ({
    id: String(i),
    label: cells[0]?.[i] || `Column ${i + 1}`,
    description: cells[1]?.[i],
  }));
  return [...each, { id: String(everyColumn), label: 'All columns' }];
}

/** The fields in which a list of people is given, and whom it finds. `matched` is there only while it is that of the fields. */
export function usePeople(first?: File): { fields: ReactNode; matched: Matched | undefined } {
  const names = useNames();
  const keys = useKeys();
  const [source, setSource] = useState<Source>({ text: '', revision: 0 });
  const [chosen, setChosen] = useState<Partial<Reading>>({});
  const cells = useMemo(() => cellsOf(source.text), [source]);
  const give = (text: string, fileName?: string) => {
    setSource(({ revision }) => ({ text, fileName, revision: revision + 1 }));
    setChosen(({ key }) => ({ key }));
  };
  const choose = useAction(async (file: File | undefined) => file && give(await readFile(file), file.name));
  const read = useSteady(choose.run);
  useEffect(() => first && read(first), [first, read]);

  const columns = columnOptions(cells);
  const asked = cells.length > 0 ? JSON.stringify([source.revision, chosen, keys.likely]) : null;
  const result = useRemote(asked, async (client, signal) => {
    await new Promise((resolve) => setTimeout(resolve, source.fileName ? 0 : typingMs));
    const narrowed =
      chosen.column === undefined || chosen.column === everyColumn ? cells : cells.map((row) => [row[chosen.column ?? 0] ?? '']);
    const likely = await likelyReadings(client, narrowed, chosen.key ? [chosen.key] : keys.likely, signal);
    const [guess] = likely.length === 1 ? likely : [];
    const onlyColumn = isRun(cells) ? everyColumn : columns.length === 2 ? 0 : undefined;
    const [column, key] = [chosen.column ?? guess?.column ?? onlyColumn, chosen.key ?? guess?.key];
    const matched = column !== undefined && key ? await match(client, cells, { column, key }, signal) : undefined;
    return { column, key, matched, isAmbiguous: likely.length > 1 };
  });
  const column = chosen.column ?? result.data?.column;
  const key = chosen.key ?? result.data?.key;
  const lacksRole =
    keys.hasHidden && result.data !== undefined && !result.data.isAmbiguous && !result.data.matched?.hits && source.text.includes('@');

  const fields = (
    <>
      <DropZone
        className="list-drop stack"
        aria-label="Drop a file"
        onDrop={({ items }) => void items.find(isFileDropItem)?.getFile().then(choose.run)}
      >
        {source.fileName === undefined ? (
          <TextField
            label="Paste e-mail addresses or IDs"
            placeholder="One on each line, or with commas between them"
            rows={6}
            value={source.text}
            onChange={(text) => give(text)}
          />
        ) : (
          <div className="row">
            <strong>
              <Plain>{source.fileName}</Plain>
            </strong>
            <Button variant="link" onPress={() => give('')}>
              Paste a list instead
            </Button>
          </div>
        )}
        <div className="row">
          <FileTrigger onSelect={(files) => choose.run(files?.[0])}>
            <Button>
              <Upload /> Choose a file
            </Button>
          </FileTrigger>
          <span className="muted small">or drop it here: CSV or text, with any columns</span>
        </div>
      </DropZone>
      {choose.error && <ErrorNote error={choose.error} />}
      {cells.length > 0 && (
        <div className="row fields list-reading">
          {columns.length > 2 && (
            <Select
              label="Column"
              options={columns}
              value={column === undefined ? null : String(column)}
              onChange={(id) => setChosen({ ...chosen, column: Number(id) })}
            />
          )}
          <Select
            label="Match by"
            options={keys.all.map(({ name }) => ({ id: name, label: name === byId.name ? 'Contact ID' : names.attribute(name) }))}
            value={key?.name ?? null}
            onChange={(name) => setChosen({ ...chosen, key: keys.all.find((other) => other.name === name) })}
          />
        </div>
      )}
      {lacksRole && (
        <Notice tone="warning">Finding contacts by their address needs the role personal, which you lack. Give their IDs instead.</Notice>
      )}
      <Loaded remote={result}>
        {({ matched, isAmbiguous }) =>
          matched ? (
            <Outcome matched={matched} onEveryColumn={() => setChosen({ key, column: everyColumn })} />
          ) : lacksRole ? null : (
            <Notice tone="warning">
              {isAmbiguous ? 'The list can be read in two ways, which find different contacts.' : 'The first rows find no contact.'} Choose
              above what the values are.
            </Notice>
          )
        }
      </Loaded>
    </>
  );
  return { fields, matched: result.pending ? undefined : result.data?.matched };
}
