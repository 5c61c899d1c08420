// The drafts that are open in this tab: how they are opened, closed, discarded, and found again after a reload.
import { signal } from '@preact/signals';
import { beforeReload } from '../core/build';
import { loadEmail } from '../core/jmap';
import type { Writing } from '../core/parts';
import { needIdentities } from '../identities/identities';
import { confirm, explain, fail, toast } from '../kit';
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

let opening: Promise<unknown> = Promise.resolve();

/** One after the other, so that a double click opens one window. */
function openInTurn(open: () => Promise<unknown>) {
  opening = opening.then(needIdentities).then(open).catch(fail);
}

export const compose = (writing: Writing) => openInTurn(async () => {
  const emailId = writing.mode === 'draft' ? writing.email.id : undefined;
  const content = await begin(writing);
  const open = drafts.value.find(draft => draft.content.value.messageId === content.messageId || (emailId && draft.emailId === emailId));
  if (open) front.value = open;
  else if (emailId && (await fileIfSent([emailId]))) toast(t.sentBefore);
  else await openDraft(content, emailId);
});

export async function openDraft(content: Content, emailId?: string) {
  const claimed = await claim(content.messageId);
  return claimed ? show(new Draft(content, claimed, emailId)) : void toast(t.openElsewhere);
}

function show(draft: Draft) {
  drafts.value.filter(other => !other.touched && !other.emailId && !other.busy.value).forEach(putAway);
  drafts.value = [...drafts.value, draft];
  return (front.value = draft);
}

export function putAway(draft: Draft) {
  draft.end();
  drafts.value = drafts.value.filter(other => other !== draft);
  if (front.value === draft) front.value = undefined;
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
  const saveAll = () => drafts.value.forEach(draft => draft.autosave());
  beforeReload(() => Promise.all(drafts.value.map(draft => draft.files.uploaded.then(draft.save))));
  // A phone may end a page that is not looked at, without another word.
  document.addEventListener('visibilitychange', () => document.hidden && saveAll());
  addEventListener('beforeunload', event => {
    if (drafts.value.some(draft => !draft.complete || draft.busy.value)) event.preventDefault();
    saveAll();
  });
}
