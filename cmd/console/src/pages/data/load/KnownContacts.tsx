import { Select, TextField, useNames } from '../../../ui';
import { addsToLists, canCreate, listsOf, overwrites, ownTagsOf, taggingOf, tagsOf } from './plan';
import type { Planned } from './planned';

const treatments = [
  { id: 'all', label: 'add and update contacts' },
  { id: 'only_empty', label: 'add contacts, and fill gaps', description: 'No stored value is changed.' },
  { id: 'only_existing', label: 'only update known contacts' },
  { id: 'only_new', label: 'only add new contacts' },
];

/** Of an attribute that is no address, rows create nobody. */
const wordsWithoutCreating: Record<string, string> = { all: 'update their contacts', only_empty: 'only fill gaps' };

const ofEmptyCells = [
  { id: 'keep', label: 'keeps the stored value' },
  { id: 'clear', label: 'clears the stored value' },
];

const ofLists = [
  { id: 'add', label: 'are added to the stored ones' },
  { id: 'replace', label: 'replace the stored ones' },
];

/** Asks what rows of contacts do to those who exist, and what all of them are tagged with. */
export function KnownContacts({ plan, onChange, schema }: Planned) {
  const names = useNames();
  const isTreatment = ({ name }: { name: string }) => treatments.some(({ id }) => id === name);
  const others = plan.options.filter((option) => !isTreatment(option));
  const chosen = plan.options.find(isTreatment)?.name ?? 'all';
  const withoutCreating = treatments
    .filter(({ id }) => id in wordsWithoutCreating || id === chosen)
    .map((treatment) => ({ ...treatment, label: wordsWithoutCreating[treatment.id] ?? treatment.label }));
  const hasKnown = schema.attributes.length > 0;
  const lists = listsOf(plan, schema).map(({ name }) => names.attribute(name));
  const own = ownTagsOf(plan, schema);
  const canTag = tagsOf(plan, schema) !== undefined && (!own || (own.column !== undefined && overwrites(plan)));
  const hasTagsOfText = schema.attributes.some(({ name, type }) => name.toLowerCase() === 'tags' && type !== 'SET');
  const whyNoTag = hasTagsOfText
    ? 'First give Tags the type “List of values”, under Attributes.'
    : 'The file has tags of its own. To add one to all, keep them as a list after the load, and choose “All members”.';
  return (
    <div className="row fields data-treatment">
      {hasKnown && (
        <Select
          label="The rows"
          className="data-narrow"
          options={canCreate(plan, schema) ? treatments : withoutCreating}
          value={chosen}
          onChange={(name) => onChange({ ...plan, options: name === 'all' ? others : [...others, { name, value: 'true' }] })}
        />
      )}
      {hasKnown && overwrites(plan) && (
        <Select
          label="An empty cell"
          className="data-narrow"
          options={ofEmptyCells}
          value={plan.clearsEmpty ? 'clear' : 'keep'}
          onChange={(id) => onChange({ ...plan, clearsEmpty: id === 'clear' })}
        />
      )}
      {lists.length > 0 && (overwrites(plan) || addsToLists(plan, schema)) && (
        <Select
          label={`The file’s ${lists.join(' and ')}`}
          className="data-narrow"
          options={ofLists}
          isDisabled={taggingOf(plan, schema) !== undefined}
          value={addsToLists(plan, schema) ? 'add' : 'replace'}
          onChange={(id) => onChange({ ...plan, replacesLists: id === 'replace' })}
        />
      )}
      <TextField
        label="Tag these contacts"
        className="data-narrow"
        placeholder={canTag ? 'optional, such as spring fair' : undefined}
        description={canTag ? undefined : whyNoTag}
        isDisabled={!canTag}
        value={canTag ? (plan.tag ?? '') : ''}
        onChange={(tag) => onChange({ ...plan, tag })}
      />
    </div>
  );
}
