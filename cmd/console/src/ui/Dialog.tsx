import type { ReactNode } from 'react';
import * as Aria from 'react-aria-components';
import type { Action } from '../api';
import { Button } from './Button';
import { ErrorNote } from './states';

interface DialogProps {
  title: ReactNode;
  onClose: () => void;
  wide?: boolean;
  children: ReactNode;
}

/** A modal dialog. It is open as long as it is rendered. */
export function Dialog({ title, onClose, wide, children }: DialogProps) {
  return (
    <Aria.ModalOverlay className="overlay" isOpen isDismissable onOpenChange={onClose}>
      <Aria.Modal className={wide ? 'modal wide' : 'modal'}>
        <Aria.Dialog className="dialog stack">
          <Aria.Heading slot="title">{title}</Aria.Heading>
          {children}
        </Aria.Dialog>
      </Aria.Modal>
    </Aria.ModalOverlay>
  );
}

interface FormDialogProps extends DialogProps {
  /** Runs on submit, and closes the dialog itself when it has succeeded. */
  action: Action<[]>;
  submitLabel: string;
  cancelLabel?: string;
  danger?: boolean;
  isDisabled?: boolean;
}

/** A dialog with fields or a question, Cancel, and one button that acts. It shows the action's error. */
export function FormDialog({ action, submitLabel, cancelLabel = 'Cancel', danger, isDisabled, children, ...dialog }: FormDialogProps) {
  return (
    <Dialog {...dialog}>
      <Aria.Form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          action.run();
        }}
      >
        {children}
        {action.error && <ErrorNote error={action.error} />}
        <div className="row end">
          <Button onPress={dialog.onClose}>{cancelLabel}</Button>
          <Button type="submit" variant={danger ? 'danger' : 'primary'} isPending={action.pending} isDisabled={isDisabled}>
            {submitLabel}
          </Button>
        </div>
      </Aria.Form>
    </Dialog>
  );
}
