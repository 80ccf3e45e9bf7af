import type { ReactNode } from 'react';
import { FormDialog } from '../../../ui';

interface Props {
  title: ReactNode;
  submitLabel: string;
  isDisabled?: boolean;
  onSubmit: () => void;
  onClose: () => void;
  children: ReactNode;
}

/** A form in a dialog that asks no server, and only hands its value to the page. */
export function ValueDialog({ onSubmit, ...dialog }: Props) {
  const run = () => {
    onSubmit();
    dialog.onClose();
  };
  return <FormDialog {...dialog} action={{ run, pending: false, error: undefined, reset: () => undefined }} />;
}
