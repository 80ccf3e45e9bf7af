// The name, the description and the labels of a segment.
import { useState } from 'react';
import { inSteps, quoteName, quoteText, useAction, useClient, useQuery, useRefresh, useRemote, useSchema } from '../../api';
import { Button, FormDialog, Notice, Plain, TextField, href, navigate, useRoute, visible } from '../../ui';
import { savedSegments, type Saved } from './saved';
import { StaleNotice } from './Stale';

export interface Details {
  name: string;
  description: string;
  /** As typed, with commas between them. */
  labels: string;
}

export const noDetails: Details = { name: '', description: '', labels: '' };

const labelsIn = (typed: string) => [...new Set(typed.split(',').flatMap((label) => label.trim() || []))];

/** The options for what differs. What is not named keeps what somebody else may have given it meanwhile. */
export function detailOptions(details: Details, before: Details): string[] {
  return [
    ...(details.description === before.description ? [] : [`description = ${quoteText(details.description.trim())}`]),
    ...(details.labels === before.labels ? [] : [`labels = (${labelsIn(details.labels).map(quoteText).join(', ')})`]),
  ];
}

const lettersOf = (name: string) => name.toLowerCase().replace(/[\s_.-]/g, '');

export interface NameCheck {
  isFree: boolean;
  remark: string | undefined;
}

/** Looks for another segment of this name, or of one that people would take for it. */
export function useNameCheck(name: string, own?: string): NameCheck {
  const known = useSchema().data;
  const schema = useRemote('names of segments', (client, signal) => client.schema(signal)).data ?? known;
  const others = (schema?.segment_conditions ?? []).map((segment) => segment.name).filter((other) => other !== own);
  if (others.includes(name)) return { isFree: false, remark: 'There is a segment of this name already.' };
  const alike = others.find((other) => lettersOf(other) === lettersOf(name));
  const remark = name && alike && `There is a segment “${visible(alike)}” already. The two are easily mixed up.`;
  return { isFree: name !== '', remark: remark || undefined };
}

const labelsOffered = 8;

export function DetailFields({ value, check, onChange }: { value: Details; check: NameCheck; onChange: (details: Details) => void }) {
  const listed = useQuery('SHOW SEGMENTS').data;
  const own = labelsIn(value.labels);
  const inUse = [...new Set(listed ? savedSegments(listed).flatMap(({ labels }) => labels) : [])].filter((label) => !own.includes(label));
  return (
    <>
      <TextField label="Name" autoFocus value={value.name} onChange={(name) => onChange({ ...value, name })} />
      {check.remark && <Notice tone={check.isFree ? 'warning' : 'bad'}>{check.remark}</Notice>}
      <TextField
        label="Description"
        placeholder="What it is for (optional)"
        rows={2}
        value={value.description}
        onChange={(description) => onChange({ ...value, description })}
      />
      <TextField
        label="Labels"
        placeholder="With commas between them (optional)"
        value={value.labels}
        onChange={(labels) => onChange({ ...value, labels })}
      />
      {inUse.length > 0 && (
        <div className="row" role="group" aria-label="Labels in use">
          {inUse.slice(0, labelsOffered).map((label) => (
            <Button key={label} variant="link" onPress={() => onChange({ ...value, labels: [...own, label].join(', ') })}>
              + <Plain>{label}</Plain>
            </Button>
          ))}
        </div>
      )}
    </>
  );
}

interface Props {
  saved: Saved;
  /** The version that the page started from. */
  seen: string | undefined;
  onClose: () => void;
}

export function EditDetails({ saved, seen, onClose }: Props) {
  const client = useClient();
  const refresh = useRefresh();
  const { params } = useRoute();
  const [before] = useState({ name: saved.name, description: saved.description, labels: saved.labels.join(', ') });
  const [details, setDetails] = useState(before);
  const name = details.name === before.name ? before.name : details.name.trim();
  const check = useNameCheck(name, saved.name);
  const action = useAction(async () => {
    const options = detailOptions(details, before);
    const describe = `ALTER SEGMENT ${quoteName(saved.name)} WITH (${options.join(', ')})`;
    const rename = `RENAME SEGMENT ${quoteName(saved.name)} TO ${quoteName(name)}`;
    await inSteps([
      ...(options.length > 0 ? [{ run: () => client.query(describe), done: 'the description and the labels are saved' }] : []),
      ...(name === saved.name ? [] : [{ run: () => client.query(rename), done: 'it is renamed' }]),
    ]);
    if (name !== saved.name) {
      navigate(href(['segments', 'saved', name], Object.fromEntries(params)), { replace: true }); // the parameters hold an unsaved edit
    }
    refresh();
    onClose();
  });
  return (
    <FormDialog title="Rename or describe" submitLabel="Save" isDisabled={!check.isFree} action={action} onClose={onClose}>
      <StaleNotice name={saved.name} seen={seen} />
      <DetailFields value={details} check={check} onChange={setDetails} />
      {name !== saved.name && (
        <p className="muted small">
          Segments, campaigns and triggers follow. Links and programs that use the old name will not find it any more.
        </p>
      )}
    </FormDialog>
  );
}
