import { useState } from 'react';
import { useAction, useRefresh } from '../../api';
import { FormDialog, Notice, Plain, Select, TextField, href, navigate, useRoute } from '../../ui';
import { placeLabels, useShelf, type Place, type Saved } from './saved';

export function savedLink({ name, kind, choices }: Saved): string {
  const params = new URLSearchParams(choices);
  params.delete('base');
  return href(['insights', kind], { ...Object.fromEntries(params), name });
}

const maxNameLength = 120;

const explanations: Record<Place, string> = {
  shared: 'It is kept on the server, where colleagues who may read all of this data find it on the dashboard.',
  browser: 'It is on your dashboard alone, and is lost if the data of this browser is cleared. You can still send them its link.',
};

export function SaveInsight({ title, choices, onClose }: { title: string; choices: string; onClose: () => void }) {
  const { path, params } = useRoute();
  const shelf = useShelf();
  const refresh = useRefresh();
  const [typed, setTyped] = useState(params.get('name') ?? title.slice(0, maxNameLength));
  const [chosenPlace, setPlace] = useState<Place>();
  const name = typed.trim();
  const namesakes = shelf.all.data?.filter((other) => other.name === name) ?? [];
  const place = shelf.mayShare ? (chosenPlace ?? namesakes[0]?.place ?? 'shared') : 'browser';
  const replaces = namesakes.some((other) => other.place === place);
  const action = useAction(async () => {
    const saved = { name, place, choices, kind: path[0] ?? 'trend' };
    await shelf.put(saved);
    onClose();
    navigate(savedLink(saved), { replace: true });
    refresh();
  });
  return (
    <FormDialog
      title="Save to the dashboard"
      submitLabel={replaces ? 'Replace' : 'Save'}
      isDisabled={name === '' || shelf.all.pending}
      {...{ action, onClose }}
    >
      <TextField label="Name" autoFocus maxLength={maxNameLength} value={typed} onChange={setTyped} />
      <Select<Place>
        label="Kept"
        options={(['shared', 'browser'] as const).map((id) => ({ id, label: placeLabels[id] }))}
        description={`${explanations[place]}${shelf.mayShare ? '' : ' To share it here, you need the roles read, personal, ingest and define.'}`}
        isDisabled={!shelf.mayShare}
        value={place}
        onChange={setPlace}
      />
      {replaces && (
        <Notice tone="warning">
          <span>
            This replaces the saved insight “<Plain>{name}</Plain>”. Choose another name to keep both.
          </span>
        </Notice>
      )}
    </FormDialog>
  );
}
