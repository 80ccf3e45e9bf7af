// What the server objects to, said at the row that causes it.

import { CircleAlert } from 'lucide-react';
import { useState } from 'react';
import { useRemote, type Problem } from '../api';
import { Button, useText, useWording } from '../ui';
import { checkTree, type Reading } from './check';
import { useAllowed } from './fitting';
import type * as draft from './model/draft';
import { write } from './model/write';

type Remark = Pick<Problem, 'message' | 'hint' | 'plain' | 'reason'> & { isError: boolean };

const keyOf = (row: draft.Row) => JSON.stringify(write(row).tree ?? null);

/** Returns a function that gives the remark on a row. The rows are checked one by one, but only while the whole has a fault. */
export function useRemarks(group: draft.Group, reading: Reading | undefined): (row: draft.Row) => Remark | undefined {
  const [hasFault, setHasFault] = useState(false);
  if (reading && hasFault !== (reading.error !== undefined || reading.warnings.length > 0)) setHasFault(!hasFault);
  const remarks = useRemote(hasFault ? group.rows.map(keyOf).join() : null, async (client, signal) => {
    const found = new Map<string, Remark>();
    for (const row of group.rows) {
      const { error, warnings } = await checkTree(client, write(row).tree, signal);
      const first = error?.problem ?? warnings[0];
      if (first) found.set(keyOf(row), { ...first, isError: error !== undefined });
    }
    return found;
  });
  return (row) => remarks.data?.get(keyOf(row));
}

/** Returns the row that a remark asks for, where the builder can make it. */
function mended(row: draft.Row, { reason }: Remark): draft.Row | undefined {
  if (row.kind !== 'test' || row.subject.kind !== 'field' || reason !== 'NEEDS_ANNIVERSARY') return undefined;
  return { ...row, subject: { ...row.subject, part: 'anniversary' } };
}

export function RowRemark({ row, remark, onChange }: { row: draft.Row; remark: Remark; onChange: (row: draft.Row) => void }) {
  const t = useText();
  const showsText = useAllowed().part('text'); // hints speak of the text
  const { message, hint } = useWording()(showsText ? { ...remark, plain: undefined } : remark);
  const better = mended(row, remark);
  return (
    <div className={remark.isError ? 'row-remark bad' : 'row-remark'} role="note">
      <CircleAlert />
      <span>
        {message} {showsText && hint}
      </span>
      {better && <Button onPress={() => onChange(better)}>{t('Use its anniversary')}</Button>}
    </div>
  );
}
