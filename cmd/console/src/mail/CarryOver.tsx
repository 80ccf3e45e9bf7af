import type { Warning } from '../api';
import { Plain, sentence } from '../ui';
import { ChangeDialog } from './ChangeDialog';

/** Returns the statement of a warning that a new channel reaches those whom another refuses. */
export const carryOverIn = ({ hint = '' }: Warning): string | undefined => /^[^:]* run: (UNSUBSCRIBE REFUSALS OF .*)$/s.exec(hint)?.[1];

/** Without quotes, names such as offers and mail read as words of the sentence. */
const withQuotedNames = (message: string) => message.replace(/\b(the channel) ([\p{L}\p{N}_]+) (would reach|refuses)\b/giu, '$1 “$2” $3');

/** Asks whether to run that statement. */
export function CarryOver({ warning, onClose }: { warning: Warning; onClose: () => void }) {
  return (
    <ChangeDialog
      title="Carry the opt-outs over?"
      submitLabel="Carry them over"
      cancelLabel="Keep them apart"
      change={{ statement: carryOverIn(warning) ?? '', settle: 'repeat' }}
      onClose={onClose}
    >
      <p>
        <Plain>{sentence(withQuotedNames(warning.message))}</Plain>
      </p>
      <p className="muted">
        Apply the older channel’s unsubscribes, complaints and bounces to the new one too, unless these people have agreed to it separately.
      </p>
    </ChangeDialog>
  );
}
