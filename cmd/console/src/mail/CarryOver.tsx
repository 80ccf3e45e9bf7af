import type { Warning } from '../api';
import { Plain, sentence } from '../ui';
import { ChangeDialog } from './ChangeDialog';

/** Says whether it is the warning that a new channel reaches those whom another refuses. */
export const asksToCarryOver = ({ reason }: Warning): boolean => reason === 'REFUSED_ELSEWHERE';

/** Asks whether to follow the advice of that warning. */
export function CarryOver({ warning, onClose }: { warning: Warning; onClose: () => void }) {
  return (
    <ChangeDialog
      title="Carry the opt-outs over?"
      submitLabel="Carry them over"
      cancelLabel="Keep them apart"
      change={{ statement: warning.advice?.statement ?? '', settle: 'repeat' }}
      onClose={onClose}
    >
      <p>
        <Plain>{sentence((warning.plain ?? warning).message)}</Plain>
      </p>
      <p className="muted">
        Apply the older channel’s unsubscribes, complaints and bounces to the new one too, unless these people have agreed to it separately.
      </p>
    </ChangeDialog>
  );
}
