import type { ComponentProps } from 'react';
import { useChange, type Change } from '../api';
import { CodeOnly, FormDialog, Statement } from '../ui';

interface Props extends Omit<ComponentProps<typeof FormDialog>, 'action'> {
  change: Change;
  /** Called in place of onClose once the change is made. */
  onDone?: () => void;
}

/** Asks before a statement that sends or stops mail. It stays open until that is known to be done. */
export function ChangeDialog({ change, onDone, children, ...dialog }: Props) {
  const action = useChange(change, onDone ?? dialog.onClose);
  return (
    <FormDialog {...dialog} action={action}>
      {children}
      <CodeOnly>
        <Statement text={[...(change.declarations ?? []).flatMap(({ statements }) => statements), change.statement].join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}
