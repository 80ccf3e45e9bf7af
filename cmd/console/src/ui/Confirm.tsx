import type { ReactNode } from 'react';
import { useAction, useClient, useRefresh } from '../api';
import { CodeOnly } from './code';
import { FormDialog } from './Dialog';
import { Statement } from './layout';

interface ConfirmProps {
  title: ReactNode;
  statement: string;
  submitLabel: string;
  cancelLabel?: string;
  danger?: boolean;
  isDisabled?: boolean;
  onClose: () => void;
  /** Gets the server's message before the dialog closes. */
  onDone?: (message: string) => void;
  /** What will happen. */
  children: ReactNode;
}

/** Asks before it runs a statement that changes something, and then renews the page. */
export function Confirm({ statement, onDone, children, ...dialog }: ConfirmProps) {
  const client = useClient();
  const refresh = useRefresh();
  const action = useAction(async () => {
    const { message = '' } = await client.query(statement);
    onDone?.(message);
    dialog.onClose();
    refresh();
  });
  return (
    <FormDialog {...dialog} action={action}>
      {children}
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}
