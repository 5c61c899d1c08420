// Swiping a row: right to archive it or move it back to the inbox, left to delete it. The browser keeps
// vertical movement for scrolling (touch-action in mail.css), and cancels the pointer when it scrolls.
import { actionsFor } from './conversationActions';
import type { Listing } from './listing';
import { rowOfEvent } from './rowOfEvent';

/** A finger must move this far sideways before the row follows it. */
const slopPixels = 16;
/** Phones use swipes from the edge of the screen to go back and forward. */
const edgePixels = 20;
const minActingPixels = 96;
const maxActingPixels = 160;

/** Returns a function that stops watching. */
export function watchSwipes(list: Listing): () => void {
  const begin = (event: PointerEvent) => {
    const atEdge = event.clientX < edgePixels || event.clientX > innerWidth - edgePixels;
    if (event.pointerType === 'touch' && event.isPrimary && !atEdge && !list.selection.size) follow(list, event);
  };
  document.addEventListener('pointerdown', begin);
  return () => document.removeEventListener('pointerdown', begin);
}

function follow(list: Listing, down: PointerEvent) {
  const found = rowOfEvent(list, down);
  if (!found) return;
  const { element, row } = found;
  const target = { view: list.view, conversations: [row] };
  const buttons = actionsFor(target).filter(action => action.button?.(target));
  const actionAt = (distance: number) =>
    buttons.find(({ icon }) => (distance < 0 ? icon === 'trash' : icon === 'archive' || icon === 'inbox'));
  const actingDistance = Math.min(maxActingPixels, Math.max(minActingPixels, element.offsetWidth / 3));
  const gesture = new AbortController();
  let distance: number | undefined;

  function end() {
    gesture.abort();
    draw(element);
  }

  function move(event: PointerEvent) {
    const sideways = event.clientX - down.clientX;
    if (distance === undefined) {
      if (Math.abs(sideways) < slopPixels) return;
      if (Math.abs(sideways) < 2 * Math.abs(event.clientY - down.clientY)) return end();
    }
    const label = actionAt(sideways)?.label();
    distance = label ? sideways : 0;
    draw(element, label, distance, Math.abs(distance) >= actingDistance);
  }

  function lift() {
    end();
    if (!distance || Math.abs(distance) < actingDistance) return;
    // After an action the list scrolls to its cursor.
    list.moveCursor(list.indexOf(row.threadId), false);
    actionAt(distance)?.run(target);
  }

  const on = (type: 'pointermove' | 'pointerup' | 'pointercancel', handle: (event: PointerEvent) => void) =>
    document.addEventListener(type, event => event.pointerId === down.pointerId && handle(event), {
      signal: gesture.signal,
    });
  on('pointermove', move);
  on('pointerup', lift);
  on('pointercancel', end);
  document.addEventListener('contextmenu', end, { signal: gesture.signal });
}

/** Shows a swipe in progress. Without a label, it puts the row back. `armed` means that lifting the finger would act. */
function draw(element: HTMLElement, label?: string, distance = 0, armed = false) {
  if (label) element.dataset.swipe = label;
  else delete element.dataset.swipe;
  element.style.setProperty('--swipe', `${distance}px`);
  element.toggleAttribute('data-leftward', distance < 0);
  element.toggleAttribute('data-armed', armed);
}
