import { useState } from 'react';
import { useAccess } from '../../api';
import type { Member } from '../../builder/panels/MemberTable';
import { Empty } from '../../ui';
import { Browser, noSearch } from '../contacts/Browser';
import { ChangeMember } from '../contacts/ChangeMember';
import type { Saved } from './saved';

interface Props {
  where: string;
  /** The fixed list whose members these are, and from which they can be removed. */
  list: Saved | undefined;
}

export function AllMembers({ where, list }: Props) {
  const [search, setSearch] = useState(noSearch);
  const [removed, setRemoved] = useState<Member>();
  const mayRemove = useAccess().can('define') && list !== undefined;
  return (
    <>
      <Browser
        label="Members"
        where={where}
        search={search}
        onSearch={setSearch}
        empty={<Empty title="Nobody is in this segment" />}
        onRemove={mayRemove ? setRemoved : undefined}
      />
      {list && removed && <ChangeMember verb="REMOVE" list={list} member={removed} onClose={() => setRemoved(undefined)} />}
    </>
  );
}
