import { quoteName } from '../../api';
import { Notice, Plain, href, navigate } from '../../ui';
import { Confirm } from '../../ui/Confirm';
import type { Saved } from './saved';
import { StaleNotice } from './Stale';
import { UserList, hasUsers, useUsers } from './UsedBy';

interface Props {
  saved: Saved;
  all: Saved[];
  /** The version that the page started from. */
  seen: string | undefined;
  onClose: () => void;
}

export function Delete({ saved, all, seen, onClose }: Props) {
  const { segments, triggers, ownTriggers } = useUsers(saved.name, all);
  const users = { segments, triggers: [...ownTriggers, ...triggers] };
  return (
    <Confirm
      title={
        <>
          Delete <Plain>{saved.name}</Plain>?
        </>
      }
      statement={`DROP SEGMENT ${quoteName(saved.name)}`}
      submitLabel="Delete"
      danger
      onClose={onClose}
      onDone={() => navigate(href(['segments']))}
    >
      <StaleNotice name={saved.name} seen={seen} />
      <p>The contacts stay, and the segment's versions go.{saved.kind === 'live' && ' The record of who entered and left is lost.'}</p>
      {hasUsers(users) && (
        <>
          <Notice tone="warning">It cannot be deleted while these depend on it.</Notice>
          <UserList users={users} />
        </>
      )}
    </Confirm>
  );
}
