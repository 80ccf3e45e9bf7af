import { useState, type ReactNode } from 'react';
import { inSteps, quoteName, quoteText, useAccess, useAction, useClient, useRefresh, type Column } from '../../../api';
import { Checkbox, CodeOnly, FormDialog, Plain, Select, Statement, TextField, readable } from '../../../ui';
import { typeChoices, typeInWords } from '../types';
import { nameOf } from './measure';

/** A statement, and what holds once it has run. */
interface Change {
  statement: string;
  done: string;
}

interface ChangesProps {
  title: ReactNode;
  submitLabel?: string;
  /** They are run one after the other. Without any there is nothing to save. */
  changes: Change[];
  onSaved?: () => void;
  onClose: () => void;
  children: ReactNode;
}

function ChangesDialog({ changes, submitLabel = 'Save', onSaved, children, ...dialog }: ChangesProps) {
  const client = useClient();
  const refresh = useRefresh();
  const statements = changes.map(({ statement }) => statement);
  const save = useAction(async () => {
    try {
      await inSteps(changes.map(({ statement, done }) => ({ run: () => client.query(statement), done })));
    } finally {
      refresh();
    }
    onSaved?.();
    dialog.onClose();
  });
  return (
    <FormDialog {...dialog} submitLabel={submitLabel} isDisabled={statements.length === 0} action={save}>
      {children}
      <CodeOnly>{statements.length > 0 && <Statement text={statements.join(';\n')} />}</CodeOnly>
    </FormDialog>
  );
}

type Named = Pick<Column, 'name' | 'display_name'>;

/** Asks for a display name. There is a statement only if it was changed, so a colleague's edit is not undone by another change. */
function useDisplayName(subject: string, { name, display_name = '' }: Named) {
  const [stored] = useState(display_name);
  const [typed, setTyped] = useState(stored);
  const form = (
    <TextField
      label="Display name"
      description={<Plain>{`Files and programs go on calling it ${name}.`}</Plain>}
      placeholder={readable(name)}
      autoFocus
      value={typed}
      onChange={setTyped}
    />
  );
  const isChanged = typed.trim() !== stored.trim();
  const statement = `ALTER ${subject} WITH (display_name = ${quoteText(typed.trim())})`;
  return { form, changes: isChanged ? [{ statement, done: 'the display name is changed' }] : [] };
}

const personalMeans = 'Personal: hidden from everybody who may not see personal data';

interface FieldFormProps {
  /** What follows ALTER to name it, such as: EVENT purchase amount. */
  subject: string;
  field: Column;
  isAttribute: boolean;
  onClose: () => void;
}

/** Changes an attribute or a property. */
export function FieldForm({ subject, field, isAttribute, onClose }: FieldFormProps) {
  const access = useAccess();
  const { personal = false, computed } = field;
  const displayName = useDisplayName(subject, field);
  const [type, setType] = useState(field.type);
  const [isPersonal, setPersonal] = useState(personal);
  const mayRetype = access.can('read') && !computed && field.type !== 'KEY' && (!personal || access.can('personal'));
  // The type goes first, since it is the one that stored values may refuse.
  const changes = [
    type !== field.type && { statement: `ALTER ${subject} TYPE ${type}`, done: 'the type is changed' },
    isPersonal !== personal && {
      statement: `ALTER ${subject} ${isPersonal ? '' : 'NOT '}PERSONAL`,
      done: isPersonal ? 'the attribute is now personal' : 'the attribute is no longer personal',
    },
    ...displayName.changes,
  ].filter((change) => change !== false);
  return (
    <ChangesDialog title={isAttribute ? 'Edit the attribute' : 'Edit the property'} changes={changes} onClose={onClose}>
      {displayName.form}
      {mayRetype && (
        <Select
          label="Type"
          description={type !== field.type && 'All stored values are converted. If one does not fit, nothing changes.'}
          options={
            typeChoices.some(({ id }) => id === field.type)
              ? typeChoices
              : [{ id: field.type, label: typeInWords(field.type) }, ...typeChoices]
          }
          value={type}
          onChange={setType}
        />
      )}
      {isAttribute && !computed && access.can('admin') && (
        <Checkbox isSelected={isPersonal} onChange={setPersonal}>
          {personalMeans}
        </Checkbox>
      )}
      {isPersonal && !personal && <p className="muted small">Triggers that send it go on doing so.</p>}
    </ChangesDialog>
  );
}

/** Changes a type of events or objects. */
export function TypeForm({ subject, type, onClose }: { subject: string; type: Named; onClose: () => void }) {
  const { form, changes } = useDisplayName(subject, type);
  return (
    <ChangesDialog title="Edit the type of event" changes={changes} onClose={onClose}>
      {form}
    </ChangesDialog>
  );
}

/** Creates an attribute that files, sources and people fill. */
export function NewAttributeForm({ onSaved, onClose }: { onSaved: (name: string) => void; onClose: () => void }) {
  const mayMark = useAccess().can('personal');
  const [words, setWords] = useState('');
  const [type, setType] = useState('TEXT');
  const [isPersonal, setPersonal] = useState(false);
  const name = nameOf(words);
  const statement = `CREATE ATTRIBUTE ${quoteName(name)} ${type}${isPersonal ? ' PERSONAL' : ''} WITH (display_name = ${quoteText(words.trim())})`;
  return (
    <ChangesDialog
      title="A new attribute"
      submitLabel="Create"
      changes={name ? [{ statement, done: 'the attribute is created' }] : []}
      onSaved={() => onSaved(name)}
      onClose={onClose}
    >
      <TextField label="Name" description={name && `Files and programs call it ${name}.`} autoFocus value={words} onChange={setWords} />
      <Select label="Type" options={typeChoices} value={type} onChange={setType} />
      {mayMark && (
        <Checkbox isSelected={isPersonal} onChange={setPersonal}>
          {personalMeans}
        </Checkbox>
      )}
    </ChangesDialog>
  );
}
