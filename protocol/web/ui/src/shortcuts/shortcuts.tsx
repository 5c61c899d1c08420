// Keyboard shortcuts, with the keys that people know from other mail pages.
import { session } from '../core/jmap';
import { compose, parts, when } from '../core/parts';
import { go } from '../core/router';
import { pickFolder } from '../folders/Picker';
import { holdKeys, takeKeys } from '../kit/typeAhead';
import { closeReader, neighbour } from '../mail/actions';
import { undo } from '../mail/changes';
import { actionsFor, allActions } from '../mail/conversationActions';
import { listing, opened, type Listing } from '../mail/listing';
import { loadThread } from '../mail/rows';
import type { Target } from '../mail/selection';
import { lastFinished, openRow, write } from '../mail/ThreadRow';
import { openThreadId, shownIn, view } from '../mail/view';
import { listShortcuts, meantForSomethingElse, runShortcut, type Shortcut } from './keys';
import { t } from './words';

const onList = (run: (list: Listing, cursor: number) => unknown) => () => listing.value && run(listing.value, listing.value.cursor.value.index);

const cursorShows = () => !!document.activeElement?.closest('.thread');

/** Keys act on what is ticked, else on the row with the focus, else on the open conversation: never on something that the user has not chosen. */
const onTarget = (run: (target: Target) => unknown) => onList((list, cursor) => {
  const one = cursorShows() ? list.rowAt(cursor) : (opened.value ?? list.rowAt(list.indexOf(openThreadId.value)));
  if (list.selection.size) run(list.selection.target);
  else if (one) run({ view: list.view, conversations: [one] });
});

/** Returns the email to answer in the open conversation, which the reader may not have loaded yet. */
async function emailToAnswer(): Promise<string> {
  const threadId = openThreadId.value;
  if (!threadId) throw new Error(t.nothingToAnswer);
  const held = opened.value ?? listing.value?.rowAt(listing.value.indexOf(threadId));
  if (!held) await when(session);
  const thread = held?.emails ?? (await loadThread(threadId));
  const email = lastFinished(view.value ? shownIn(view.value, thread) : thread);
  if (!email) throw new Error(t.nothingToAnswer);
  return email.id;
}

// Even if there is nothing to answer, the user goes on to type the answer. `write` keeps those keys from running as shortcuts.
const answer = (mode: 'reply' | 'replyAll' | 'forward') => () => {
  const list = listing.value;
  const row = cursorShows() && !openThreadId.value && list?.rowAt(list.cursor.value.index);
  if (row) go(...list!.view.path, row.threadId);
  write(mode, emailToAnswer());
};

// The field is missing while the page starts, and is hidden behind an open conversation on a phone.
function focusSearch() {
  const field = () => document.querySelector<HTMLInputElement>('.search-box input')!;
  if (field()?.offsetParent) return field().focus();
  holdKeys(async cancelled => {
    await when(session);
    if (listing.value && openThreadId.value) closeReader();
    await new Promise(requestAnimationFrame);
    if (cancelled.aborted) return;
    takeKeys(typed => {
      field().focus();
      field().value += typed.split('\n')[0];
      if (typed.includes('\n')) field().form!.requestSubmit();
    });
  });
}

const step = (by: number) => onList((list, cursor) => {
  if (!openThreadId.value) return list.moveCursor(cursorShows() ? cursor + by : cursor);
  const row = neighbour(list, by);
  if (row) go(...list.view.path, row.threadId);
});

// Backspace is no shortcut, nor is any letter with a mark: Vietnamese keyboards send those by themselves.
const general: Shortcut<keyof typeof t>[] = [
  ['next', ['j'], step(1)],
  ['previous', ['k'], step(-1)],
  ['open', ['o'], onList((list, cursor) => list.rowAt(cursor) && openRow(list, list.rowAt(cursor)!))],
  ['back', ['u', 'Escape'], onList(list => (list.selection.size ? list.selection.clear() : closeReader()))],
  ['search', ['/'], focusSearch],
  ['inbox', ['g i'], () => go('mail', 'inbox')],
  ['sent', ['g t'], () => go('mail', 'sent')],
  ['drafts', ['g d'], () => go('mail', 'drafts')],
  ['folder', ['g l'], () => pickFolder(t.folder, () => true).then(folder => folder && go('mail', folder.id))],
  ['select', ['x'], onList((list, cursor) => list.selection.toggle(cursor))],
  ['selectAll', ['* a'], onList(list => list.selection.all())],
  ['help', ['?'], showShortcuts],
  ['compose', ['c'], () => compose({ mode: 'new' })],
  ['reply', ['r'], answer('reply')],
  ['replyAll', ['a'], answer('replyAll')],
  ['forward', ['f'], answer('forward')],
  ['undo', ['z'], () => parts.value?.undoSending() || undo()],
];

/** Returns the shortcuts of the conversation actions, named by their labels. Actions that share keys become one shortcut. */
function actionShortcuts(): Shortcut[] {
  const actions = allActions().filter(action => action.keys);
  return [...new Set(actions.map(action => action.keys![0]))].map(key => {
    const group = actions.filter(action => action.keys![0] === key);
    const run = onTarget(target => actionsFor(target).find(action => group.includes(action))?.run(target));
    return [group.map(action => action.label()).join(' / '), group[0].keys!, run];
  });
}

/** Listens at the page, and at each frame with a message. */
export function onShortcut(event: KeyboardEvent) {
  if ((event.ctrlKey || event.metaKey) && event.key === 'p' && opened.value && !meantForSomethingElse(event)) {
    event.preventDefault();
    opened.value.print();
  }
  runShortcut(event, [...general, ...actionShortcuts()]);
}

export function showShortcuts() {
  listShortcuts([...general, ...actionShortcuts()], t);
}
