import { Plus } from 'lucide-react';
import { useState } from 'react';
import * as Aria from 'react-aria-components';
import { Button, useNames, useText } from '../../ui';
import { useAllowed } from '../fitting';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
import { catalogue } from './catalogue';
import { useForm } from './context';
import { FixedOffers } from './Offers';
import { useReactions } from './reactions';
import { useChannelNames, useSegmentPaths } from './relations';

interface Props {
  scope: Scope;
  join: draft.Group['join'];
  onAdd: (row: draft.Row) => void;
}

/** The one way to a new row: a search over all that a condition can be about. */
export function AddCondition({ onAdd, ...group }: Props) {
  const t = useText();
  const [isOpen, setOpen] = useState(false);
  const add = (row: draft.Row) => {
    setOpen(false);
    onAdd(row);
  };
  return (
    <Aria.DialogTrigger isOpen={isOpen} onOpenChange={setOpen}>
      <Button variant="link" className="add-condition">
        <Plus /> {t(group.scope.events ? 'Add property' : 'Add condition')}
      </Button>
      <Aria.Popover className="popover picker catalogue" placement="bottom start">
        <Aria.Dialog aria-label={t('Add condition')}>
          <Catalogue {...group} onAdd={add} />
        </Aria.Dialog>
      </Aria.Popover>
    </Aria.DialogTrigger>
  );
}

function Catalogue({ scope, join, onAdd }: Props) {
  const { schema } = useForm();
  const segments = useSegmentPaths().map(({ path }) => path);
  const reactions = useReactions();
  const channels = useChannelNames();
  const entries = catalogue({ schema, names: useNames(), allowed: useAllowed(), t: useText(), segments, reactions, channels }, scope, join);
  // Parts of waterfalls arrive later, so an entry's place is no id.
  const offers = entries.map((entry) => ({ ...entry, id: JSON.stringify([entry.section, entry.label, entry.keywords]) }));
  const pick = (id: string) => {
    const entry = offers.find((offer) => offer.id === id);
    if (entry) onAdd(entry.make());
  };
  return (
    <FixedOffers
      offers={offers}
      selected={[]}
      onPick={pick}
      searchLabel={scope.events ? 'Search' : 'Search attributes, events and segments'}
    />
  );
}
