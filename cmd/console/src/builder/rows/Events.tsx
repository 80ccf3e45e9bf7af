import { useState } from 'react';
import { Checkbox, Words, useNames, useText } from '../../ui';
import { useAllowed } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import { Add } from './chips';
import { member, useForm, type Editing } from './context';
import { NestedGroup } from './Group';
import { FixedOffers, Picker, type Offer } from './Picker';

interface PickerProps extends Editing<draft.Events> {
  label?: string;
  among?: 'events' | 'objects' | 'both';
  opens?: boolean;
}

/** No type has the empty name. */
const anyEvent = '';

/** Picks a type of events or objects, or several of which any will do. */
export function EventsPicker({ label = 'Event', among = 'events', opens, value, onChange }: PickerProps) {
  const { schema } = useForm();
  const [t, names, allowed] = [useText(), useNames(), useAllowed()];
  const named = (types: { name: string }[] | null | undefined, note?: string) =>
    (types ?? [])
      .filter(({ name }) => allowed.event(name))
      .map(({ name }) => ({ id: name, label: names.event(name), keywords: [name], note }));
  const whichever = allowed.event(anyEvent) ? [{ id: anyEvent, label: t('any event') }] : []; // a list of events leaves it out
  const offers = [
    ...(among === 'objects' ? [] : [...named(schema.event_types), ...whichever]),
    ...(among === 'events' ? [] : named(schema.object_types, t('they have it'))),
  ];
  const selected = value.any ? [anyEvent] : value.names;
  const only = (id: string) => ({ ...value, any: id === anyEvent, names: id === anyEvent ? [] : [id] });
  const toggled = (id: string) => ({
    ...value,
    names: value.names.includes(id) ? value.names.filter((n) => n !== id) : [...value.names, id],
  });
  const placeholder = among === 'objects' ? 'choose what they have' : 'choose an event';
  return (
    <Picker {...{ label, placeholder, opens }} tone="event" chosen={value.any ? [t('any event')] : value.names.map(names.event)}>
      {(close) => (
        <EventOffers
          {...{ offers, selected, close }}
          onPick={(id, adds) => onChange(adds && !value.any && id !== anyEvent ? toggled(id) : only(id))}
        />
      )}
    </Picker>
  );
}

interface OffersProps {
  offers: Offer[];
  selected: string[];
  onPick: (id: string, adds: boolean) => void;
  close: () => void;
}

function EventOffers({ offers, selected, onPick, close }: OffersProps) {
  const [several, setSeveral] = useState(selected.length > 1);
  const pick = (id: string) => {
    onPick(id, several);
    if (!several) close();
  };
  const remark = (
    <Checkbox isSelected={several} onChange={setSeveral}>
      <Words>Any of several</Words>
    </Checkbox>
  );
  return <FixedOffers {...{ offers, selected, remark }} onPick={pick} onDone={several ? close : undefined} />;
}

/** The conditions on the properties of events, or the link that adds the first. */
export function Filter({ earlier, ...editing }: Editing<draft.Events> & { earlier?: draft.Events[] }) {
  const { value: events } = editing;
  const where = member(editing, 'where');
  if (events.where.rows.length > 0) return <NestedGroup {...where} label="Where" lead="where" scope={{ events, earlier }} />;
  if (!events.any && events.names.length === 0) return null;
  return <Add onPress={() => where.onChange(blank.group('and', [blank.test()]))}>where</Add>;
}
