// Dragging conversations and folders onto folders. Each can also be done from a menu (WCAG 2.5.7).
import { may } from '../core/mailboxes';
import type { Mailbox } from '../core/types';
import { fail } from '../kit/toast';
import { move, takesMoves } from '../mail/actions';
import type { Target } from '../mail/selection';
import { mayHold, moveFolder } from './manage';
import { mayMove } from './rights';

const ours = 'application/x-quorumail';
let dragged: Target | Mailbox | undefined;

addEventListener('dragend', () => (dragged = undefined));

export function startDrag({ dataTransfer }: DragEvent, what: Target | Mailbox, label: string) {
  dragged = what;
  const picture = document.body.appendChild(Object.assign(document.createElement('div'), { className: 'drag-picture', textContent: label }));
  dataTransfer!.clearData();
  dataTransfer!.setData(ours, label);
  dataTransfer!.setDragImage(picture, 0, 0);
  dataTransfer!.effectAllowed = 'move';
  setTimeout(() => picture.remove());
}

function dropAction(event: DragEvent, onto?: Mailbox): (() => unknown) | undefined {
  const what = dragged;
  if (!what || !event.dataTransfer?.types.includes(ours)) return undefined;
  if ('view' in what) return onto && onto.id !== what.view.mailboxId && takesMoves(onto) && mayMove(what, onto) ? () => move(what, onto) : undefined;
  const parentId = onto?.id ?? null;
  return may(what, 'mayRename') && mayHold(onto, what) && parentId !== what.parentId ? () => moveFolder(what, parentId).catch(fail) : undefined;
}

/** The handlers of an element that stands for a folder, or for the top level. */
export function dropZone(onto?: Mailbox) {
  const light = (event: DragEvent, on: boolean) => (event.currentTarget as Element).toggleAttribute('data-drop', on);
  const over = (event: DragEvent) => void (light(event, !!dropAction(event, onto)) && event.preventDefault());
  return {
    onDragEnter: over,
    onDragOver: over,
    onDragLeave: (event: DragEvent) => void light(event, false),
    onDrop(event: DragEvent) {
      event.preventDefault();
      light(event, false);
      dropAction(event, onto)?.();
    },
  };
}
