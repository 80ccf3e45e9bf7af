import { useState, type ClipboardEvent, type ReactNode } from 'react';
import * as Aria from 'react-aria-components';
import { Button, useText, visible } from '../../ui';
import type { Editing } from './context';
import { found, valuesIn, type Offer } from './search';

export type { Offer };

interface OffersProps {
  offers: Offer[];
  selected: string[];
  onPick: (id: string) => void;
  /** With it the list has check marks and stays open until the user is done. */
  onDone?: () => void;
  /** Gets the lines or cells of a pasted text that has several. */
  onPasteList?: (values: string[]) => void;
  search: string;
  onSearch: (text: string) => void;
  searchLabel?: string;
  remark?: ReactNode;
}

const listedAtMost = 200;
/** While several sections are listed, a long one must not bury those below it. */
const ofEachSectionAtMost = 40;

/** The library makes ids of elements from keys, and users' texts are not fit for that. */
const keyOf = ({ id }: Offer) => `k${[...id].map((c) => c.codePointAt(0)).join('-')}`;
const sectionsOf = (offers: Offer[]) => [...new Set(offers.map(({ section }) => section))];

/** A list with a search. The arrow keys and Enter work in the field of the search. */
export function Offers({ offers, selected, onPick, onDone, onPasteList, search, onSearch, searchLabel = 'Search', remark }: OffersProps) {
  const t = useText();
  const [only, setOnly] = useState<string>();
  const matching = found(only ? offers.filter(({ section }) => section === only) : offers, search);
  const sections = sectionsOf(matching).map((name, _, all) => ({
    name,
    items: matching.filter(({ section }) => section === name).slice(0, all.length > 1 ? ofEachSectionAtMost : listedAtMost),
  }));
  const items = sections.flatMap((section) => section.items);
  const selectedKeys = items.filter(({ id }) => selected.includes(id)).map(keyOf);
  const pick = (keys: Aria.Selection) => {
    const changed = items.filter((item) => keys !== 'all' && keys.has(keyOf(item)) !== selected.includes(item.id));
    const picked = changed.find(({ id }) => !selected.includes(id)) ?? changed[0];
    if (picked) onPick(picked.id);
  };
  const paste = (event: ClipboardEvent) => {
    const values = valuesIn(event.clipboardData.getData('text/plain'), /[\r\n\t]/);
    if (!onPasteList || values.length < 2) return;
    event.preventDefault();
    onPasteList(values);
  };
  const listed = (some: Offer[]) =>
    some.map((offer) => <Item key={offer.id} id={keyOf(offer)} offer={offer} checkable={onDone !== undefined} />);
  const lacking = matching.length === 0 ? t('Nothing found.') : matching.length > items.length && t('Search to see the others.');
  return (
    <Aria.Autocomplete inputValue={search} onInputChange={onSearch}>
      <Aria.TextField aria-label={t(searchLabel)} autoFocus>
        <Aria.Input className="input" role="combobox" aria-expanded placeholder={t(searchLabel)} onPaste={paste} />
      </Aria.TextField>
      <SectionChoice sections={sectionsOf(offers)} value={only} onChange={setOnly} />
      <Aria.ListBox
        className="options"
        aria-label={t('Choices')}
        selectionMode={onDone ? 'multiple' : 'single'}
        escapeKeyBehavior="none"
        shouldSelectOnPressUp // the rest of the click would else take the focus from the row that it adds
        selectedKeys={selectedKeys}
        onSelectionChange={pick}
      >
        {sections.map(({ name, items }) =>
          name === undefined ? (
            listed(items)
          ) : (
            <Aria.ListBoxSection key={name}>
              <Aria.Header className="offers-heading">{t(name)}</Aria.Header>
              {listed(items)}
            </Aria.ListBoxSection>
          ),
        )}
      </Aria.ListBox>
      <div className="picker-foot">
        <span>{remark ?? lacking}</span>
        {onDone && <Button onPress={onDone}>{t('Done')}</Button>}
      </div>
    </Aria.Autocomplete>
  );
}

function SectionChoice({ sections, value, onChange }: Editing<string | undefined> & { sections: (string | undefined)[] }) {
  const t = useText();
  if (sections.length < 3) return null;
  return (
    <div className="offers-sections">
      {[undefined, ...sections].map((section, i) => (
        <Button key={i} variant="quiet" aria-pressed={section === value} preventFocusOnPress onPress={() => onChange(section)}>
          {t(section ?? 'All')}
        </Button>
      ))}
    </div>
  );
}

function Item({ id, offer: { label, names, note, description, Icon }, checkable }: { id: string; offer: Offer; checkable: boolean }) {
  const t = useText();
  const shown = visible(label) || t('(empty)');
  return (
    <Aria.ListBoxItem id={id} className={checkable ? 'option offer checkable' : 'option offer'} textValue={shown} aria-label={shown}>
      {Icon && <Icon />}
      <span>
        <Aria.Text slot="label">{shown}</Aria.Text>
        {description && <span className="offer-description">{description}</span>}
      </span>
      {names?.[0] && <span className="muted">{names[0]}</span>}
      {note && (
        <Aria.Text slot="description" elementType="small">
          {note}
        </Aria.Text>
      )}
    </Aria.ListBoxItem>
  );
}

/** Offers that are all known beforehand. */
export function FixedOffers(props: Omit<OffersProps, 'search' | 'onSearch'>) {
  const [search, setSearch] = useState('');
  return <Offers {...props} search={search} onSearch={setSearch} />;
}
