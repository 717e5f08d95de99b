/** A modal dialog. It traps the focus, closes on Escape and disables the page's keyboard shortcuts. */
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Panel } from './panel.js';

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function Dialog({ title, onClose, children }: DialogProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  // Closing returns the focus to the opener, and removing the element does not.
  const close = (): void => {
    dialog.current!.close();
    onClose();
  };
  // The event comes late. Once this dialog is gone, `onClose` would close the next one.
  const onClosed = (): void => {
    if (dialog.current) onClose();
  };
  return (
    <dialog ref={dialog} onClose={onClosed} onKeyDown={(event) => event.stopPropagation()} aria-label={title}>
      <Panel title={title} onClose={close}>
        {children}
      </Panel>
    </dialog>
  );
}
