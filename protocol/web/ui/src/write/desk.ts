// The drafts that are open in this tab: how they are opened, closed, discarded, and found again after a reload.
import { signal } from '@preact/signals';
import { beforeReload } from '../core/build';
import { loadEmail } from '../core/jmap';
import type { Writing } from '../core/parts';
import { phone } from '../core/preferences';
import { needIdentities } from '../identities/identities';
import { confirm, explain, fail, toast } from '../kit';
import { openThreadId } from '../mail/view';
import { begin } from './begin';
import type { Content } from './content';
import { Draft } from './draft';
import { claim, journalEntries, type Entry } from './journal';
import { fileIfSent } from './submit';
import { destroyVersions, findVersions } from './versions';
import { t } from './words';

export const drafts = signal<Draft[]>([]);
/** The draft whose window is shown. The others are minimized. */
export const front = signal<Draft>();

/** The draft that is shown below the open conversation while it is in front, and what it answers. */
export const inline = signal<{ draft: Draft; writing: Exclude<Writing, { mode: 'new' }> }>();
/** Changes whenever the draft in front should take the focus again. */
export const focusRequests = signal(0);

/** In a lower reading pane, an inline reply would leave no room for the message. */
const minInlinePaneHeight = 520;

let opening: Promise<unknown> = Promise.resolve();

/** Drafts open one after the other, so that a double click opens one window. */
export function compose(writing: Writing, cancelled?: AbortSignal) {
  return (opening = opening.then(needIdentities).then(() => open(writing, cancelled)).catch(fail));
}

async function open(writing: Writing, cancelled?: AbortSignal) {
  const emailId = writing.mode === 'draft' ? writing.email.id : undefined;
  const content = await begin(writing);
  if (cancelled?.aborted) return;
  const existing = drafts.value.find(draft => draft.content.value.messageId === content.messageId || (emailId && draft.emailId === emailId)) ?? inlineFor(writing);
  if (existing) {
    front.value = existing;
    focusRequests.value++;
  } else if (emailId && (await fileIfSent([emailId]))) toast(t.sentBefore);
  else await openDraft(content, emailId, writing);
}

/** Returns the inline draft if it is the answer that `writing` asks for. */
function inlineFor(writing: Writing): Draft | undefined {
  const shown = inline.value;
  return writing.mode === shown?.writing.mode && writing.email.id === shown.writing.email.id ? shown.draft : undefined;
}

export async function openDraft(content: Content, emailId?: string, writing?: Writing) {
  const claimed = await claim(content.messageId);
  if (!claimed) return void toast(t.openElsewhere);
  const draft = show(new Draft(content, claimed, emailId));
  const room = document.querySelector('.reader-pane')?.clientHeight ?? 0;
  if (writing && writing.mode !== 'new' && writing.email.threadId === openThreadId.value && !phone.value && room >= minInlinePaneHeight) inline.value = { draft, writing };
  return draft;
}

const isBlank = (draft: Draft) => !draft.touched && !draft.emailId && !draft.busy.value;

function show(draft: Draft) {
  drafts.value.filter(isBlank).forEach(putAway);
  drafts.value = [...drafts.value, draft];
  return (front.value = draft);
}

/** When the user leaves a conversation, its inline draft is minimized, or closed if nothing was written. */
function leaveInline(threadId?: string) {
  const shown = inline.peek();
  if (!shown || shown.writing.email.threadId === threadId) return;
  inline.value = undefined;
  if (isBlank(shown.draft)) putAway(shown.draft);
  else if (front.peek() === shown.draft) front.value = undefined;
}

export function putAway(draft: Draft) {
  draft.end();
  drafts.value = drafts.value.filter(other => other !== draft);
  if (front.value === draft) front.value = undefined;
  if (inline.value?.draft === draft) inline.value = undefined;
}

/** Keeps the user's hands off a draft while something is done with it. If that fails, the draft is in front again and says why. */
export async function whileBusy(draft: Draft, doing: Draft['busy']['value'], work: () => Promise<unknown>) {
  if (draft.busy.value) return;
  draft.busy.value = doing;
  draft.problem.value = '';
  try {
    await work();
  } catch (error) {
    draft.problem.value = doing === 'saving' ? t.notSaved(explain(error)) : explain(error);
    front.value = draft;
  }
  draft.busy.value = undefined;
}

export const saveAndClose = (draft: Draft) => whileBusy(draft, 'saving', async () => {
  if (draft.touched) {
    await draft.files.uploaded;
    await draft.save();
    if (draft.missingFiles.length) throw new Error(t.fileMissing(draft.missingFiles[0].name));
    toast(t.keptInDrafts);
  }
  putAway(draft);
});

export async function discard(draft: Draft) {
  if (!draft.touched && !draft.emailId) return putAway(draft);
  if (!(await confirm({ title: t.discardQuestion, text: t.discardWarning, action: t.discardAction, danger: true }))) return;
  await whileBusy(draft, 'discarding', () => draft.inTurn(async () => {
    await destroyVersions(await findVersions(draft.content.value.messageId), draft.emailId);
    putAway(draft);
    toast(t.discarded);
  }));
}

/** Opens what a tab that is gone had open. Nothing is ever sent from here: a message whose sending was cut short is either in Sent or a draft again. */
async function restore({ messageId }: Entry) {
  const claimed = await claim(messageId);
  if (!claimed?.left) return claimed?.release(false);
  try {
    await needIdentities();
    if (claimed.left.unsaved) return void show(new Draft(claimed.left.unsaved, claimed, claimed.left.emailId));
    const versions = await findVersions(messageId);
    if (!versions.length || (await fileIfSent(versions))) return claimed.release(true);
    show(new Draft(await begin({ mode: 'draft', email: await loadEmail(versions[0]) }), claimed, versions[0]));
  } catch (error) {
    claimed.release(false);
    fail(error);
  }
}

/** Called once, when the user is known. */
export function watchDrafts() {
  // With these at hand, a message can be begun while no node answers.
  needIdentities().catch(() => {});
  journalEntries().forEach(restore);
  openThreadId.subscribe(leaveInline);
  const saveAll = () => drafts.value.forEach(draft => draft.autosave());
  beforeReload(() => Promise.all(drafts.value.map(draft => draft.files.uploaded.then(draft.save))));
  // A phone may end a page that is not looked at, without another word.
  document.addEventListener('visibilitychange', () => document.hidden && saveAll());
  addEventListener('beforeunload', event => {
    if (drafts.value.some(draft => !draft.complete || draft.busy.value)) event.preventDefault();
    saveAll();
  });
}
