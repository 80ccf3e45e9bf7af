import { useState } from 'react';
import { records, textOf, useQuery } from '../../api';
import type { Member } from '../../builder/panels/MemberTable';
import { FixedOffers, Picker } from '../../builder/rows/Picker';
import { ChangeMember } from './ChangeMember';

const placeholders = { ADD: 'Add to a list', REMOVE: 'Remove from a list' };

/** Offers the fixed lists that a contact can be added to or removed from. `joined` names the segments that it is in. */
export function ChangeList({ verb, member, joined }: { verb: keyof typeof placeholders; member: Member; joined: string[] }) {
  const listed = useQuery('SHOW SEGMENTS').data;
  const [chosen, setChosen] = useState<string>();
  const lists = (listed ? records(listed) : [])
    .map(({ kind, segment, refresh }) => ({ kind, refresh, name: textOf(segment) }))
    .filter(({ kind, refresh, name }) => kind === 'static' && refresh === null && joined.includes(name) === (verb === 'REMOVE'));
  const list = lists.find(({ name }) => name === chosen);
  if (lists.length === 0) return null;
  return (
    <>
      <Picker label="Fixed list" placeholder={placeholders[verb]} tone="segment">
        {(close) => (
          <FixedOffers
            offers={lists.map(({ name }) => ({ id: name, label: name }))}
            selected={[]}
            onPick={(name) => {
              close();
              setChosen(name);
            }}
          />
        )}
      </Picker>
      {list && <ChangeMember verb={verb} list={list} member={member} onClose={() => setChosen(undefined)} />}
    </>
  );
}
