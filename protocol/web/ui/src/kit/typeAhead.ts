// Keeps the keys that are typed while a field is still opening, so that they never run as shortcuts.
// They go to a real text area, where Backspace and input methods work as in any other field.
import { common } from '../core/words';
import { fail } from './toast';

interface Hold {
  opening: AbortController;
  /** The element that had the focus before. */
  origin: Element | null;
  /** Whether opening has ended, with or without success. */
  settled?: boolean;
  /** Whether a key has gone down since the one that opens the field. */
  typing?: boolean;
  escaped?: boolean;
  receive?: (typed: string) => void;
}

/** If no field has opened, keys are discarded until the user stops typing for this long. */
const pauseMs = 1500;

const buffer = Object.assign(document.createElement('textarea'), { className: 'type-ahead', placeholder: ' ' });
let hold: Hold | undefined;
let composing = false;
let timer = 0;

/** Collects keys while `open` opens a field, which then calls `takeKeys`. Escape or a later call cancels the opening. */
export async function holdKeys(open: (cancelled: AbortSignal) => unknown) {
  const current: Hold = { opening: new AbortController(), origin: focusOrigin() };
  if (!hold || hold.settled) buffer.value = '';
  hold?.opening.abort();
  hold = current;
  clearTimeout(timer);
  buffer.setAttribute('aria-label', common.loading);
  buffer.classList.remove('discarding');
  if (!buffer.isConnected) document.body.append(buffer);
  buffer.focus();
  try {
    await open(current.opening.signal);
  } catch (error) {
    fail(error);
  }
  if (hold !== current) return;
  current.settled = true;
  buffer.classList.toggle('discarding', !current.receive);
  awaitPause();
}

/** Calls `receive` with the collected text, if any. `receive` must move the focus to its field. */
export function takeKeys(receive: (typed: string) => void) {
  if (!hold) return receive('');
  hold.receive = receive;
  // Moving the focus would split the word that an input method is composing.
  if (composing) awaitPause();
  else release();
}

/** Returns the element that has the focus, or that had it before keys were collected. */
export const focusOrigin = () => (hold ? hold.origin : document.activeElement);

/** Reports whether keys are being collected. If so, it makes sure that a typed character reaches the buffer. */
export function collects(event: KeyboardEvent): boolean {
  if (!hold) return false;
  hold.typing = true;
  if (event.key.length === 1 || event.key === 'Escape') buffer.focus();
  return true;
}

function awaitPause() {
  clearTimeout(timer);
  if (hold?.settled || hold?.receive) timer = setTimeout(release, pauseMs);
}

function release() {
  if (!hold) return;
  const { receive, origin } = hold;
  hold = undefined;
  composing = false;
  clearTimeout(timer);
  if (receive) receive(buffer.value);
  else if (document.activeElement === buffer) (origin as HTMLElement | null)?.focus({ preventScroll: true });
  buffer.remove();
}

/** In the composer, Escape saves the text. So it takes a second Escape to throw text away here. */
function cancel() {
  if (hold && buffer.value && !hold.settled && !hold.escaped) {
    hold.escaped = true;
    return;
  }
  hold?.opening.abort();
  release();
}

buffer.addEventListener('input', awaitPause);
buffer.addEventListener('compositionstart', () => {
  composing = true;
});
buffer.addEventListener('compositionend', () => {
  composing = false;
  if (hold?.receive) release();
});
// Software that injects keys may deliver the shortcut's own character although its keydown was cancelled.
buffer.addEventListener('keypress', event => hold?.typing || event.preventDefault());
buffer.addEventListener('keydown', event => {
  if (hold) hold.typing = true;
  awaitPause();
  if (event.isComposing || (event.key !== 'Tab' && event.key !== 'Escape')) return;
  event.preventDefault();
  if (event.key === 'Escape') cancel();
  else if (!event.shiftKey) buffer.value += '\t';
});
