// What happens after Send: the last questions, the submission, and the seconds in which it can be undone.
import { useEffect, useState } from 'preact/hooks';
import { accountId, JmapError, session } from '../core/jmap';
import { common } from '../core/words';
import { confirm, fail, IconButton, toast } from '../kit';
import { dayAndTime, pickTime } from '../kit/pickTime';
import { holdKeys } from '../kit/typeAhead';
import { scheduleIcon } from '../scheduled/Scheduled';
import { cancelScheduled, refreshScheduled } from '../scheduled/store';
import { t as scheduledWords } from '../scheduled/words';
import { isAddress } from './addresses';
import { recipients, type Content } from './content';
import { openDraft, putAway, whileBusy } from './desk';
import type { Draft } from './draft';
import { undoSeconds } from './preferences';
import { forgotFile } from './reminder';
import { cancel, fileIfSent, markOriginal, submit, type Submission } from './submit';
import { findVersions } from './versions';
import { t } from './words';

/** The server holds a message so much longer than Undo is shown, so that a click at the last moment comes in time. */
const graceSeconds = 3;
const dayMs = 86_400_000;

export async function send(draft: Draft, sendAt?: Date) {
  if (draft.busy.value || !hasRecipients(draft)) return;
  const content = draft.content.value;
  const doubt = forgotFile(content) ? t.forgotFile : !content.subject.trim() && t.forgotSubject;
  if (doubt && !(await confirm({ title: t.sendQuestion, text: doubt, action: t.sendAnyway }))) return;
  await whileBusy(draft, 'sending', () => draft.files.uploaded.then(() => draft.inTurn(() => saveAndSubmit(draft, sendAt))));
}

export const ScheduleButton = ({ draft }: { draft: Draft }) => (
  <IconButton icon={scheduleIcon} label={scheduledWords.schedule} aria-disabled={!!draft.busy.value} onClick={() => scheduleSend(draft)} />
);

/** Asks for a time, and has the server send the draft then. */
async function scheduleSend(draft: Draft) {
  if (draft.busy.value || !hasRecipients(draft)) return;
  const submission = session.peek()!.accounts[accountId()].accountCapabilities['urn:ietf:params:jmap:submission'];
  const sendAt = await pickTime({ title: scheduledWords.schedule, action: scheduledWords.schedule, maxSeconds: submission.maxDelayedSend as number });
  if (sendAt) await send(draft, sendAt);
}

/** Reports whether the recipients are valid. If not, the draft says why. */
function hasRecipients(draft: Draft): boolean {
  const content = draft.content.value;
  const malformed = recipients(content).find(({ email }) => !isAddress(email));
  draft.problem.value = malformed ? t.malformed(malformed.email) : recipients(content).length ? '' : t.noRecipient;
  if (draft.problem.value) document.querySelector<HTMLElement>(malformed ? '.recipient.invalid ~ input' : '.composer [name=to]')?.focus();
  return !draft.problem.value;
}

async function submitForLater(draft: Draft, sendAt: Date) {
  // An upload or a question can take longer than the time that was left.
  if (+sendAt <= Date.now()) throw new Error(scheduledWords.passed);
  const content = draft.content.value;
  const submission = await submit(draft.emailId!, content, sendAt);
  putAway(draft);
  const marked = markOriginal(content, true);
  const run = () => holdKeys(() => marked.then(() => cancelScheduled(submission)));
  toast(scheduledWords.scheduledFor(dayAndTime(submission.sendAt)), { action: { label: common.undo, run } });
  refreshScheduled();
}

async function saveAndSubmit(draft: Draft, sendAt?: Date) {
  if (await wasSent(draft)) {
    if (!(await confirm({ title: t.sendQuestion, text: t.sentBefore, action: t.sendAnyway }))) return;
    // Under the same id, the recipients' servers would drop it as a duplicate.
    await draft.renew();
  }
  await draft.write(sendAt);
  if (draft.missingFiles.length) throw new Error(t.fileMissing(draft.missingFiles[0].name));
  // If scheduling fails, the next save replaces the version with the future date.
  if (sendAt) return submitForLater(draft, sendAt).finally(() => draft.change({}));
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
    holdKeys(run);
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
