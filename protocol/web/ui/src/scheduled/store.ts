// The messages that the server holds until their time (RFC 4865). Their copies are in Sent meanwhile.
import { signal } from '@preact/signals';
import { follow } from '../core/follow';
import { batch, JmapError, loadEmail, ref } from '../core/jmap';
import { mailboxByRole } from '../core/mailboxes';
import { onChange } from '../core/push';
import type { EmailState, GetResult } from '../core/types';
import { needIdentities } from '../identities/identities';
import { fail, toast } from '../kit';
import { dayAndTime } from '../kit/pickTime';
import { holdKeys } from '../kit/typeAhead';
import { chunkSize, getEmails } from '../mail/rows';
import { begin, markToUndo } from '../write/begin';
import { openDraft } from '../write/desk';
import { cancel, markOriginal, type Submission } from '../write/submit';
import { t } from './words';

export interface Scheduled extends Submission {
  threadId: string;
  envelope: { mailFrom: { parameters: Record<string, string> | null }; rcptTo: { email: string }[] };
}

/** The next message first. */
export const scheduled = signal<Scheduled[]>([]);

/** A shorter hold is the time for Undo send. */
const longestUndoSeconds = 300;

export const isScheduled = ({ undoStatus, envelope }: Scheduled) =>
  undoStatus === 'pending' &&
  Object.entries(envelope.mailFrom.parameters ?? {}).some(
    ([name, value]) => /^holduntil$/i.test(name) || (/^holdfor$/i.test(name) && +value > longestUndoSeconds),
  );

async function load() {
  const [, { list }] = await batch<[unknown, GetResult<Scheduled>]>([
    [
      'EmailSubmission/query',
      { filter: { undoStatus: 'pending' }, sort: [{ property: 'sendAt' }], limit: chunkSize() },
    ],
    [
      'EmailSubmission/get',
      {
        '#ids': ref(0, 'EmailSubmission/query', '/ids'),
        properties: ['emailId', 'threadId', 'sendAt', 'undoStatus', 'envelope'],
      },
    ],
  ]);
  return list.filter(isScheduled);
}

export const refreshScheduled = follow('EmailSubmission', load, list => {
  scheduled.value = list;
});

async function cancelInTime(submission: Submission) {
  try {
    await cancel(submission);
  } catch (error) {
    throw error instanceof JmapError && error.type === 'cannotUnsend' ? new Error(t.tooLate) : error;
  } finally {
    refreshScheduled();
  }
}

/** Cancels the scheduled messages among emails that the user deletes. Returns their ids. */
export async function unschedule(emailIds: string[]): Promise<string[]> {
  const deleted = scheduled.value.filter(({ emailId }) => emailIds.includes(emailId));
  for (const submission of deleted) {
    await cancelInTime(submission);
    await markOriginal(await markToUndo(await loadEmail(submission.emailId)), null);
  }
  if (deleted.length) toast(t.canceledDeleted);
  return deleted.map(({ emailId }) => emailId);
}

/** Cancels a scheduled message, and opens it as a draft. */
export async function cancelScheduled(submission: Submission) {
  await cancelInTime(submission);
  const exists = (await getEmails([submission.emailId], ['id'])).length > 0;
  toast(exists ? t.canceled : t.canceledDeleted);
  if (exists) await reopen(submission.emailId);
}

async function reopen(emailId: string) {
  const [email] = await Promise.all([loadEmail(emailId), needIdentities()]);
  await markOriginal(await markToUndo(email), null);
  const draft = await openDraft(await begin({ mode: 'draft', email }), emailId);
  // The new version replaces the future date of the scheduled one.
  draft?.change({});
  await draft?.autosave();
}

// Deleting the copy in Sent with a mail client does not cancel the submission, which the user may not expect.
const warned = new Set<string>();

async function warnOfDeleted() {
  const watched = scheduled.value.filter(({ id }) => !warned.has(id));
  const emails = await getEmails<EmailState>(
    watched.map(({ emailId }) => emailId),
    ['mailboxIds'],
  );
  const trash = mailboxByRole('trash')?.id ?? '';
  const deleted = watched.filter(
    ({ emailId }) => !emails.some(email => email.id === emailId && !email.mailboxIds[trash]),
  );
  // A message that was canceled on another device is replaced by a new draft, and is not deleted.
  if (deleted.length) await refreshScheduled();
  for (const submission of deleted) {
    if (warned.has(submission.id) || !scheduled.value.some(({ id }) => id === submission.id)) continue;
    warned.add(submission.id);
    const action = { label: t.cancel, run: () => holdKeys(() => cancelScheduled(submission)) };
    toast(t.stillScheduled(dayAndTime(submission.sendAt)), { action, seconds: 0 });
  }
}

onChange('Email', () => warnOfDeleted().catch(fail));
