import './data.css';
import { useState } from 'react';
import { useAccess, useSchema, type Schema } from '../../api';
import { Loaded, Page, Tabs, href, navigate, useRoute } from '../../ui';
import { Attributes, Events } from './fields';
import { LoadFile } from './load/LoadFile';
import { Sources } from './sources';

export default function DataPage() {
  const remote = useSchema();
  // The last schema stands while the server is gone, so that a load that broke off can go on from this page.
  const [schema, setSchema] = useState(remote.data);
  if (remote.data && remote.data !== schema) setSchema(remote.data);
  return <Page title="Data">{schema ? <Sections schema={schema} /> : <Loaded remote={remote}>{() => null}</Loaded>}</Page>;
}

function Sections({ schema }: { schema: Schema }) {
  const access = useAccess();
  const [section, ...path] = useRoute().path;
  // It stays so when the first load has filled the base, whose result is then still to be seen.
  const [beganEmpty] = useState(schema.attributes.length === 0 && schema.event_types.length === 0);
  const tabs = [
    { id: 'attributes', label: 'Attributes', content: <Attributes schema={schema} chosen={path[0]} /> },
    { id: 'events', label: 'Events', content: <Events schema={schema} chosen={path[0]} property={path[1]} /> },
    ...(access.can('ingest') ? [{ id: 'load', label: 'Load a file', content: <LoadFile schema={schema} isFirst={beganEmpty} /> }] : []),
    ...(access.can('read') ? [{ id: 'sources', label: 'Sources', content: <Sources schema={schema} path={path} /> }] : []),
  ];
  const tab = tabs.find(({ id }) => id === (section ?? (beganEmpty ? 'load' : ''))) ?? tabs[0];
  return (
    <Tabs label="Data" tabs={tabs} value={tab?.id ?? ''} onChange={(id) => navigate(href(['data', id]))}>
      {tab?.content}
    </Tabs>
  );
}
