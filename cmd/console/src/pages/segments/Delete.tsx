import { RequestError, quoteName, useRemote } from '../../api';
import { ErrorNote, Notice, Plain, href, navigate } from '../../ui';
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
  const { triggers, ownTriggers, ...others } = useUsers(saved.name, all);
  const users = { ...others, triggers: [...ownTriggers, ...triggers] };
  const statement = `DROP SEGMENT ${quoteName(saved.name)}`;
  // The server also knows the waterfalls, channels and computed attributes that depend on it.
  const checked = useRemote(statement, (client, signal) => client.check(statement, signal));
  const refusal = checked.data?.error;
  return (
    <Confirm
      title={
        <>
          Delete <Plain>{saved.name}</Plain>?
        </>
      }
      statement={statement}
      isDisabled={checked.pending || !!refusal || hasUsers(users)}
      submitLabel="Delete"
      danger
      onClose={onClose}
      onDone={() => navigate(href(['segments']))}
    >
      <StaleNotice name={saved.name} seen={seen} />
      <p>The contacts stay, and the segment's versions go.{saved.kind === 'live' && ' The record of who entered and left is lost.'}</p>
      {refusal && !hasUsers(users) && <ErrorNote error={new RequestError(refusal)} />}
      {hasUsers(users) && (
        <>
          <Notice tone="warning">It cannot be deleted while these depend on it.</Notice>
          <UserList users={users} />
        </>
      )}
    </Confirm>
  );
}
