import { useMemo, useState } from 'react';
import { useQuery } from '../../api';
import { formatNumber, sentence } from '../../ui';
import { codesNamed, namerOf } from '../codes';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import type { KnownField } from '../model/vocabulary';
import { frequentValues, valuesAtMost, valuesStatement } from '../values';
import type { Editing } from './context';
import { Offers, Picker, type Offer } from './Picker';

interface Props extends Editing<draft.Literal[]> {
  /** Where the values are found; without it they can only be typed. */
  source: KnownField | undefined;
  part: string | undefined;
}

const labelOf = (l: draft.Literal): string => (l.kind === 'duration' ? l.length.amount + l.length.unit : l.text);

/** Picks values from those in the data, or takes typed ones. */
export function ValuesPicker(props: Props) {
  return (
    <Picker label="Values" placeholder="choose values" tone="value" chosen={props.value.map(labelOf)}>
      {(close) => <Values {...props} onDone={close} />}
    </Picker>
  );
}

function Values({ value, onChange, source, part, onDone }: Props & { onDone: () => void }) {
  const [search, setSearch] = useState('');
  const readable = source?.kind === 'key' ? undefined : source; // of a KEY only the hash is stored
  const frequent = useQuery(readable ? valuesStatement(readable, { part }) : null);
  const partial = frequent.data?.rows.length === valuesAtMost;
  const field = source?.path.at(-1) ?? '';
  const namer = useMemo(
    () =>
      frequent.data &&
      namerOf(
        field,
        frequentValues(frequent.data).map((v) => v.value),
      ),
    [field, frequent.data],
  );
  const searches = readable && partial && search && source?.kind !== 'number';
  const searched = useQuery(searches ? valuesStatement(readable, { part, search, also: namer && codesNamed(namer, search) }) : null);
  const answer = searched.data ?? frequent.data;
  const selected = value.map(labelOf);

  const found: Offer[] = (answer ? frequentValues(answer) : []).map((v) => ({
    id: v.value,
    label: v.value,
    names: namer?.(v.value),
    note: formatNumber(v.count),
  }));
  const others = [...new Set([...selected, ...(search ? [search] : [])])].filter((id) => !found.some((offer) => offer.id === id));
  const lookedEverywhere = frequent.data && !partial;
  const note = lookedEverywhere ? 'not found, use as typed' : 'use as typed';
  const offers = [...found, ...others.map((id) => ({ id, label: id, ...(!selected.includes(id) && { note, typed: true }) }))];

  const toggle = (id: string) => {
    const literal = source?.kind === 'number' || value[0]?.kind === 'number' ? blank.number(id) : blank.text(id);
    onChange(selected.includes(id) ? value.filter((l) => labelOf(l) !== id) : [...value, literal]);
    setSearch('');
  };
  const error = searched.error ?? frequent.error;
  const remark = error ? sentence(error.message) : frequent.pending || searched.pending ? 'Loading…' : partial ? 'The most frequent.' : '';
  return (
    <Offers {...{ offers, selected, search, onDone, remark }} onSearch={setSearch} onPick={toggle} searchLabel="Search or type a value" />
  );
}
