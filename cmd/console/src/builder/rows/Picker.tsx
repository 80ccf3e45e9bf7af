import { useEffect, useRef, useState, type ReactNode } from 'react';
import * as Aria from 'react-aria-components';
import { useText, visible } from '../../ui';
import { FixedOffers } from './Offers';

export { FixedOffers, type Offer } from './Offers';

interface PickerProps {
  label: string;
  placeholder: string;
  /** Decides the colour. */
  tone: 'field' | 'event' | 'segment' | 'value';
  /** The labels of what is chosen. Without them the chip is a plain button, and no hole to fill. */
  chosen?: string[];
  /** Opens as soon as it appears with nothing chosen. */
  opens?: boolean;
  /** The list, which is mounted while the picker is open. */
  children: (close: () => void) => ReactNode;
}

const shownAtMost = 6;

/** A chip that opens a list. */
export function Picker({ label, placeholder, tone, chosen: given, opens, children }: PickerProps) {
  const chosen = given ?? [];
  const t = useText();
  const [isOpen, setOpen] = useState(false);
  const [opensAtOnce] = useState(opens && chosen.length === 0);
  const trigger = useRef<HTMLButtonElement>(null);
  const placeOfChip = useFirstPlace(isOpen);
  useEffect(() => {
    if (!opensAtOnce) return;
    trigger.current?.focus(); // the list gives the focus back to where it was
    setOpen(true);
  }, [opensAtOnce]);
  const shown = chosen.slice(0, shownAtMost).map((text) => visible(text) || t('(empty)'));
  const more = chosen.length > shownAtMost ? ` ${t('and {number} more', { number: String(chosen.length - shownAtMost) })}` : '';
  const words = shown.join(tone === 'event' ? ` ${t('or')} ` : ', ') + more;
  return (
    <Aria.DialogTrigger isOpen={isOpen} onOpenChange={setOpen}>
      <Aria.Button
        ref={trigger}
        className={given ? `chip ${words ? `of-${tone}` : 'hole'}` : 'chip'}
        aria-label={`${t(label)}: ${words || t(placeholder)}`}
      >
        <bdi>{words || t(placeholder)}</bdi>
      </Aria.Button>
      <Aria.Popover className="popover picker" placement="bottom start" getTargetRect={placeOfChip}>
        <Aria.Dialog aria-label={t(label)}>{children(() => setOpen(false))}</Aria.Dialog>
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

interface OnePickerProps extends Omit<PickerProps, 'chosen' | 'children'> {
  paths: { path: string[]; note?: string }[];
  /** Returns what people call a path. */
  nameOf?: (path: string[]) => string;
  value: string[];
  onChange: (path: string[]) => void;
}

/** Picks one name, which may have several parts. */
export function NamePicker({ paths, nameOf = (path) => path.join('.'), value, onChange, ...picker }: OnePickerProps) {
  const t = useText();
  const offers = paths.map(({ path, note }) => ({ id: JSON.stringify(path), label: nameOf(path), keywords: path, note: note && t(note) }));
  return (
    <Picker {...picker} chosen={value.length > 0 ? [nameOf(value)] : []}>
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
