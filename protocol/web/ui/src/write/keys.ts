// Keys that Squire does not handle, or not as people expect.
import type Squire from 'squire-rte';
import { editLink } from './Link';

/** Holds the caret in an element that is empty otherwise. */
export const zeroWidthSpace = '\u200b';

/** Whether a key belongs to an input method. Safari ends the composition before it tells of the key that did so. */
export const composing = (event: KeyboardEvent) => event.isComposing || event.keyCode === 229;

/** Sees each key before Squire does. */
export function onKey(squire: Squire, event: KeyboardEvent) {
  if (composing(event)) return;
  const command = event.ctrlKey || event.metaKey;
  if (command && event.key === 'k') editLink(squire);
  else if (command || event.key !== 'Backspace' || !emptyButKeepFormat(squire)) return;
  event.preventDefault();
}

/** After a bold heading one switches bold off and presses Enter, and Squire would switch it on again. */
export function onBeforeInput(squire: Squire, event: InputEvent) {
  if (event.inputType !== 'insertParagraph' || !squire.getSelection().startContainer.textContent?.endsWith(zeroWidthSpace)) return;
  event.preventDefault();
  event.stopPropagation();
  const off = ['B', 'I', 'U', 'S'].filter(tag => !squire.hasFormat(tag));
  squire.splitBlock(false);
  for (const tag of off) if (squire.hasFormat(tag)) squire.changeFormat(null, { tag });
}

/** Telex makes "đ" of "d" by Backspace and the new letter. If "d" was the first bold letter, the boldness would go with it. */
function emptyButKeepFormat(squire: Squire): boolean {
  const range = squire.getSelection();
  const text = range.startContainer;
  if (!range.collapsed || !(text instanceof Text) || range.startOffset < text.length) return false;
  if (!text.parentElement!.matches('b,i,u,s,span') || text.data.replaceAll(zeroWidthSpace, '').length !== 1) return false;
  text.data = zeroWidthSpace;
  range.setStart(text, 1);
  squire.setSelection(range);
  return true;
}

/**
 * When the browser has deleted a letter, Squire removes an empty format at the caret, by a timer. Keys and clicks overtake timers, so it could be a format
 * that was switched on, or kept, since. Here that work is taken from the timer and done as soon as the letter is gone.
 */
export function tidyRightAfterDeleting(squire: Squire) {
  let tidy: (() => void) | undefined;
  for (const key of ['Backspace', 'Delete']) {
    const handle = squire._keyHandlers[key]!;
    squire.setKeyHandler(key, (...given) => (tidy = timerOf(() => handle(...given))));
  }
  squire.getRoot().addEventListener('input', event => {
    if ((event as InputEvent).inputType.startsWith('delete')) tidy?.();
    tidy = undefined;
  });
}

/** Runs `work`, and gives what that wanted a timer to do at once. That timer is not set. */
function timerOf(work: () => void): (() => void) | undefined {
  const { setTimeout } = window;
  let wanted: (() => void) | undefined;
  Object.assign(window, { setTimeout: (run: () => void, ms?: number) => (ms ? setTimeout(run, ms) : void (wanted = run)) });
  try {
    work();
  } finally {
    Object.assign(window, { setTimeout });
  }
  return wanted;
}
