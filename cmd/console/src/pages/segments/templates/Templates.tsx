import { useState } from 'react';
import { useAccess, useAction, useRemote, useSchema, type Schema } from '../../../api';
import { countOf } from '../../../builder/counting';
import { useChannels } from '../../../mail/channels';
import { useRoles } from '../../../mail/roles';
import { Button, FormDialog, Loaded, Notice, Page, Select, TextField, formatCount, href, navigate, useNames } from '../../../ui';
import { Definition } from '../Stale';
import { templates, type Template } from './catalog';
import { everybody, fitted, needs, type Fit, type Fitted, type Part, type Setting } from './parts';

type Base = Omit<Setting, 'fit'>;

/** The first part for which the base has nothing at all. What depends on a part that is still open may yet be found. */
function lackingOf(parts: Fitted[]): Fitted | undefined {
  const open = parts.find(({ value }) => value === undefined);
  return open?.candidates.length === 0 ? open : undefined;
}

export function Templates() {
  return (
    <Page
      title="Templates"
      description="Each is fitted to your own events and attributes, and opens as conditions that you can change."
      parent={{ label: 'Segments', href: href(['segments']) }}
    >
      <Loaded remote={useSchema()}>{(schema) => <Gallery schema={schema} />}</Loaded>
    </Page>
  );
}

function Gallery({ schema }: { schema: Schema }) {
  const channels = useChannels();
  const roles = useRoles();
  const base = {
    schema,
    roles: roles.data ?? [],
    channels: channels.data ?? [],
    names: useNames(),
    mayUsePersonal: useAccess().can('personal'),
  };
  const [opened, setOpened] = useState<Template>();
  return (
    <div className="templates">
      {templates.map((template) => {
        const lacking = lackingOf(fitted(template.parts, base, {}));
        return (
          <Button key={template.title} className="template" isDisabled={lacking !== undefined} onPress={() => setOpened(template)}>
            <span className="icon-tile">
              <template.Icon />
            </span>
            <strong>{template.title}</strong>
            <span className="muted">{lacking ? `Needs ${needs[lacking.part].lacking}, which your data lacks.` : template.purpose}</span>
          </Button>
        );
      })}
      {opened && !channels.pending && !roles.pending && <Fitting template={opened} base={base} onClose={() => setOpened(undefined)} />}
    </div>
  );
}

/** With `degrees` it is an angle of at most so many, to either side. */
function faultOf(typed = '', degrees?: number): string | undefined {
  if (degrees === undefined) return /^[1-9]\d{0,4}$/.test(typed) ? undefined : 'Write a whole number from 1 to 99999.';
  const isAngle = /^-?\d+(\.\d+)?$/.test(typed) && Math.abs(Number(typed)) <= degrees;
  return isAngle ? undefined : `Write a number from -${degrees} to ${degrees} with a decimal point, as a map shows it.`;
}

function Fitting({ template, base, onClose }: { template: Template; base: Base; onClose: () => void }) {
  const [chosen, setChosen] = useState<Fit>({});
  const [numbers, setNumbers] = useState(template.numbers.map(([, usual]) => String(usual)));
  const parts = fitted([...template.parts, 'consent'], base, chosen);
  const lacking = lackingOf(parts);
  const faults = template.numbers.map(([, , degrees], i) => faultOf(numbers[i], degrees));
  const isWhole = parts.every(({ value }) => value !== undefined) && !faults.some(Boolean);
  const fit = Object.fromEntries(parts.map(({ part, value }) => [part, value])) as Record<Part, string>;
  const condition = isWhole ? [template.condition(fit, ...numbers), fit.consent].filter((part) => part !== everybody).join(' AND ') : null;
  const count = useRemote(useAccess().can('count') ? condition : null, (client, signal) => countOf(client, condition ?? '', signal));
  const use = useAction(() => Promise.resolve(navigate(href(['segments', 'new'], { condition: condition ?? '', name: template.title }))));
  const asked = parts.filter(({ part, candidates }) => candidates.length > (part === 'consent' ? 1 : 0));
  return (
    <FormDialog
      title={template.title}
      submitLabel="Use this template"
      isDisabled={!isWhole || !!count.error}
      action={use}
      onClose={onClose}
    >
      <p className="muted">{template.purpose}</p>
      {template.numbers.map(([label, , degrees], i) => (
        <TextField
          key={label}
          label={label}
          inputMode={degrees ? 'text' : 'numeric'}
          validationBehavior="aria"
          isInvalid={faults[i] !== undefined}
          description={faults[i]}
          value={numbers[i]}
          onChange={(typed) => setNumbers(numbers.with(i, typed.trim()))}
        />
      ))}
      {asked.map(({ part, candidates, value }) => (
        <Select
          key={part}
          label={needs[part].question}
          options={candidates}
          value={value ?? null}
          onChange={(id) => setChosen({ ...chosen, [part]: id })}
        />
      ))}
      {lacking && <Notice tone="warning">This needs {needs[lacking.part].lacking}, which your data lacks.</Notice>}
      {condition === null ? (
        <p className="muted">Answer each question to see how many match.</p>
      ) : (
        <div className="fitted stack">
          <Loaded remote={count}>
            {(members) => <output aria-label="Matching now">{members === null ? 'Few contacts' : formatCount(members, 'contact')}</output>}
          </Loaded>
          <Definition condition={condition} />
        </div>
      )}
    </FormDialog>
  );
}
