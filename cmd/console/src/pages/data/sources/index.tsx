import { Plus } from 'lucide-react';
import { useState } from 'react';
import { records, textOf, useAccess, useQuery, type RequestError, type Row, type Schema } from '../../../api';
import { Card, Empty, LinkButton, Loaded, href, navigate } from '../../../ui';
import { Tile } from '../Tile';
import { Connect } from './Connect';
import { blankDefinition, definitionOf } from './definition';
import { ConsentApart } from './joining';
import { providerNamed, providers } from './providers';
import { Source } from './Source';
import { SourceForm, Uncopied } from './SourceForm';
import { connectLink, keyIn, listLink, showSources } from './sources';

/** The sources of the base. The path is empty, new with a provider or without, or connect with the name of a source. */
export function Sources({ schema, path: [view, name] }: { schema: Schema; path: string[] }) {
  const mayChange = useAccess().can('define', 'ingest');
  // A key is shown once. It is kept here alone, and never in the address.
  const [given, setGiven] = useState<{ source: string; key?: string; uncopied?: RequestError }>();
  const remote = useQuery(showSources, { everyMs: view === 'connect' ? 1000 : 3000 });
  const onCreated = (source: string, message: string, uncopied?: RequestError) => {
    setGiven({ source, key: keyIn(message), uncopied });
    navigate(connectLink(source), { replace: true });
  };
  return (
    <Loaded remote={{ ...remote, pending: remote.pending && !remote.data }}>
      {(answer) => {
        const rows = records(answer);
        const connected = view === 'connect' ? rows.find((row) => row.name === name) : undefined;
        const definition = connected && definitionOf(connected);
        if (connected && definition) {
          const onKey = (key?: string) => setGiven({ source: definition.name, key });
          const sourceKey = given?.source === definition.name ? given.key : undefined;
          return (
            <>
              <Uncopied error={given?.source === definition.name ? given.uncopied : undefined} />
              <Connect key={definition.name} row={connected} {...{ definition, sourceKey, onKey, schema }} />
            </>
          );
        }
        if (view === 'connect' && remote.pending) return null;
        if (mayChange && (view === 'new' || rows.length === 0))
          return <Gallery rows={rows} chosen={name} schema={schema} onCreated={onCreated} />;
        return (
          <>
            <ConsentApart />
            <List rows={rows} schema={schema} mayChange={mayChange} />
          </>
        );
      }}
    </Loaded>
  );
}

function List({ rows, schema, mayChange }: { rows: Row[]; schema: Schema; mayChange: boolean }) {
  if (rows.length === 0) {
    return (
      <Card statement={showSources}>
        <Empty title="There is no source yet">
          <p>A source takes data as it arrives, such as the events of your site. Your roles do not allow adding one.</p>
        </Empty>
      </Card>
    );
  }
  return (
    <>
      <div className="row data-spread">
        <p className="muted">Sources bring data in as it happens. Their counts begin anew when the server starts.</p>
        {mayChange && (
          <LinkButton variant="primary" href={href(['data', 'sources', 'new'])}>
            <Plus size={16} aria-hidden /> Add a source
          </LinkButton>
        )}
      </div>
      {rows.map((row) => (
        <Source key={textOf(row.name)} row={row} schema={schema} />
      ))}
    </>
  );
}

interface GalleryProps {
  rows: Row[];
  chosen?: string;
  schema: Schema;
  onCreated: (name: string, message: string, uncopied?: RequestError) => void;
}

function Gallery({ rows, chosen, schema, onCreated }: GalleryProps) {
  const provider = providerNamed(chosen);
  const freeName = (wanted: string) => {
    let name = wanted;
    for (let n = 2; rows.some((row) => row.name === name); n++) name = `${wanted}_${n}`;
    return name;
  };
  return (
    <Card title="Where does the data come from?" aside={rows.length > 0 && <a href={listLink()}>Back to the sources</a>}>
      <div className="data-tiles">
        {providers.map(({ id, icon, label, brings }) => (
          <Tile key={id} icon={icon} title={label} text={brings} href={href(['data', 'sources', 'new', id])} />
        ))}
      </div>
      {provider && (
        <SourceForm
          key={provider.id}
          isNew
          initial={blankDefinition(provider, freeName(provider.family === 'tracking' ? 'site' : provider.id))}
          schema={schema}
          onSaved={onCreated}
          onClose={() => navigate(href(['data', 'sources', 'new']), { replace: true })}
        />
      )}
    </Card>
  );
}
