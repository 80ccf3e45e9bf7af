import { Plus, Sigma } from 'lucide-react';
import { useState } from 'react';
import { quoteName, useAccess, type Column, type Schema } from '../../../api';
import { Button, Card, Empty, LinkButton, Select, href, navigate, useNames } from '../../../ui';
import { ComputedForm } from './ComputedForm';
import { NewAttributeForm, TypeForm } from './EditForms';
import { Fields } from './Fields';
import type { Measure } from './measure';

export function Attributes({ schema, chosen }: { schema: Schema; chosen?: string }) {
  const mayDefine = useAccess().can('define');
  const [open, setOpen] = useState<'stored' | 'computed' | { attribute: Column; measure: Measure }>();
  const close = () => setOpen(undefined);
  const show = (name: string) => {
    close();
    navigate(href(['data', 'attributes', name]));
  };
  if (schema.attributes.length === 0 && schema.event_types.length === 0) return <Nothing what="attributes" />;
  const columns = [...schema.attributes, { name: 'created_at', type: 'TIMESTAMP' }];
  return (
    <>
      <div className="row data-spread">
        <p className="muted">What is known of each contact.</p>
        {mayDefine && (
          <div className="row">
            <Button onPress={() => setOpen('stored')}>
              <Plus size={16} aria-hidden /> New attribute
            </Button>
            {schema.event_types.length > 0 && (
              <Button onPress={() => setOpen('computed')}>
                <Sigma size={16} aria-hidden /> New computed attribute
              </Button>
            )}
          </div>
        )}
      </div>
      <Fields
        owner={{ table: 'contacts', noun: 'contact', columns, builtIn: 'created_at' }}
        chosen={chosen}
        place={['attributes']}
        onRecompute={(attribute, measure) => setOpen({ attribute, measure })}
      />
      {open === 'stored' && <NewAttributeForm onSaved={show} onClose={close} />}
      {open && open !== 'stored' && (
        <ComputedForm schema={schema} changed={open === 'computed' ? undefined : open} onSaved={show} onClose={close} />
      )}
    </>
  );
}

export function Events({ schema, chosen, property }: { schema: Schema; chosen?: string; property?: string }) {
  const names = useNames();
  const mayDefine = useAccess().can('define');
  const [isEditing, setEditing] = useState(false);
  const time = { name: 'time', type: 'TIMESTAMP' };
  const types = [
    ...schema.event_types.map((type) => ({ ...type, noun: 'event' as const, columns: [time, ...type.properties], builtIn: 'time' })),
    ...schema.object_types.map((type) => ({ ...type, noun: 'object' as const, columns: type.properties })),
  ];
  const type = types.find(({ name }) => name === chosen) ?? types[0];
  if (!type) return <Nothing what="events" />;
  return (
    <>
      <div className="row fields">
        <Select
          label="Type of event"
          className="data-narrow"
          options={types.map(({ name, noun }) => ({
            id: name,
            label: names.event(name),
            description: noun === 'object' ? 'things that contacts have' : undefined,
          }))}
          value={type.name}
          onChange={(name) => navigate(href(['data', 'events', name]))}
        />
        {mayDefine && <Button onPress={() => setEditing(true)}>Edit this type</Button>}
      </div>
      <Fields key={type.name} owner={{ ...type, table: type.name }} chosen={property} place={['events', type.name]} />
      {isEditing && (
        <TypeForm subject={`${type.noun.toUpperCase()} ${quoteName(type.name)}`} type={type} onClose={() => setEditing(false)} />
      )}
    </>
  );
}

function Nothing({ what }: { what: string }) {
  const canLoad = useAccess().can('ingest');
  return (
    <Card>
      <Empty title={`There are no ${what} yet`}>
        <p>They appear when data is loaded.</p>
        {canLoad && <LinkButton href={href(['data', 'load'])}>Load a file</LinkButton>}
      </Empty>
    </Card>
  );
}
