import { useState } from 'react';
import { useAccess } from '../../api';
import { MenuButton } from '../../ui';
import { DeleteAll, UnsubscribeAll } from '../contacts/AllAtOnce';
import { EditAll } from '../contacts/EditAll';

type Opened = 'tag' | 'edit' | 'unsubscribe' | 'delete';

/** What can be done to all members at once. `where` is undefined while the conditions are unfinished. */
export function ForAll({ where }: { where: string | undefined }) {
  const access = useAccess();
  // A dialog keeps the condition with which it was opened.
  const [opened, setOpened] = useState<{ dialog: Opened; where: string }>();
  const open = (dialog: Opened) => () => where !== undefined && setOpened({ dialog, where: where || 'TRUE' });
  const onClose = () => setOpened(undefined);
  const items = [
    ...(access.can('read', 'ingest')
      ? [
          { label: 'Add or remove a tag', onAction: open('tag') },
          { label: 'Edit an attribute', onAction: open('edit') },
          { label: 'Unsubscribe them', description: 'Suppresses mail to them', onAction: open('unsubscribe') },
        ]
      : []),
    ...(access.can('read', 'erase') ? [{ label: 'Delete the contacts', onAction: open('delete') }] : []),
  ];
  if (items.length === 0) return null;
  return (
    <>
      <MenuButton label="All members" items={items} isDisabled={where === undefined} />
      {opened?.dialog === 'tag' && <EditAll isTagging where={opened.where} onClose={onClose} />}
      {opened?.dialog === 'edit' && <EditAll where={opened.where} onClose={onClose} />}
      {opened?.dialog === 'unsubscribe' && <UnsubscribeAll where={opened.where} onClose={onClose} />}
      {opened?.dialog === 'delete' && <DeleteAll where={opened.where} onClose={onClose} />}
    </>
  );
}
