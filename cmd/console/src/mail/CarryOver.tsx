import type { Warning } from '../api';
import { Plain, sentence } from '../ui';
import { ChangeDialog } from './ChangeDialog';

/** Returns the statement of a warning that a new channel reaches those whom another refuses. */
export const carryOverIn = ({ hint = '' }: Warning): string | undefined => /^[^:]* run: (UNSUBSCRIBE REFUSALS OF .*)$/s.exec(hint)?.[1];

/** Asks whether to run that statement. */
export function CarryOver({ warning, onClose }: { warning: Warning; onClose: () => void }) {
  return (
    <ChangeDialog
      title="Do the opt-outs count for the new channel too?"
      submitLabel="Carry them over"
      cancelLabel="Keep them apart"
      change={{ statement: carryOverIn(warning) ?? '', settle: 'repeat' }}
      onClose={onClose}
    >
      <p>
        <Plain>{sentence(warning.message)}</Plain>
      </p>
      <p className="muted">
        Carry its unsubscribes, complaints and bounces over, unless these people have agreed to the new channel separately.
      </p>
    </ChangeDialog>
  );
}
