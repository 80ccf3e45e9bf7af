import { useMemo, useState } from 'react';
import { useQuery } from '../../api';
import { Button, useNumbers, useText, useWording } from '../../ui';
import { codesNamed, namerOf } from '../codes';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import type { KnownField } from '../model/vocabulary';
import { frequentValues, valuesAtMost, valuesStatement } from '../values';
import type { Editing } from './context';
import { Offers, type Offer } from './Offers';
import { Picker } from './Picker';
import { valuesIn } from './search';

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
  const [t, numbers, word] = [useText(), useNumbers(), useWording()];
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
    note: numbers.count(v.count),
  }));
  const [foundIds, known] = [new Set(found.map(({ id }) => id)), new Set(selected)]; // a pasted list may be long
  const others = [...new Set([...selected, ...(search ? [search] : [])])].filter((id) => !foundIds.has(id));
  const lookedEverywhere = frequent.data && !partial;
  const note = t(lookedEverywhere ? 'not found, use as typed' : 'use as typed');
  const offers = [...found, ...others.map((id) => ({ id, label: id, ...(!known.has(id) && { note, typed: true }) }))];

  const add = (texts: string[]) => {
    const literal = (text: string) => (source?.kind === 'number' || value[0]?.kind === 'number' ? blank.number(text) : blank.text(text));
    onChange([...value, ...texts.filter((text) => !known.has(text)).map(literal)]);
    setSearch('');
  };
  const toggle = (id: string) => {
    if (!known.has(id)) return add([id]);
    onChange(value.filter((l) => labelOf(l) !== id));
    setSearch('');
  };
  // A comma may be part of a value, so it parts them only if the user says so.
  const typedList = valuesIn(search, /[,;]/);
  const asList = typedList.length > 1 && (
    <Button variant="link" onPress={() => add(typedList)}>
      {t('Add as {number} values', { number: numbers.count(typedList.length) })}
    </Button>
  );
  const error = searched.error ?? frequent.error;
  const chosen = selected.length > 1 ? t('{number} chosen.', { number: numbers.count(selected.length) }) : t('You can paste a list.');
  const state = frequent.pending || searched.pending ? t('Loading…') : `${partial ? t('The most frequent.') : ''} ${chosen}`;
  const remark = error ? word(error.problem).message : asList || state;
  return (
    <Offers
      {...{ offers, selected, search, onDone, remark }}
      onSearch={setSearch}
      onPick={toggle}
      onPasteList={add}
      searchLabel="Search or type a value"
    />
  );
}
