// Modal dialogs. The browser's own element keeps the focus inside, and gives it back.
import { signal } from '@preact/signals';
import { Fragment, type ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { common } from '../core/words';
import { Button, IconButton } from './Button';

/** The open dialogs, the uppermost last. */
export const modals = signal<HTMLDialogElement[]>([]);

/** The ref for a dialog element that is open for as long as it is mounted. */
export function useModal() {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current!;
    dialog.showModal();
    (dialog.querySelector<HTMLElement>('[autofocus]') ?? dialog.querySelector<HTMLElement>('.input'))?.focus();
    modals.value = [...modals.peek(), dialog];
    return () => {
      modals.value = modals.peek().filter(other => other !== dialog);
      dialog.close();
    };
  }, []);
  return ref;
}

export function Dialog({ title, onClose, wide, children }: { title: string; onClose: () => void; wide?: boolean; children: ComponentChildren }) {
  return (
    <dialog ref={useModal()} class={wide ? 'dialog wide' : 'dialog'} aria-label={title} onClose={event => event.currentTarget.isConnected && onClose()}>
      <div class="stack">
        <div class="row dialog-title">
          <h2 class="grow">{title}</h2>
          <IconButton icon="close" label={common.close} onClick={() => onClose()} />
        </div>
        {children}
      </div>
    </dialog>
  );
}

const open = signal<(() => ComponentChildren)[]>([]);

export const Dialogs = () => <>{open.value.map(view => <Fragment key={view}>{view()}</Fragment>)}</>;

/** Shows a dialog from outside any component, until it calls `close`, and gives what it was closed with. */
export function ask<T = void>(dialog: (close: (answer?: T) => void) => ComponentChildren): Promise<T | undefined> {
  return new Promise(resolve => {
    const view = (): ComponentChildren => dialog(answer => {
      open.value = open.value.filter(other => other !== view);
      resolve(answer);
    });
    open.value = [...open.value, view];
  });
}

export async function confirm(question: { title: string; text?: string; action: string; danger?: boolean }): Promise<boolean> {
  return !!(await ask<boolean>(close => (
    <Dialog title={question.title} onClose={close}>
      {question.text && <p>{question.text}</p>}
      <div class="row end">
        <Button autofocus onClick={() => close()}>{common.cancel}</Button>
        <Button kind={question.danger ? 'danger' : 'primary'} onClick={() => close(true)}>{question.action}</Button>
      </div>
    </Dialog>
  )));
}
