// What happens after Send: the last questions, the submission, and the seconds in which it can be undone.
import { useEffect, useState } from 'preact/hooks';
import { fold } from '../core/format';
import { JmapError, set } from '../core/jmap';
import { common } from '../core/words';
import { confirm, fail, toast } from '../kit';
import { isAddress } from './addresses';
import { ownClasses } from './clean';
import { filesInUse, recipients, type Content } from './content';
import { openDraft, putAway, whileBusy } from './desk';
import type { Draft } from './draft';
import { undoSeconds } from './preferences';
import { cancel, fileIfSent, submit, type Submission } from './submit';
import { htmlToText, inert } from './text';
import { findVersions } from './versions';
import { t } from './words';

/** The server holds a message so much longer than Undo is shown, so that a click at the last moment comes in time. */
const graceSeconds = 3;
const dayMs = 86_400_000;

export async function send(draft: Draft) {
  if (draft.busy.value) return;
  const content = draft.content.value;
  const malformed = recipients(content).find(({ email }) => !isAddress(email));
  draft.problem.value = malformed ? t.malformed(malformed.email) : recipients(content).length ? '' : t.noRecipient;
  if (draft.problem.value) return document.querySelector<HTMLElement>(malformed ? '.recipient.invalid ~ input' : '.composer [name=to]')?.focus();
  const doubt = forgotFile(content) ? t.forgotFile : !content.subject.trim() && t.forgotSubject;
  if (doubt && !(await confirm({ title: t.sendQuestion, text: doubt, action: t.sendAnyway }))) return;
  await whileBusy(draft, 'sending', () => draft.files.uploaded.then(() => draft.inTurn(() => saveAndSubmit(draft))));
}

/** Whether the user's own words speak of an attachment that is not there. */
function forgotFile(content: Content): boolean {
  const body = inert(content.plain ? '' : content.body);
  body.querySelectorAll('.' + ownClasses.quote).forEach(quote => quote.remove());
  const own = (content.plain ? content.body : htmlToText(body.innerHTML)).split(/^-- $/m)[0].replace(/^>.*/gm, '');
  return /\b(attached|attaching|dinh kem|gui kem)\b/.test(fold(own)) && !filesInUse(content).length;
}

async function saveAndSubmit(draft: Draft) {
  if (await wasSent(draft)) {
    if (!(await confirm({ title: t.sendQuestion, text: t.sentBefore, action: t.sendAnyway }))) return;
    // Under the same id, the recipients' servers would drop it as a duplicate.
    await draft.renew();
  }
  await draft.write();
  if (draft.missingFiles.length) throw new Error(t.fileMissing(draft.missingFiles[0].name));
  const [content, seconds, asked] = [draft.content.value, undoSeconds.value, Date.now()];
  const submission = await submit(draft.emailId!, content, seconds && seconds + graceSeconds);
  putAway(draft);
  // After a lost answer some of the time has passed. The server says how much, as far as this computer's clock can be believed.
  const earliestEnd = asked + seconds * 1000;
  const end = Math.min(Date.now() + seconds * 1000, Math.max(earliestEnd, Date.parse(submission.sendAt) - graceSeconds * 1000));
  const marked = markOriginal(content, true);
  if (end <= Date.now()) return toast(t.sent);
  const run = () => undo(submission, content).then(() => marked).then(() => markOriginal(content, null), fail);
  offerUndo(end, run);
}

let lastOffer: { end: number; take: () => void } | undefined;

function offerUndo(end: number, run: () => unknown) {
  const take = () => {
    lastOffer = undefined;
    close();
    run();
  };
  const close = toast(<Countdown end={end} />, { seconds: (end - Date.now()) / 1000, action: { label: common.undo, run: take } });
  lastOffer = { end, take };
}

/** For the keyboard: takes back the message that was just sent. Returns whether there was one. */
export function undoSending(): boolean {
  if (!lastOffer || lastOffer.end < Date.now()) return false;
  lastOffer.take();
  return true;
}

/** Whether the draft has gone out since it was opened: from another device, or by an attempt that seemed to fail. */
async function wasSent({ emailId, content, since }: Draft): Promise<boolean> {
  if (!emailId) return false;
  const after = new Date(since - dayMs).toISOString().replace(/\.\d+/, '');
  return !!(await fileIfSent([emailId])) || (await findVersions(content.value.messageId, 'sent', { after })).length > 0;
}

/** The original may have been deleted meanwhile, which is nothing to tell the user. */
async function markOriginal({ mark }: Content, value: true | null) {
  if (mark) await set('Email', { update: { [mark.id]: { [`keywords/${mark.keyword}`]: value } } }).catch(() => {});
}

async function undo(submission: Submission, content: Content) {
  const close = toast(t.undoing, { seconds: 0 });
  try {
    await cancel(submission);
  } catch (error) {
    throw error instanceof JmapError && error.type === 'cannotUnsend' ? new Error(t.tooLate) : error;
  } finally {
    close();
  }
  toast(t.undone);
  const draft = await openDraft(content, submission.emailId);
  // A try of the submission may still be on its way. It finds nothing to send once that version is replaced.
  draft?.change({});
  await draft?.autosave();
}

function Countdown({ end }: { end: number }) {
  const [now, setNow] = useState(Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  // The seconds are hidden from screen readers, which would say each.
  return <>{t.sent} <span class="countdown" aria-hidden="true" data-seconds={Math.ceil((end - now) / 1000)} /></>;
}
