import { useState } from 'react';
import { Answers } from '../../../ui/Answers';
import { MembershipDialog, type ListProps, type Verb } from '../../contacts/ChangeMember';
import { usePeople } from './People';

const verbs = [
  { id: 'ADD', label: 'Add them to the list' },
  { id: 'REMOVE', label: 'Remove them from the list' },
] as const;

/** Adds the people of a file or a pasted text to a fixed list, or removes them. */
export function ChangeMembers(props: ListProps) {
  const { fields, matched } = usePeople();
  const [verb, setVerb] = useState<Verb>('ADD');
  return (
    <MembershipDialog {...props} title="Add or remove contacts" verb={verb} ids={matched?.ids ?? []}>
      {fields}
      <Answers question="What shall happen?" options={verbs} value={verb} onChange={setVerb} />
    </MembershipDialog>
  );
}
