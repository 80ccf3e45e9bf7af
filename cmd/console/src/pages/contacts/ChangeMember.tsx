import { useState, type ReactNode } from 'react';
import { numberOf, quoteName, stoppedAfter, useAccess, useAction, useClient, useRefresh, useRemote, type Client } from '../../api';
import type { Member } from '../../builder/panels/MemberTable';
import { FormDialog, Loaded, Plain, formatCount, formatNumber } from '../../ui';
import { Sendings, maySend, type SendChoice, type Sending } from '../../ui/Sendings';

export type Verb = 'ADD' | 'REMOVE';

/** A parameter takes no more. */
const idsAtOnce = 100_000;

const inParts = (ids: string[]) =>
  Array.from({ length: Math.ceil(ids.length / idsAtOnce) }, (_, i) => ids.slice(i * idsAtOnce, (i + 1) * idsAtOnce));

async function membersAmong(client: Client, list: string, all: string[], signal: AbortSignal): Promise<number> {
  let members = 0;
  for (const ids of inParts(all)) {
    const { rows } = await client.query(`COUNT IN SEGMENT ${quoteName(list)} AND id IN $ids`, { params: { ids }, signal });
    members += numberOf(rows[0]?.[0]) ?? 0;
  }
  return members;
}

async function sendingsOf(client: Client, statement: string, all: string[], signal: AbortSignal): Promise<Sending[]> {
  const byTrigger = new Map<string, Sending>();
  for (const ids of inParts(all)) {
    const { effects } = await client.query(`${statement} WITH (dry_run)`, { params: { ids }, signal });
    for (const more of effects?.triggers ?? []) {
      const { entered = 0, left = 0 } = byTrigger.get(more.trigger) ?? {};
      byTrigger.set(more.trigger, { ...more, entered: entered + more.entered, left: left + more.left });
    }
  }
  return [...byTrigger.values()];
}

export interface ListProps {
  list: { name: string };
  onClose: () => void;
}

interface ChangeProps extends ListProps {
  title: ReactNode;
  verb: Verb;
  ids: string[];
  children?: ReactNode;
}

/** Says who is moved and what triggers get of that, before it changes the list. */
export function MembershipDialog({ list, title, verb, ids, onClose, children }: ChangeProps) {
  const client = useClient();
  const refresh = useRefresh();
  const seesTriggers = useAccess().can('export');
  // An answer holds only for the change that it was given to.
  const asked = JSON.stringify([verb, ids]);
  const [answer, setAnswer] = useState<{ asked: string; choice: SendChoice }>();
  const choice = answer?.asked === asked ? answer.choice : undefined;
  const statement = `ALTER SEGMENT ${quoteName(list.name)} ${verb} $ids`;
  const effects = useRemote(ids.length > 0 ? asked : null, async (client, signal) => ({
    members: await membersAmong(client, list.name, ids, signal),
    sendings: seesTriggers ? await sendingsOf(client, statement, ids, signal) : undefined,
  }));
  const known = effects.pending || ids.length === 0 ? undefined : effects.data;
  const moved = !known ? 0 : verb === 'ADD' ? ids.length - known.members : known.members;
  const action = useAction(async () => {
    const options = choice === 'silent' ? ' WITH (triggers = false)' : '';
    let done = 0;
    try {
      for (const part of inParts(ids)) {
        await client.query(statement + options, { params: { ids: part } });
        done += part.length;
      }
    } catch (thrown) {
      const state = verb === 'ADD' ? 'on the list' : 'off the list';
      throw done === 0 ? thrown : stoppedAfter(`${formatNumber(done)} of the ${formatCount(ids.length, 'contact')} are ${state}`, thrown);
    } finally {
      refresh();
    }
    onClose();
  });
  return (
    <FormDialog
      wide={children !== undefined}
      title={title}
      submitLabel={`${verb === 'ADD' ? 'Add' : 'Remove'} ${formatCount(moved, 'contact')}`}
      isDisabled={moved === 0 || (maySend(known?.sendings) && choice === undefined)}
      action={action}
      onClose={onClose}
    >
      {children}
      <Loaded remote={effects}>
        {({ members }) => (
          <p>{`On the list now: ${formatNumber(members)} of ${formatCount(ids.length, 'contact')}. No contact is deleted.`}</p>
        )}
      </Loaded>
      {known && moved > 0 && (
        <>
          {!maySend(known.sendings) && <p className="muted">No trigger sends anything because of this.</p>}
          <Sendings sendings={known.sendings} value={choice} onChange={(to) => setAnswer({ asked, choice: to })} />
        </>
      )}
    </FormDialog>
  );
}

export function ChangeMember({ member, verb, ...props }: ListProps & { member: Member; verb: Verb }) {
  const title = verb === 'ADD' ? `Add ${member.called} to ${props.list.name}?` : `Remove ${member.called} from ${props.list.name}?`;
  return <MembershipDialog {...props} title={<Plain>{title}</Plain>} verb={verb} ids={[member.id]} />;
}
