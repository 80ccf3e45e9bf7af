import { useEffect, useRef, useState, type ReactNode } from 'react';
import * as Aria from 'react-aria-components';
import { Button, visible } from '../../ui';

export interface Offer {
  id: string;
  label: string;
  /** What the label stands for, if it is a code. The first name is shown, and a search finds each. */
  names?: string[];
  /** Stands at the right: a type, or how often a value occurs. */
  note?: string;
  /** It is only what stands in the field of the search. */
  typed?: boolean;
}

interface PickerProps {
  label: string;
  placeholder: string;
  /** Decides the colour. */
  tone: 'field' | 'event' | 'segment' | 'value';
  /** The labels of what is chosen. */
  chosen: string[];
  /** Opens as soon as it appears with nothing chosen. */
  opens?: boolean;
  /** The list, which is mounted while the picker is open. */
  children: (close: () => void) => ReactNode;
}

const shownAtMost = 6;

/** A chip that opens a list. */
export function Picker({ label, placeholder, tone, chosen, opens, children }: PickerProps) {
  const [isOpen, setOpen] = useState(false);
  const [opensAtOnce] = useState(opens && chosen.length === 0);
  const trigger = useRef<HTMLButtonElement>(null);
  const placeOfChip = useFirstPlace(isOpen);
  useEffect(() => {
    if (!opensAtOnce) return;
    trigger.current?.focus(); // the list gives the focus back to where it was
    setOpen(true);
  }, [opensAtOnce]);
  const shown = chosen.slice(0, shownAtMost).map((text) => visible(text) || '(empty)');
  const words =
    shown.join(tone === 'event' ? ' or ' : ', ') + (chosen.length > shownAtMost ? ` and ${chosen.length - shownAtMost} more` : '');
  return (
    <Aria.DialogTrigger isOpen={isOpen} onOpenChange={setOpen}>
      <Aria.Button ref={trigger} className={`chip ${words ? `of-${tone}` : 'hole'}`} aria-label={`${label}: ${words || placeholder}`}>
        <bdi>{words || placeholder}</bdi>
      </Aria.Button>
      <Aria.Popover className="popover picker" placement="bottom start" getTargetRect={placeOfChip}>
        <Aria.Dialog aria-label={label}>{children(() => setOpen(false))}</Aria.Dialog>
      </Aria.Popover>
    </Aria.DialogTrigger>
  );
}

/**
 * Measures a chip once for as long as its list is open and the window keeps its size. A choice can move the chip, as when
 * "is" becomes "is any of", and a list that followed it would slip away under the pointer.
 */
function useFirstPlace(isOpen: boolean): (chip: Element) => DOMRect {
  const first = useRef<{ place: DOMRect; size: string }>(undefined);
  useEffect(() => {
    if (!isOpen) first.current = undefined;
  }, [isOpen]);
  return (chip) => {
    const size = `${innerWidth} ${innerHeight}`;
    if (first.current?.size !== size) first.current = { place: chip.getBoundingClientRect(), size };
    return first.current.place;
  };
}

interface OffersProps {
  offers: Offer[];
  selected: string[];
  onPick: (id: string) => void;
  /** With it the list has check marks and stays open until the user is done. */
  onDone?: () => void;
  search: string;
  onSearch: (text: string) => void;
  searchLabel?: string;
  remark?: ReactNode;
}

const listedAtMost = 200;

/** A list with a search. The arrow keys and Enter work in the field of the search. */
export function Offers({ offers, selected, onPick, onDone, search, onSearch, searchLabel = 'Search', remark }: OffersProps) {
  const wordsOf = ({ label, names = [] }: Offer) => [label, ...names].map((word) => word.toLowerCase());
  const found = offers.filter((offer) => wordsOf(offer).some((word) => word.includes(search.toLowerCase())));
  const isExact = (offer: Offer) => Number(!offer.typed && wordsOf(offer).includes(search.toLowerCase()));
  if (search) found.sort((a, b) => isExact(b) - isExact(a)); // Enter takes the first
  // The library makes ids of elements from keys, and users' texts are not fit for that.
  const items = found
    .slice(0, listedAtMost)
    .map((offer) => ({ ...offer, key: `k${[...offer.id].map((c) => c.codePointAt(0)).join('-')}` }));
  const selectedKeys = items.filter(({ id }) => selected.includes(id)).map(({ key }) => key);
  const pick = (keys: Aria.Selection) => {
    const toggled = items.find(({ key }) => keys !== 'all' && keys.has(key) && !selectedKeys.includes(key));
    const picked = toggled ?? items.find(({ key }) => keys !== 'all' && !keys.has(key) && selectedKeys.includes(key));
    if (picked) onPick(picked.id);
  };
  return (
    <Aria.Autocomplete inputValue={search} onInputChange={onSearch}>
      <Aria.TextField aria-label={searchLabel} autoFocus>
        <Aria.Input className="input" role="combobox" aria-expanded placeholder={searchLabel} />
      </Aria.TextField>
      <Aria.ListBox
        className="options"
        aria-label="Choices"
        selectionMode={onDone ? 'multiple' : 'single'}
        escapeKeyBehavior="none"
        selectedKeys={selectedKeys}
        onSelectionChange={pick}
      >
        {items.map(({ key, label, names, note }) => (
          <Aria.ListBoxItem
            key={key}
            id={key}
            className={onDone ? 'option offer checkable' : 'option offer'}
            textValue={label || '(empty)'}
            aria-label={visible(label) || '(empty)'}
          >
            <Aria.Text slot="label">{visible(label) || '(empty)'}</Aria.Text>
            {names?.[0] && <span className="muted">{names[0]}</span>}
            {note && (
              <Aria.Text slot="description" elementType="small">
                {note}
              </Aria.Text>
            )}
          </Aria.ListBoxItem>
        ))}
      </Aria.ListBox>
      <div className="picker-foot">
        <span>{remark ?? (found.length === 0 ? 'Nothing found.' : found.length > listedAtMost && 'Search to see the others.')}</span>
        {onDone && <Button onPress={onDone}>Done</Button>}
      </div>
    </Aria.Autocomplete>
  );
}

/** Offers that are all known beforehand. */
export function FixedOffers(props: Omit<OffersProps, 'search' | 'onSearch'>) {
  const [search, setSearch] = useState('');
  return <Offers {...props} search={search} onSearch={setSearch} />;
}

interface OnePickerProps extends Omit<PickerProps, 'chosen' | 'children'> {
  paths: { path: string[]; note?: string }[];
  value: string[];
  onChange: (path: string[]) => void;
}

/** Picks one name, which may have several parts. */
export function NamePicker({ paths, value, onChange, ...picker }: OnePickerProps) {
  const offers = paths.map(({ path, note }) => ({ id: JSON.stringify(path), label: path.join('.'), note }));
  return (
    <Picker {...picker} chosen={value.length > 0 ? [value.join('.')] : []}>
      {(close) => (
        <FixedOffers
          offers={offers}
          selected={[JSON.stringify(value)]}
          onPick={(id) => {
            if (id !== JSON.stringify(value)) onChange(JSON.parse(id) as string[]);
            close();
          }}
        />
      )}
    </Picker>
  );
}
